package awskms

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/aws/aws-sdk-go-v2/service/kms"
	"github.com/aws/smithy-go"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"warder/hsm"
	"warder/internal/awsconfig"
)

// The codes of KMS's errors.
const (
	codeNotFound  = "NotFoundException"
	codeDenied    = "AccessDeniedException"
	codeExists    = "AlreadyExistsException"
	codeState     = "KMSInvalidStateException"
	codeDisabled  = "DisabledException"
	codeThrottled = "ThrottlingException"
	codeLimit     = "LimitExceededException"
)

var errClosed = fmt.Errorf("%w: the token is closed", hsm.ErrUnavailable)

// refusal is a failed call.
type refusal struct {
	error
	code       string // empty if KMS has not answered
	isDefinite bool   // the answer has a status 4xx, so the request had no effect
}

func (r refusal) Unwrap() error { return r.error }

func hasCode(err error, codes ...string) bool {
	r, ok := errors.AsType[refusal](err)
	return ok && slices.Contains(codes, r.code)
}

func isDefinite(err error) bool {
	r, _ := errors.AsType[refusal](err)
	return r.isDefinite
}

// call makes one request. It never returns [hsm.ErrKeyNotFound], because only its caller knows whether a key may be late.
func call[In, Out any](
	ctx context.Context, t *token, method operation[In, Out], in *In, options ...func(*kms.Options),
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
	case codeState, codeNotFound, codeDisabled:
		advice = "check the key's state with `aws kms describe-key`"
	case codeLimit:
		kind, advice = hsm.ErrTokenFull, "delete unused keys, or raise the account's quota"
	case "InvalidCiphertextException":
		kind, advice = hsm.ErrBadInput, "the ciphertext is not for this key"
	}
	described := fmt.Errorf("%w: AWS KMS in %s, called as %s: %s: %s",
		kind, t.config.Region, t.credentials, awsconfig.Describe(err), advice)
	answer, ok := errors.AsType[*smithyhttp.ResponseError](err)
	return nil, refusal{described, codeOf(err), ok && answer.HTTPStatusCode()/100 == 4}
}

func codeOf(err error) string {
	if answer, ok := errors.AsType[smithy.APIError](err); ok {
		return answer.ErrorCode()
	}
	return ""
}
