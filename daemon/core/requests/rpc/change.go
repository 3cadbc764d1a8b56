package rpc

import (
	"context"
	"errors"
	"net/url"
	"slices"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/base/effect"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/requests/access"
)

// Announcer tells people about the changes that loosen. It is called before a change is made, while the receivers still have their old
// addresses. It returns the function to call after the handler. Neither may wait for receivers.
type Announcer func(ctx context.Context, change *access.Change) (done func(ChangeOutcome))

// ChangeOutcome says whether a handler has made its change.
type ChangeOutcome int

// The outcomes of a change.
const (
	ChangeMade ChangeOutcome = iota
	ChangeUnknown
	ChangeRefused
)

// announcement is the function that an [Announcer] has returned. It is nil if there is nothing to announce.
type announcement func(ChangeOutcome)

// announce begins to announce the change of a granted request. Call it before the handler.
func (s *Server) announce(ctx context.Context) announcement {
	change := GrantOf(ctx).News()
	if change == nil || s.Announce == nil {
		return nil
	}
	return s.Announce(context.WithoutCancel(ctx), change) // a caller that disconnects must not prevent the message
}

// end reports the outcome of the change, which follows from the handler's error.
func (done announcement) end(err error) {
	if done == nil {
		return
	}
	switch {
	case err == nil:
		done(ChangeMade)
	case mayHaveChanged(err):
		done(ChangeUnknown)
	default:
		done(ChangeRefused)
	}
}

// LoosensHeader is the header in which the response to a change has each of its effects that loosens, percent-encoded.
const LoosensHeader = "Warder-Loosens"

// SideEffectHeader is like [LoosensHeader], but only has the effects that go beyond what the request asks for.
const SideEffectHeader = "Warder-Side-Effect"

// maxReportedEffects keeps the header short. The audit log has all effects.
const maxReportedEffects = 50

// reportLoosening tells the caller how its change has loosened. The caller of a plan gets the effects from its rehearsal.
func reportLoosening(ctx context.Context) {
	grant := GrantOf(ctx)
	change := grant.News()
	if change == nil || !grant.HasJudge() {
		return
	}
	if change.IsPlan || change.IsDryRun {
		return
	}
	report := func(header string, effects effect.List) {
		messages := effects.Messages()
		for _, e := range messages[:min(len(messages), maxReportedEffects)] {
			callFromContext(ctx).responseHeader.Add(header, url.PathEscape(e.GetText()))
		}
	}
	report(LoosensHeader, change.Effects.Loosening())
	report(SideEffectHeader, slices.DeleteFunc(change.Effects.Loosening(), func(e effect.Effect) bool { return e.IsAsTyped }))
}

// PartlyDone marks the error of a handler that has made a part of its change, so that receivers learn of the change.
func PartlyDone(err error) error { return partlyDoneError{err} }

type partlyDoneError struct{ error }

func (e partlyDoneError) Unwrap() error { return e.error }

func mayHaveChanged(err error) bool {
	unknown := []warderv1.Reason{
		problem.OutcomeUnknown, problem.Canceled, problem.DeadlineExceeded, problem.ShuttingDown, warderv1.Reason_REASON_INTERNAL,
	}
	_, isPartlyDone := errors.AsType[partlyDoneError](err)
	return isPartlyDone || slices.Contains(unknown, ReasonOf(err))
}

// FromEffects converts effects for the API.
func FromEffects(effects effect.List) []*warderv1.Effect { return effects.Messages() }
