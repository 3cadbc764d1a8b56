package rest

import (
	"net/http"
	"time"

	protocol "warder/api/gateway"
	"warder/daemon/core/requests/access"
	"warder/daemon/trading/gateway"
	"warder/internal/http1"
)

// Config configures a Handler. Every field is required.
type Config struct {
	Path      *gateway.Path
	Transport gateway.Transport // to the REST APIs of brokers
	// Connection returns the client certificate that a request came with.
	Connection func(*http.Request) access.Evidence
	// Observe is called once for every request, with its duration and, if it was refused, the reason.
	Observe func(operation, reason string, took time.Duration)
}

// Handler serves the requests that agents forward. It is safe for concurrent use.
type Handler struct {
	cfg   Config
	entry *gateway.Entry
}

// New returns a handler.
func New(cfg Config) *Handler {
	status := func(request *gateway.Request, result gateway.Result) int {
		return failureResponse(request.Request, &result).Status
	}
	return &Handler{cfg, cfg.Path.Entry(gateway.EntryConfig{Name: gateway.RESTName, Transport: cfg.Transport, FailureStatus: status})}
}

// ServeHTTP implements http.Handler.
func (h *Handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	began := time.Now()
	request, err := readRequest(r)
	request.Connection = h.cfg.Connection(r)
	ctx, stopChecking := http1.WithDisconnectCheck(r.Context())
	defer stopChecking()
	var result gateway.Result
	if err != nil {
		result = h.entry.Refuse(ctx, request, err)
	} else {
		result = h.entry.Send(ctx, request)
	}
	defer result.Release()
	response := result.Response
	if result.Outcome != protocol.Answered {
		response = failureResponse(request.Request, &result)
		response.Status = result.StatusForAgent(w.Header(), response.Status)
	} else if parts := result.RefusedParts; parts != nil {
		response.Body = parts.Answer(response.Body, parts.Refusals)
	}
	if result.Reason == "session_ended" {
		w.Header().Set("Connection", "close") // the agent then tries once more, with the certificate of its new session
	}
	result.SetOutcomeHeaders(w.Header())
	w.Header().Set(protocol.RequestHeader, request.ID)
	writeResponse(w, response)
	h.cfg.Observe(gateway.RESTName, result.Reason, time.Since(began))
}
