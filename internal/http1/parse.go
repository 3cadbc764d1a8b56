package http1

import (
	"bufio"
	"bytes"
	"io"
	"net/http"
	"net/textproto"
	"net/url"
	"strconv"
	"strings"

	"golang.org/x/net/http/httpguts"
)

// The limits for the head of a simple message. They bound the memory of an idle connection, because net/http keeps a hijacked request.
const (
	maxSimpleHead    = 4 << 10 // bytes; also the size of the connections' read buffers
	maxSimpleHeaders = 64
)

// head is the start line and the headers of a request or response.
type head struct {
	startLine     string
	header        http.Header
	contentLength int64 // -1 without the header Content-Length
	size          int   // in bytes, with the empty line at the end
}

// peekHead parses the head in the reader's buffer, without consuming it. ok is false if the head is incomplete, invalid or not simple.
// The caller must then let net/http parse it.
func peekHead(reader *bufio.Reader) (h head, ok bool) {
	text, _, complete := bytes.Cut(buffered(reader), []byte("\r\n\r\n"))
	count := bytes.Count(text, []byte("\n"))
	if !complete || count > maxSimpleHeaders {
		return head{}, false
	}
	startLine, lines, _ := strings.Cut(string(text), "\r\n")
	values := make([]string, 0, count) // one allocation for all headers
	h = head{startLine: startLine, header: make(http.Header, count), size: len(text) + len("\r\n\r\n")}
	for line := range strings.SplitSeq(lines, "\r\n") {
		name, value, found := strings.Cut(line, ":")
		if !found || !httpguts.ValidHeaderFieldName(name) || !httpguts.ValidHeaderFieldValue(value) {
			return head{}, false
		}
		name, value = http.CanonicalHeaderKey(name), textproto.TrimString(value)
		if !isSimpleHeader(name, value) {
			return head{}, false
		}
		if earlier, repeated := h.header[name]; repeated {
			h.header[name] = append(earlier, value)
		} else {
			h.header[name], values = append(values[:0:1], value), values[1:1]
		}
	}
	lengths := h.header["Content-Length"]
	h.contentLength = parseContentLength(lengths)
	return h, (lengths == nil || h.contentLength >= 0) && httpguts.ValidHeaderFieldValue(startLine)
}

// buffered returns the bytes that the reader has received and not yet returned.
func buffered(reader *bufio.Reader) []byte {
	received, _ := reader.Peek(reader.Buffered()) // cannot fail
	return received
}

// isSimpleHeader returns false for headers that change how the body is transferred, or how the connection is used afterwards.
func isSimpleHeader(name, value string) bool {
	switch name {
	case "Transfer-Encoding", "Trailer", "Expect", "Upgrade":
		return false
	case "Connection":
		return value == "keep-alive" || value == "Keep-Alive"
	}
	return true
}

// parseContentLength returns -1 unless the header has exactly one valid value.
func parseContentLength(values []string) int64 {
	if len(values) != 1 {
		return -1
	}
	length, err := strconv.ParseUint(values[0], 10, 63)
	if err != nil {
		return -1
	}
	return int64(length)
}

// peekRequest parses a request's head into r, without consuming it. It returns the head's size, or 0 if the request is not simple.
func peekRequest(reader *bufio.Reader, r *http.Request) (size int) {
	h, ok := peekHead(reader)
	hosts := h.header["Host"]
	if !ok || len(hosts) != 1 || !httpguts.ValidHostHeader(hosts[0]) {
		return 0
	}
	delete(h.header, "Host")
	r.Header, r.Host, r.ContentLength = h.header, hosts[0], max(h.contentLength, 0)
	method, rest, _ := strings.Cut(h.startLine, " ")
	r.RequestURI, r.Proto, _ = strings.Cut(rest, " ")
	r.Method, r.ProtoMajor, r.ProtoMinor = method, 1, 1
	var err error
	if r.URL, err = url.ParseRequestURI(r.RequestURI); err != nil || !hasSimpleForm(r) {
		return 0
	}
	return h.size
}

// isSimpleRequest reports whether a request that net/http has parsed is simple.
func isSimpleRequest(r *http.Request) bool {
	count, size := 0, len(r.RequestURI)+len(r.Host)
	for name, values := range r.Header {
		for _, value := range values {
			if !isSimpleHeader(name, value) {
				return false
			}
			count, size = count+1, size+len(name)+len(value)
		}
	}
	return count <= maxSimpleHeaders && size <= maxSimpleHead && hasSimpleForm(r)
}

// hasSimpleForm checks a request's method, target, version and body length.
func hasSimpleForm(r *http.Request) bool {
	switch r.Method {
	case http.MethodGet, http.MethodPost, http.MethodPut, http.MethodPatch, http.MethodDelete:
		return r.Proto == "HTTP/1.1" && strings.HasPrefix(r.RequestURI, "/") && r.ContentLength >= 0 && r.ContentLength <= maxShortBody
	}
	return false
}

// readResponse reads the head of the next response.
func readResponse(reader *bufio.Reader, request *http.Request) (*http.Response, error) {
	if _, err := reader.Peek(1); err != nil {
		return nil, unexpectedEOF(err)
	}
	h, ok := peekHead(reader)
	if !ok || !strings.HasPrefix(h.startLine, "HTTP/1.1 200 ") || h.contentLength <= 0 || request.Method == http.MethodHead {
		return http.ReadResponse(reader, request)
	}
	_, err := reader.Discard(h.size)
	return &http.Response{
		Status: h.startLine[len("HTTP/1.1 "):], StatusCode: http.StatusOK, Proto: "HTTP/1.1", ProtoMajor: 1, ProtoMinor: 1,
		Header: h.header, ContentLength: h.contentLength, Body: &sizedBody{io.LimitedReader{R: reader, N: h.contentLength}}, Request: request,
	}, err
}

// sizedBody is a body of a known length. If the connection ends earlier, Read returns io.ErrUnexpectedEOF.
type sizedBody struct{ rest io.LimitedReader }

func (b *sizedBody) Read(p []byte) (int, error) {
	n, err := b.rest.Read(p)
	if b.rest.N == 0 {
		return n, io.EOF
	}
	return n, unexpectedEOF(err)
}

func (b *sizedBody) Close() error { return nil }

func unexpectedEOF(err error) error {
	if err == io.EOF { //nolint:errorlint // readers never wrap io.EOF
		return io.ErrUnexpectedEOF
	}
	return err
}
