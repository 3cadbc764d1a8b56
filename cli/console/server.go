package console

import (
	"context"
	"crypto/rand"
	"crypto/subtle"
	"embed"
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/http"
	"path"
	"slices"
	"strings"
	"sync/atomic"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/failure"
)

//go:embed page/*.html page/*.css page/*.js page/*.svg
var files embed.FS

// contentTypes does not depend on the system's table, which is wrong on some machines.
var contentTypes = map[string]string{".html": "text/html", ".css": "text/css", ".js": "text/javascript", ".svg": "image/svg+xml"}

const maxRequest = 2 << 20 // bytes; the values of a secret have up to 1 MiB, and come in base64

var securityHeaders = map[string]string{
	"Content-Security-Policy": "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; " +
		"base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'",
	"Cross-Origin-Opener-Policy":   "same-origin",
	"Cross-Origin-Resource-Policy": "same-origin",
	"Cache-Control":                "no-store",
	"Referrer-Policy":              "same-origin",
	"X-Content-Type-Options":       "nosniff",
}

// call is something that the page may ask for. Request and result are JSON.
type call func(ctx context.Context, request []byte) (result any, err error)

// server admits one browser. The browser exchanges the ticket in the address for the key, and sends the key with each call.
// The key is no cookie, because browsers send cookies to every port of localhost, also to those of other users.
type server struct {
	host, ticket, key string
	calls             map[string]call
	isTicketUsed      atomic.Bool
	opened            chan struct{} // closed when the ticket is used
}

func newServer(host string, calls map[string]call) *server {
	return &server{host: host, ticket: rand.Text(), key: rand.Text(), calls: calls, opened: make(chan struct{})}
}

func (s *server) address() string { return "http://" + s.host + "/#ticket=" + s.ticket }

func (s *server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	for name, value := range securityHeaders {
		w.Header().Set(name, value)
	}
	name, isCall := strings.CutPrefix(r.URL.Path, "/api/")
	switch {
	case r.Host != s.host && !isCall: // a person reads this
		_, port, _ := net.SplitHostPort(s.host)
		http.Error(w, "The console answers only at http://"+s.host+". Open the address that the command has printed.\n"+
			"Through SSH, forward the same port: ssh -L "+port+":localhost:"+port+" SERVER", http.StatusForbidden)
	case r.Host != s.host: // DNS rebinding
		refuse(w, http.StatusForbidden, "the request names another host")
	case !isCall && r.Method == http.MethodGet:
		serveFile(w, r)
	case !isCall || r.Method != http.MethodPost:
		refuse(w, http.StatusMethodNotAllowed, "the method is not allowed")
	case r.Header.Get("Origin") != "http://"+s.host:
		refuse(w, http.StatusForbidden, "the request comes from another page")
	case name == "open":
		s.open(w, r)
	case !presents(r, s.key):
		refuse(w, http.StatusUnauthorized, "this browser has not opened the console's address")
	case s.calls[name] == nil:
		refuse(w, http.StatusNotFound, "the console does not offer this call")
	default:
		serveCall(w, r, s.calls[name])
	}
}

func presents(r *http.Request, secret string) bool {
	return subtle.ConstantTimeCompare([]byte(r.Header.Get("Authorization")), []byte("Bearer "+secret)) == 1
}

func (s *server) open(w http.ResponseWriter, r *http.Request) {
	switch {
	case !presents(r, s.ticket):
		refuse(w, http.StatusUnauthorized, "this address is not that of the running console")
	case s.isTicketUsed.Swap(true):
		refuse(w, http.StatusUnauthorized, "this address was already used; if that was not you, end the console now")
	default:
		close(s.opened)
		reply(w, http.StatusOK, map[string]string{"key": s.key})
	}
}

// serveFile needs no key: the files are the same for everybody.
func serveFile(w http.ResponseWriter, r *http.Request) {
	name := r.URL.Path
	if name == "/" {
		name = "/index.html"
	}
	content, err := files.ReadFile("page" + name)
	if err != nil {
		refuse(w, http.StatusNotFound, "there is no such file")
		return
	}
	w.Header().Set("Content-Type", contentTypes[path.Ext(name)]+"; charset=utf-8")
	_, _ = w.Write(content) // an error means that the browser has disconnected
}

func serveCall(w http.ResponseWriter, r *http.Request, do call) {
	request, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxRequest))
	if err != nil {
		refuse(w, http.StatusRequestEntityTooLarge, "the request is incomplete, or larger than 2 MiB")
		return
	}
	ctx := r.Context()
	if r.URL.Query().Has("linearizable") {
		ctx = client.Linearizable(ctx)
	}
	result, err := do(ctx, request)
	if err != nil {
		reply(w, http.StatusUnprocessableEntity, describeFailure(err))
		return
	}
	reply(w, http.StatusOK, result)
}

// failedCall adds to a report what the page needs to ask for a second factor, and to show an outage only once.
type failedCall struct {
	failure.Report
	Effects  []string `json:"effects,omitempty"`
	Change   string   `json:"change,omitempty"`
	IsOutage bool     `json:"isOutage,omitempty"`
}

func describeFailure(err error) (failed failedCall) {
	failed.Report, _ = failure.NewReport("warder console", err)
	if refusal, ok := errors.AsType[*client.Error](err); ok {
		failed.Change, failed.IsOutage = refusal.Change, isOutage(err)
		for _, effect := range refusal.Effects {
			failed.Effects = append(failed.Effects, effect.GetText())
		}
	}
	return failed
}

// outageReasons mean that no node could serve a call. Without a reason, none has answered.
var outageReasons = []warderv1.Reason{
	warderv1.Reason_REASON_UNSPECIFIED, warderv1.Reason_REASON_DEADLINE_EXCEEDED, warderv1.Reason_REASON_OUTCOME_UNKNOWN,
	warderv1.Reason_REASON_STALE, warderv1.Reason_REASON_NO_LEADER, warderv1.Reason_REASON_SEALED, warderv1.Reason_REASON_SHUTTING_DOWN,
}

func isOutage(err error) bool {
	failed, ok := errors.AsType[*client.Error](err)
	return ok && slices.Contains(outageReasons, failed.Reason)
}

func refuse(w http.ResponseWriter, status int, message string) {
	reply(w, status, failure.Report{Command: "warder console", Message: message, Next: "run warder console, and open the address that it prints"})
}

func reply(w http.ResponseWriter, status int, body any) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(body) // an error means that the browser has disconnected
}
