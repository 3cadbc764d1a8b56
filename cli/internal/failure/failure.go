// Package failure has the errors of commands. Each one says what the user can do next, and decides the exit code.
package failure

import (
	"errors"
	"fmt"
	"io/fs"
	"strings"

	"warder/api/client"
	"warder/api/reason"
	warderv1 "warder/api/warder/v1"
)

// Local is a client-side error, such as a wrong argument or an unreadable file.
type Local struct {
	message, hint string
	cause         error
}

func (e *Local) Error() string { return e.message }

func (e *Local) Unwrap() error { return e.cause }

// New returns a client-side error. hint says what the user can do about it.
func New(hint, format string, args ...any) error {
	wrapped := fmt.Errorf(format, args...)
	return &Local{message: wrapped.Error(), hint: hint, cause: errors.Unwrap(wrapped)}
}

// NoServer returns the error of a command that a build without the daemon cannot run.
func NoServer() error {
	return New("install the complete program instead of the static client, or build with CGO_ENABLED=1", "this build of warder has no server")
}

// codedError gives a client-side error another exit code than 1.
type codedError struct {
	error
	code int
}

func (e *codedError) Unwrap() error { return e.error }

// WithExitCode sets the exit code of an error from [New].
func WithExitCode(err error, code int) error { return &codedError{err, code} }

// Refusal is like [New], but the command exits with code 2, as if a node had refused the request.
func Refusal(hint, format string, args ...any) error {
	return WithExitCode(New(hint, format, args...), exitRemote)
}

// Unreached returns the error of a revocation that is stored, but that does not reach some places, such as a node or a CRL. Each text
// names one, and what to do. It returns nil for none.
func Unreached(places []string) error {
	if len(places) == 0 {
		return nil
	}
	return Refusal("do that; the command succeeds once the cause has ended", "the change is stored, but %s", strings.Join(places, "; and "))
}

// Report is the error message for the user, as text or JSON.
type Report struct {
	Command  string   `json:"command"`
	Message  string   `json:"message"`
	Reason   string   `json:"reason,omitempty"`
	Endpoint string   `json:"endpoint,omitempty"`
	Incident string   `json:"incident,omitempty"`
	Field    string   `json:"field,omitempty"`
	Approval string   `json:"approval,omitempty"`
	Policies []string `json:"policies,omitempty"`
	Next     string   `json:"next,omitempty"`
}

// NewReport returns the report and the exit code for an error.
func NewReport(command string, err error) (Report, int) {
	r := Report{Command: command, Message: err.Error()}
	if remote, ok := errors.AsType[*client.Error](err); ok {
		return newServerErrorReport(r, err, remote)
	}
	if own, ok := errors.AsType[*Local](err); ok {
		r.Next = own.hint
		if coded, ok := errors.AsType[*codedError](err); ok {
			return r, coded.code
		}
		return r, exitLocal
	}
	r.Next = "see " + command + " --help" // cobra reports unknown and missing flags
	return r, exitLocal
}

func newServerErrorReport(r Report, err error, remote *client.Error) (Report, int) {
	r.Message = strings.Replace(err.Error(), remote.Error(), remote.Message, 1)
	r.Endpoint, r.Incident, r.Field = remote.Endpoint, remote.Incident, remote.Field
	r.Policies, r.Next = remote.Policies, remote.Hint
	if r.Approval = remote.Approval; r.Approval != "" {
		r.Next = strings.Replace(r.Next, "HASH", r.Approval, 1)
	}
	if r.Incident != "" {
		r.Next = strings.Replace(r.Next, "--incident ID", "--incident "+r.Incident, 1)
	}
	if remote.Reason != warderv1.Reason_REASON_UNSPECIFIED {
		r.Reason = strings.TrimPrefix(remote.Reason.String(), "REASON_")
	}
	if !errors.Is(remote, client.ErrUnreachable) {
		return r, exitRemote
	}
	r.Reason = ""
	switch local := strings.HasPrefix(r.Endpoint, "unix:"); {
	case local && errors.Is(remote, fs.ErrPermission):
		r.Next = "run the command as root or as the daemon's user"
	case local:
		r.Next = "start the node on this machine, or set --socket to the node's socket, <data directory>/warder.sock"
	}
	return r, exitLocal
}

// WithHint replaces the server's hint if err has the given reason.
func WithHint(err error, reason client.ReasonError, hint string) error {
	if refused, ok := errors.AsType[*client.Error](err); ok && errors.Is(err, reason) {
		refused.Hint = hint
	}
	return err
}

// The exit codes of failed commands.
const (
	exitLocal  = 1
	exitRemote = 2
)

func Summary(err error) string {
	remote, ok := errors.AsType[*client.Error](err)
	if !ok {
		return err.Error()
	}
	if reason.Known(remote.Reason) && !errors.Is(remote, client.ErrUnreachable) {
		return strings.TrimPrefix(remote.Reason.String(), "REASON_") + ": " + remote.Message
	}
	return remote.Message
}

// IsTemporary reports whether a request has failed for a cause that can end by itself, such as an election.
func IsTemporary(err error) bool {
	remote, isRemote := errors.AsType[*client.Error](err)
	return isRemote && (remote.Reason == 0 || reason.Lookup(remote.Reason).Retry != reason.Never)
}

// IgnoreNotFound returns nil if a node has said that an object does not exist.
func IgnoreNotFound(err error) error {
	if errors.Is(err, client.ErrNotFound) {
		return nil
	}
	return err
}
