package awskms

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"

	"github.com/aws/aws-sdk-go-v2/service/kms"
	"github.com/aws/smithy-go"

	"warder/hsm"
)

// The codes of KMS's errors.
const (
	codeNotFound  = "NotFoundException"
	codeDenied    = "AccessDeniedException"
	codeExists    = "AlreadyExistsException"
	codeState     = "KMSInvalidStateException"
	codeThrottled = "ThrottlingException"
	codeLimit     = "LimitExceededException"
)

var errClosed = fmt.Errorf("%w: the token is closed", hsm.ErrUnavailable)

// refusal is a failed call.
type refusal struct {
	error
	code string // empty if KMS has not answered
}

func (r refusal) Unwrap() error { return r.error }

func hasCode(err error, codes ...string) bool {
	r, ok := errors.AsType[refusal](err)
	return ok && slices.Contains(codes, r.code)
}

// call makes one request. It never returns [hsm.ErrKeyNotFound], because only its caller knows whether a key may be late.
func call[In, Out any](
	ctx context.Context, t *token, method func(context.Context, *In, ...func(*kms.Options)) (*Out, error), in *In, options ...func(*kms.Options),
) (*Out, error) {
	if t.closed.Load() {
		return nil, errClosed
	}
	limited, cancel := context.WithTimeout(ctx, t.config.Timeout)
	defer cancel()
	out, err := method(limited, in, options...)
	if err == nil {
		return out, nil
	}
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	kind, advice := hsm.ErrUnavailable, "check the connection to KMS, and the credentials"
	switch codeOf(err) {
	case codeDenied:
		advice = "give these credentials the policy that `warder hsm policy` prints"
	case codeThrottled:
		advice = "wait, or raise the account's quota of requests"
	case codeState, codeNotFound, "DisabledException":
		advice = "check the key's state with `aws kms describe-key`"
	case codeLimit:
		kind, advice = hsm.ErrTokenFull, "delete unused keys, or raise the account's quota"
	case "InvalidCiphertextException":
		kind, advice = hsm.ErrBadInput, "the ciphertext is not for this key"
	}
	return nil, refusal{fmt.Errorf("%w: AWS KMS in %s, called as %s: %s: %s", kind, t.config.Region, t.credentials, describe(err), advice), codeOf(err)}
}

func codeOf(err error) string {
	if answer, ok := errors.AsType[smithy.APIError](err); ok {
		return answer.ErrorCode()
	}
	return ""
}

// describe leaves out the request's ID, so that a node logs a lasting failure once.
func describe(err error) string {
	cause := err.Error()
	if answer, ok := errors.AsType[smithy.APIError](err); ok {
		cause = answer.ErrorCode() + ": " + answer.ErrorMessage()
	} else if errors.Is(err, context.DeadlineExceeded) {
		cause = "no answer in time"
	} else if failed, ok := errors.AsType[*url.Error](err); ok {
		cause = failed.Error()
	}
	if operation, ok := errors.AsType[*smithy.OperationError](err); ok {
		cause = operation.Operation() + ": " + cause
	}
	return fmt.Sprintf("%.600s", cause)
}
