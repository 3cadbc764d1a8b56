// Package problem lets an error say what its caller is told: the reason, whether the text is public, and a hint.
//
// The package that finds a problem declares it:
//
//	var ErrNotFound = problem.Public(problem.NotFound, "no such credential")
//
// Code wraps such an error with %w and tests for it with errors.Is. A front end calls [KindOf], and needs no import of the error's
// package. An error without a kind is INTERNAL: its caller gets only an incident id.
package problem

import (
	"errors"

	warderv1 "warder/api/warder/v1"
)

// Kind is what a caller is told about an error.
type Kind struct {
	Reason warderv1.Reason
	// Cause lets a client tell this error from others of its reason. Most errors have none.
	Cause warderv1.ErrorCause
	// Public means that the caller gets the error's whole text. Otherwise it gets the reason's general description, and the text is logged.
	Public bool
	// Hint replaces the reason's general advice, unless it is empty.
	Hint string
	// OAuthCode is the error code at the OAuth endpoints (RFC 6749, section 5.2). If it is empty, the reason determines the code.
	OAuthCode string

	rank int // of two errors, the one with the higher rank decides
}

// Detailer is an error that has more to tell a caller of the API than its kind, such as the hash of a pending request.
type Detailer interface {
	error
	AddDetails(*warderv1.ErrorInfo)
}

type kindError struct {
	kind Kind
	text string
}

func (e *kindError) Error() string { return e.text }

// Public returns an error whose text the caller gets. That includes the text of each error that wraps it or is wrapped with it, so none of
// them may contain a secret.
func Public(reason warderv1.Reason, text string, options ...Option) error {
	return newError(Kind{Reason: reason, Public: true}, text, options)
}

// Private returns an error whose text is only logged.
func Private(reason warderv1.Reason, text string, options ...Option) error {
	return newError(Kind{Reason: reason}, text, options)
}

// Internal returns an error that has no kind on purpose: it never reaches a caller, or is a fault of the server. If it is wrapped together
// with an error that has a kind, that kind applies.
func Internal(text string) error { return errors.New(text) }

func newError(kind Kind, text string, options []Option) error {
	for _, option := range options {
		option(&kind)
	}
	return &kindError{kind, text}
}

// Option adds to the kind of a new error.
type Option func(*Kind)

// Hint tells the caller what to do next.
func Hint(hint string) Option { return func(k *Kind) { k.Hint = hint } }

// Cause sets [Kind.Cause].
func Cause(cause warderv1.ErrorCause) Option { return func(k *Kind) { k.Cause = cause } }

// OAuthCode sets [Kind.OAuthCode].
func OAuthCode(code string) Option { return func(k *Kind) { k.OAuthCode = code } }

// Overriding is an Option that makes an error's kind apply even if the error is the cause of another one. A caller that must slow down
// then learns that, whichever step was refused.
func Overriding(k *Kind) { k.rank = 1 }

// Fallback is an Option that makes an error's kind apply only if its cause has none.
func Fallback(k *Kind) { k.rank = -1 }

// KindOf returns the kind of the first error in err's tree that has one, in the order of errors.Is. [Overriding] and [Fallback] change that order.
func KindOf(err error) (kind Kind, ok bool) {
	switch err := err.(type) { //nolint:errorlint // this function walks the tree itself, because errors.As stops at the first match
	case *kindError:
		return err.kind, true
	case interface{ Unwrap() error }:
		return KindOf(err.Unwrap())
	case interface{ Unwrap() []error }:
		for _, cause := range err.Unwrap() {
			if next, found := KindOf(cause); found && (!ok || next.rank > kind.rank) {
				kind, ok = next, true
			}
		}
	}
	return kind, ok
}
