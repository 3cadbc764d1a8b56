package vault

import (
	"bytes"
	"cmp"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"mime"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"connectrpc.com/connect/v2"

	"warder/api/client"
	"warder/api/reason"
	warderv1 "warder/api/warder/v1"
)

// maxBody is the longest body of a request, in bytes. It is Vault's default.
const maxBody = 32 << 20

// Operation is what a request asks for.
type Operation int

// The operations. Vault's clients have several spellings for each.
const (
	Other Operation = iota // unknown methods
	Read                   // GET or HEAD
	List                   // LIST, or GET with ?list=true
	Write                  // PUT or POST
	Patch
	Delete
)

// Request is a client's request.
type Request struct {
	Operation Operation
	Namespace string // of Vault, with its slash; empty for the root namespace
	Mount     string // without slashes at its ends; empty outside the mounts
	Path      string // below the mount or the handler's path, not escaped
	Query     url.Values
	Header    http.Header
	Token     string // as the client has sent it
	body      io.ReadCloser
	token     token
}

func newRequest(r *http.Request) *Request {
	request := &Request{Path: strings.TrimPrefix(r.URL.Path, "/v1/"), Query: r.URL.Query(), body: r.Body}
	request.Header, request.Token = r.Header, tokenOf(r)
	switch isList, _ := strconv.ParseBool(request.Query.Get("list")); {
	case r.Method == "LIST", r.Method == http.MethodGet && isList:
		request.Operation = List
	case r.Method == http.MethodGet, r.Method == http.MethodHead:
		request.Operation = Read
	case r.Method == http.MethodPut, r.Method == http.MethodPost:
		request.Operation = Write
	case r.Method == http.MethodPatch:
		request.Operation = Patch
	case r.Method == http.MethodDelete:
		request.Operation = Delete
	}
	return request
}

// ReadBody reads the whole body now, so that a slow client holds up nothing later. limit is in bytes.
func (r *Request) ReadBody(limit int64) error {
	if r.body == http.NoBody {
		return nil
	}
	errTooLong := Errorf(http.StatusRequestEntityTooLarge, "the body is longer than %d KiB", limit>>10)
	if announced, _ := strconv.ParseInt(r.Header.Get("Content-Length"), 10, 64); announced > limit {
		return errTooLong
	}
	body, err := io.ReadAll(io.LimitReader(r.body, limit+1))
	switch {
	case errors.Is(err, os.ErrDeadlineExceeded):
		return Errorf(http.StatusRequestTimeout, "the body has not arrived in time")
	case err != nil:
		return Errorf(http.StatusBadRequest, "the body is incomplete")
	case int64(len(body)) > limit:
		return errTooLong
	}
	r.body = io.NopCloser(bytes.NewReader(body))
	return nil
}

// Decode parses the body, which is JSON or a form, into a value. An empty body leaves the value as it is.
// The error quotes nothing of the body.
func (r *Request) Decode(into any) error {
	body, err := io.ReadAll(http.MaxBytesReader(nil, r.body, maxBody))
	if err == nil && r.isForm(body) {
		body, err = formToJSON(body)
	}
	if err == nil && len(bytes.TrimSpace(body)) > 0 {
		err = json.Unmarshal(body, into)
	}
	if wrong, ok := errors.AsType[*json.UnmarshalTypeError](err); ok && wrong.Field != "" {
		return Errorf(http.StatusBadRequest, "failed to parse JSON input: field %q has the wrong type", wrong.Field)
	}
	if _, isTooLong := errors.AsType[*http.MaxBytesError](err); isTooLong {
		return Errorf(http.StatusRequestEntityTooLarge, "the body is longer than 32 MiB")
	}
	if err != nil {
		return Errorf(http.StatusBadRequest, "failed to parse JSON input")
	}
	return nil
}

// isForm looks at the body too, as Vault does, because curl sends JSON with the type of a form.
func (r *Request) isForm(body []byte) bool {
	contentType, _, _ := mime.ParseMediaType(r.Header.Get("Content-Type"))
	text := bytes.TrimSpace(body)
	isJSON := len(text) == 0 || text[0] == '{' || text[0] == '['
	return contentType == "application/x-www-form-urlencoded" && !isJSON
}

// formToJSON joins the values of a repeated key with commas.
func formToJSON(body []byte) ([]byte, error) {
	form, err := url.ParseQuery(string(body))
	if err != nil {
		return nil, err
	}
	fields := map[string]string{}
	for key, values := range form {
		if fields[key] = strings.Join(values, ","); !utf8.ValidString(key + fields[key]) { // JSON would replace the bytes
			return nil, errors.New("the form is not UTF-8")
		}
	}
	return json.Marshal(fields)
}

// isZeroDuration reports whether a text is empty, or a duration of 0.
func isZeroDuration(text string) bool {
	var duration seconds
	return duration.UnmarshalJSON([]byte(text)) == nil && duration == 0
}

// Response is the answer to a request. All fields are optional.
type Response struct {
	Status        int // the default is 200
	Data          any
	Warnings      []string
	LeaseID       string
	LeaseDuration int // in seconds
	Renewable     bool
	Auth          any

	mountType string
	top       map[string]any // members beside "data"
	isBare    bool           // the body has only the members of top

	raw         []byte // the whole body, if contentType is set
	contentType string
}

// Error is a refusal in Vault's form.
type Error struct {
	Status  int
	Message string // must contain no secret
}

func (e *Error) Error() string { return e.Message }

// Errorf returns an [*Error].
func Errorf(status int, format string, args ...any) error {
	return &Error{status, fmt.Sprintf(format, args...)}
}

// Unsupported returns the error for what Vault does and the agent does not, such as "wrap responses". Its status is not 404, because
// clients would drop the message.
func Unsupported(what string) error {
	return Errorf(http.StatusMethodNotAllowed, "unsupported operation: Warder's agent does not %s", what)
}

var (
	// ErrMissing says that a path has no value. Clients recognize that by the empty list of errors.
	ErrMissing error = &Error{Status: http.StatusNotFound}
	errDenied        = Errorf(http.StatusForbidden, "permission denied")
)

// noRefusals are the reasons that say nothing about the agent's rights, although Warder's client does not repeat the request.
var noRefusals = []warderv1.Reason{
	warderv1.Reason_REASON_UNSPECIFIED, warderv1.Reason_REASON_INTERNAL, warderv1.Reason_REASON_CANCELED, warderv1.Reason_REASON_TOKEN_EXPIRED,
	warderv1.Reason_REASON_TOKEN_NOT_BOUND, warderv1.Reason_REASON_CERTIFICATE_EXPIRED, warderv1.Reason_REASON_CERTIFICATE_NOT_YET_VALID,
}

// toError translates an error of Warder's client. Clients repeat a request after status 503, and give up after 400, 403 or 501.
func toError(err error) *Error {
	if own, ok := errors.AsType[*Error](err); ok {
		return own
	}
	message, why := err.Error(), client.Reason(err)
	if remote, ok := errors.AsType[*client.Error](err); ok {
		message = strings.Replace(message, remote.Error(), remote.Message, 1)
	}
	switch {
	case IsFromOlderNode(err):
		return &Error{http.StatusNotImplemented, "Warder's nodes are older than the agent; upgrade the nodes first: " + message}
	case errors.Is(err, client.ErrInvalidArgument):
		return &Error{http.StatusBadRequest, message}
	case errors.Is(err, client.ErrRateLimited):
		return &Error{http.StatusTooManyRequests, message}
	case slices.Contains(noRefusals, why), reason.Lookup(why).Retry != reason.Never:
		return &Error{http.StatusServiceUnavailable, message}
	}
	return &Error{http.StatusForbidden, "permission denied: Warder refuses the agent: " + message}
}

// StatusOf returns the status that a client gets for an error.
func StatusOf(err error) int { return toError(err).Status }

// WriteError answers a request with an error in Vault's form.
func WriteError(w http.ResponseWriter, err error) { write(w, nil, err) }

func write(w http.ResponseWriter, response *Response, err error) {
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Cache-Control", "no-store")
	if err != nil {
		refusal, messages := toError(err), []string{}
		if refusal.Message != "" {
			messages = append(messages, refusal.Message)
		}
		response = &Response{Status: refusal.Status, top: map[string]any{"errors": messages}, isBare: true}
	}
	if response == nil {
		w.WriteHeader(http.StatusNoContent)
		return
	}
	if response.contentType != "" {
		w.Header().Set("Content-Type", response.contentType)
		w.WriteHeader(http.StatusOK)
		// An error means that the program has gone.
		_, _ = w.Write(response.raw) //nolint:gosec // certificates and their lists, never HTML
		return
	}
	body := response.top
	if !response.isBare {
		body = map[string]any{}
		maps.Copy(body, response.top)
		maps.Copy(body, map[string]any{
			"request_id": newRequestID(), "lease_id": response.LeaseID, "lease_duration": response.LeaseDuration, "renewable": response.Renewable,
			"data": response.Data, "warnings": response.Warnings, "auth": response.Auth, "wrap_info": nil, "mount_type": response.mountType,
		})
	}
	w.WriteHeader(cmp.Or(response.Status, http.StatusOK))
	_ = json.NewEncoder(w).Encode(body) // an error means that the program has gone
}

func newRequestID() string {
	var id [16]byte
	_, _ = rand.Read(id[:]) // never fails
	return fmt.Sprintf("%x-%x-%x-%x-%x", id[:4], id[4:6], id[6:8], id[8:10], id[10:])
}

// IsFromOlderNode reports whether a node of the last release has not understood a request. Helm replaces an endpoint before the nodes,
// so reads, writes and renewals then take that release's way.
func IsFromOlderNode(err error) bool {
	return client.Reason(err) == warderv1.Reason_REASON_UNKNOWN_FIELD || connect.CodeOf(err) == connect.CodeUnimplemented
}
