package cli

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"strings"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
)

// localError is a client-side error, such as a wrong argument or an unreadable file.
type localError struct {
	message, hint string
	cause         error
}

func (e *localError) Error() string { return e.message }
func (e *localError) Unwrap() error { return e.cause }

// errorWithHint returns a client-side error. hint says what the user can do about it.
func errorWithHint(hint, format string, args ...any) error {
	wrapped := fmt.Errorf(format, args...)
	return &localError{message: wrapped.Error(), hint: hint, cause: errors.Unwrap(wrapped)}
}

// refusalError gives a client-side error the exit code 2, as if a node had refused the request.
type refusalError struct{ error }

func (r *refusalError) Unwrap() error { return r.error }

// errorReport is the error message for the user, as text or JSON.
type errorReport struct {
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

// fail prints the error and returns the exit code.
func (a *app) fail(command string, err error) int {
	r, code := newErrorReport(command, err)
	if a.flags.format == "json" {
		encoder := json.NewEncoder(a.env.Stderr)
		encoder.SetEscapeHTML(false)
		_ = encoder.Encode(map[string]errorReport{"error": r})
		return code
	}
	a.logf("%s: %s", r.Command, r.Message)
	facts := []string{}
	for _, fact := range [][2]string{{"reason", r.Reason}, {"field", r.Field}, {"at", r.Endpoint}, {"incident", r.Incident}, {"policies", strings.Join(r.Policies, " ")}} {
		if fact[1] != "" {
			facts = append(facts, fact[0]+" "+fact[1])
		}
	}
	if len(facts) > 0 {
		a.logf("  %s", strings.Join(facts, ", "))
	}
	if r.Next != "" {
		a.logf("  next: %s", r.Next)
	}
	return code
}

// newErrorReport returns the report and the exit code for an error.
func newErrorReport(command string, err error) (errorReport, int) {
	r := errorReport{Command: command, Message: err.Error()}
	var remote *client.Error
	if errors.As(err, &remote) {
		return newServerErrorReport(r, err, remote)
	}
	var own *localError
	if errors.As(err, &own) {
		r.Next = own.hint
		var refused *refusalError
		if errors.As(err, &refused) {
			return r, exitRemote
		}
		return r, exitLocal
	}
	r.Next = "see " + command + " --help" // cobra reports unknown and missing flags
	return r, exitLocal
}

func newServerErrorReport(r errorReport, err error, remote *client.Error) (errorReport, int) {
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

// withHint replaces the server's hint if err has the given reason.
func withHint(err error, reason client.ReasonError, hint string) error {
	if refused := (*client.Error)(nil); errors.Is(err, reason) && errors.As(err, &refused) {
		refused.Hint = hint
	}
	return err
}
