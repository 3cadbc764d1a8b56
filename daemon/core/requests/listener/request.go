package listener

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"runtime"
	"strings"
	"time"

	"warder/daemon/core/requests/ratelimit"
)

// RequestHeader is the response header with the request's ID, under which the logs have more details.
const RequestHeader = "X-Request-Id"

type requestIDContextKey struct{}

// WithRequestID returns a copy of ctx that carries the request ID.
func WithRequestID(ctx context.Context, id string) context.Context {
	return context.WithValue(ctx, requestIDContextKey{}, id)
}

// RequestID returns the ID of the request that a context belongs to. It has 26 random characters of A-Z and 2-7.
func RequestID(ctx context.Context) string {
	id, _ := ctx.Value(requestIDContextKey{}).(string)
	return id
}

// limitRequests returns a handler that gives each request an ID, limits its time, size and memory, answers health checks, and
// recovers from panics.
func (s *Server) limitRequests(next http.Handler, memory *ratelimit.Pool) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		id, header := rand.Text(), w.Header()
		header.Set(RequestHeader, id)
		header.Set("Cache-Control", "no-store")
		header.Set("X-Content-Type-Options", "nosniff")
		if shouldReconnect(r, s.cfg.Clock()) || s.isUntrusted(r) || s.stopping.Err() != nil {
			header.Set("Connection", "close") // for HTTP/2, net/http sends a GOAWAY frame instead
		}
		response := &trackedResponseWriter{ResponseWriter: w}
		ctx, deadline := WithRequestID(r.Context(), id), time.Now().Add(s.cfg.Limits.RequestTimeout)
		var cancel context.CancelFunc
		isStream := s.cfg.Stream(r)
		if isStream {
			response.writeTimeout = s.cfg.Limits.RequestTimeout
			ctx, cancel = context.WithCancel(ctx)
			defer context.AfterFunc(s.stopping, cancel)()
		} else {
			growStack()
			ctx, cancel = context.WithDeadline(ctx, deadline)
			response.deadline = deadline
		}
		defer cancel()
		body := r.Body
		if body != http.NoBody {
			_ = response.controller().SetReadDeadline(deadline)
			body = http.MaxBytesReader(w, body, s.cfg.Limits.BodyBytes)
		}
		budget := newMeteredRequestBody(w, r, body, memory)
		defer budget.release()
		if isStream {
			ctx = context.WithValue(ctx, budgetContextKey{}, budget)
		}
		r = r.WithContext(ctx)
		if body != http.NoBody || budget.full != nil {
			r.Body = budget
		}
		switch r.URL.Path {
		case "/healthz":
			answerHealth(w, r, s.cfg.Live)
		case "/readyz":
			answerHealth(w, r, s.ready)
		case "/readyz/hsm":
			answerHealth(w, r, s.readyWithHSM)
		default:
			defer s.recoverPanic(response, r, id)
			next.ServeHTTP(response, r)
		}
	})
}

// growStack gives the goroutine the stack that most requests need. Each request over HTTP/2 has a new goroutine. Go would double its stack
// several times, and copy more frames each time. Streams stay without this, because thousands of them wait.
//
//go:noinline
func growStack() {
	var frame [20 << 10]byte
	runtime.KeepAlive(&frame)
}

// trackedResponseWriter notes whether anything was sent, and limits the time of each write to a stream.
type trackedResponseWriter struct {
	http.ResponseWriter
	begun        bool
	writeTimeout time.Duration // 0 unless the response is a stream
	deadline     time.Time     // of the request; zero if the response is a stream
}

// begin limits the time for sending the response. A handler that ends after the deadline still gets a second for that.
func (a *trackedResponseWriter) begin() {
	if !a.begun && !a.deadline.IsZero() {
		_ = a.controller().SetWriteDeadline(time.Now().Add(max(0, time.Until(a.deadline)) + time.Second))
	}
	a.begun = true
}

// controller returns the ResponseController for setting deadlines. Callers ignore its errors, because test recorders have no deadlines.
func (a *trackedResponseWriter) controller() *http.ResponseController {
	return http.NewResponseController(a.ResponseWriter)
}

// WriteHeader implements http.ResponseWriter.
func (a *trackedResponseWriter) WriteHeader(status int) {
	if status >= http.StatusOK {
		a.begin()
	}
	a.ResponseWriter.WriteHeader(status)
}

// Write implements http.ResponseWriter.
func (a *trackedResponseWriter) Write(b []byte) (int, error) {
	a.begin()
	defer a.startWriteTimeout()()
	return a.ResponseWriter.Write(b)
}

// startWriteTimeout starts the timeout of one write to a stream and returns the function that ends it. A client that does not read is
// disconnected, but a stream may be idle between two writes.
func (a *trackedResponseWriter) startWriteTimeout() (done func()) {
	if a.writeTimeout == 0 {
		return func() {}
	}
	_ = a.controller().SetWriteDeadline(time.Now().Add(a.writeTimeout))
	return func() { _ = a.controller().SetWriteDeadline(time.Time{}) }
}

// Flush implements http.Flusher for streams. Other responses are sent as a whole when they are complete.
func (a *trackedResponseWriter) Flush() {
	if a.writeTimeout == 0 {
		return
	}
	a.begun = true
	defer a.startWriteTimeout()()
	_ = a.controller().Flush()
}

// Unwrap lets http.ResponseController find the server's own ResponseWriter.
func (a *trackedResponseWriter) Unwrap() http.ResponseWriter { return a.ResponseWriter }

// recoverPanic turns a panic into an error response with the request's ID. The panic's value may contain a secret, so the log
// gets only its type, or its text if it comes from the Go runtime.
func (s *Server) recoverPanic(w *trackedResponseWriter, r *http.Request, id string) {
	value := recover()
	if value == nil {
		return
	}
	if value == http.ErrAbortHandler { //nolint:errorlint // net/http compares it this way too
		panic(value)
	}
	cause := fmt.Sprintf("%T", value)
	if err, ok := value.(runtime.Error); ok {
		cause = err.Error()
	}
	s.cfg.Logger.Error("a handler panicked", slog.String("incident", id), slog.String("method", r.Method),
		slog.String("cause", cause), slog.String("stack", stackWithoutArguments()))
	if w.begun {
		panic(http.ErrAbortHandler) // ends the connection, so that the client does not take half a response for a whole one
	}
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(http.StatusInternalServerError)
	_, _ = fmt.Fprintf(w, `{"code":"internal","message":"internal error, incident %s"}`+"\n", id)
}

// stackWithoutArguments returns the goroutine's stack. debug.Stack would also print the arguments of functions, which can be parts of keys.
func stackWithoutArguments() string {
	callers := make([]uintptr, 64)
	frames := runtime.CallersFrames(callers[:runtime.Callers(2, callers)])
	var text strings.Builder
	for {
		frame, more := frames.Next()
		fmt.Fprintf(&text, "%s\n\t%s:%d\n", frame.Function, frame.File, frame.Line)
		if !more {
			return text.String()
		}
	}
}

// ready returns an error while the node is not ready or the server is stopping.
func (s *Server) ready() error {
	if s.stopping.Err() != nil {
		return errors.New("the node is stopping")
	}
	if s.cfg.Ready == nil {
		return nil
	}
	return s.cfg.Ready()
}

func (s *Server) readyWithHSM() error {
	if s.cfg.HSMWorks != nil && !s.cfg.HSMWorks() {
		return errors.New("HSM unavailable")
	}
	return s.ready()
}

// answerHealth sends status 200, or 503 with the error's text.
func answerHealth(w http.ResponseWriter, r *http.Request, check func() error) {
	if r.Method != http.MethodGet && r.Method != http.MethodHead {
		w.Header().Set("Allow", "GET, HEAD")
		http.Error(w, "use GET", http.StatusMethodNotAllowed)
		return
	}
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	if check != nil {
		if err := check(); err != nil {
			w.WriteHeader(http.StatusServiceUnavailable)
			_, _ = fmt.Fprintln(w, err)
			return
		}
	}
	_, _ = fmt.Fprintln(w, "ok")
}
