package awsconfig

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"strings"

	"github.com/aws/smithy-go"

	"warder/internal/lazy"
)

// An error may go on to quote a program's output, a file, a response or the signed request, and each of them can contain credentials.
// These patterns match the part before that: of any error of the SDK, and of the message of a service or a connection.
var (
	errorStart   = lazy.Regexp(`^((KMS|get identity|get credentials|provider error|StatusCode): |[^:="'{\n])*`)
	messageStart = lazy.Regexp(`^[^"{\n]*`)
)

// statusError is an error about an HTTP response.
type statusError interface {
	error
	HTTPStatusCode() int
}

// Describe returns the text of an error of the SDK, without what that error quotes. It also leaves out the request's ID,
// so that a node logs a lasting failure once.
func Describe(err error) string {
	cause := errorStart().FindString(err.Error())
	if answer, ok := errors.AsType[smithy.APIError](err); ok && answer.ErrorCode() != "" {
		cause = answer.ErrorCode() + ": " + messageStart().FindString(answer.ErrorMessage())
	} else if errors.Is(err, context.DeadlineExceeded) {
		cause = "no answer in time"
	} else if failed, ok := errors.AsType[*url.Error](err); ok {
		cause = failed.URL + ": " + messageStart().FindString(failed.Err.Error())
	} else if response, ok := errors.AsType[statusError](err); ok {
		cause = fmt.Sprintf("%s (status %d)", strings.TrimRight(cause, ", "), response.HTTPStatusCode())
	}
	if operation, ok := errors.AsType[*smithy.OperationError](err); ok {
		cause = operation.Operation() + ": " + cause
	}
	return fmt.Sprintf("%.600s", cause)
}
