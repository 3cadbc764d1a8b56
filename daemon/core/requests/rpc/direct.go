package rpc

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"slices"
	"strconv"
	"time"

	"connectrpc.com/connect/v2/connecthttp"

	"warder/api/codec"
)

// maxDirect is the largest message that a fast-path handler reads, in bytes. The handler allocates its buffer before the message arrives.
const maxDirect = 16 << 10

// FastPath is a hand-written handler for a method that callers use often. It costs a fraction of Connect's handler, and serves Connect's
// plain unary protocol: a POST with one uncompressed message (https://connectrpc.com/docs/protocol).
type FastPath struct {
	method string
	serve  func(ctx context.Context, s *Server, procedure string, format codec.Codec, body []byte) ([]byte, error)
}

// NewFastPath returns the fast path of a method, for [Service.WithFastPaths]. The path decodes a request, runs the method and encodes the
// response. It wipes the request's body, which may contain secrets.
func NewFastPath[Request, Response any](name string, method func(context.Context, *Request) (*Response, error)) FastPath {
	return FastPath{name, func(ctx context.Context, s *Server, procedure string, format codec.Codec, body []byte) ([]byte, error) {
		message := new(Request)
		err := format.Unmarshal(body, message)
		clear(body) // message has its own copy
		if err != nil {
			return nil, err
		}
		var response *Response
		if err = s.beginUnary(ctx, procedure, message); err == nil {
			response, err = method(callFromContext(ctx).judgingWrites(ctx), message)
		}
		if err := s.endUnary(ctx, err); err != nil {
			return nil, err
		}
		return format.Marshal(response)
	}}
}

// handler passes the requests that the fast path cannot serve to connectHandler.
func (f FastPath) handler(s *Server, procedure string, connectHandler http.Handler) http.HandlerFunc {
	refusals := connecthttp.NewErrorWriter()
	return func(w http.ResponseWriter, r *http.Request) {
		format, timeout, ok := parseFastPathHeaders(r)
		if !ok {
			connectHandler.ServeHTTP(w, r)
			return
		}
		body := make([]byte, r.ContentLength)
		if n, err := io.ReadFull(r.Body, body); err != nil { // Connect's handler writes the error
			r.Body = replayedBody{io.MultiReader(bytes.NewReader(body[:n]), r.Body), r.Body}
			connectHandler.ServeHTTP(w, r)
			return
		}
		ctx := r.Context()
		if timeout > 0 {
			var cancel context.CancelFunc
			ctx, cancel = context.WithTimeout(ctx, timeout)
			defer cancel()
		}
		response, err := f.serve(ctx, s, procedure, format, body)
		if err != nil {
			_ = refusals.Write(w, r, err) // an error means that the caller has disconnected
			return
		}
		w.Header()["Content-Type"] = r.Header["Content-Type"]
		_, _ = w.Write(response) // an error means that the caller has disconnected
		clear(response)          // the response may contain secrets
	}
}

// replayedBody is a request body that returns the bytes already read, and then the rest.
type replayedBody struct {
	io.Reader
	io.Closer
}

// parseFastPathHeaders returns a request's codec and timeout. timeout is 0 if the caller set none. ok is false if Connect's handler must serve the request.
func parseFastPathHeaders(r *http.Request) (format codec.Codec, timeout time.Duration, ok bool) {
	kind := r.Header["Content-Type"]
	version, versioned := r.Header["Connect-Protocol-Version"]
	_, encoded := r.Header["Content-Encoding"]
	if encoded || r.Method != http.MethodPost || len(kind) != 1 || r.ContentLength < 0 || r.ContentLength > maxDirect ||
		versioned && !slices.Equal(version, []string{"1"}) {
		return nil, 0, false
	}
	switch kind[0] {
	case "application/json":
		format = codec.JSON(MaxMessage)
	case "application/proto":
		format = codec.Binary(MaxMessage)
	default:
		return nil, 0, false
	}
	if values, limited := r.Header["Connect-Timeout-Ms"]; limited {
		if len(values) != 1 || len(values[0]) > 10 {
			return nil, 0, false
		}
		ms, err := strconv.ParseUint(values[0], 10, 64)
		if err != nil || ms == 0 {
			return nil, 0, false
		}
		timeout = time.Duration(ms) * time.Millisecond
	}
	return format, timeout, true
}
