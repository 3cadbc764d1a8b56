package http1

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/textproto"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/net/http/httpguts"
)

// appendRequestHead appends the request line and the headers to b. It refuses any text that could end a line early.
func appendRequestHead(b []byte, r *http.Request) ([]byte, error) {
	target, host := r.URL.RequestURI(), cmp.Or(r.Host, r.URL.Host)
	if !httpguts.ValidHeaderFieldName(r.Method) || !httpguts.ValidHostHeader(host) ||
		!httpguts.ValidHeaderFieldValue(target) || strings.ContainsAny(target, " \t") {
		return nil, errors.New("the request's method or URL contains a character that HTTP does not allow")
	}
	if hasBody := r.Body != nil && r.Body != http.NoBody; hasBody != (r.ContentLength > 0) {
		return nil, errors.New("the request does not state the length of its body")
	}
	b = appendLine(b, r.Method, " ", target, " HTTP/1.1")
	b = appendLine(b, "Host: ", host)
	if r.ContentLength > 0 || r.Method == http.MethodPost || r.Method == http.MethodPut || r.Method == http.MethodPatch {
		b = appendLine(b, "Content-Length: ", strconv.FormatInt(max(r.ContentLength, 0), 10))
	}
	if r.Close {
		b = appendLine(b, "Connection: close")
	}
	return appendHeader(b, r.Header)
}

// appendHeader appends the headers in alphabetical order, and then an empty line. It skips those that this package writes itself.
func appendHeader(b []byte, header http.Header) ([]byte, error) {
	names := make([]string, 0, 32) // on the stack
	for name := range header {
		switch http.CanonicalHeaderKey(name) {
		case "Host", "Content-Length", "Transfer-Encoding", "Trailer", "Connection":
		default:
			names = append(names, name)
		}
	}
	slices.Sort(names)
	for _, name := range names {
		if !httpguts.ValidHeaderFieldName(name) { // net/http accepts names with spaces from servers, and omits them when it writes
			continue
		}
		for _, value := range header[name] {
			if !httpguts.ValidHeaderFieldValue(value) {
				return nil, fmt.Errorf("the header %q contains a line break or another control character", name)
			}
			b = appendLine(b, name, ": ", textproto.TrimString(value))
		}
	}
	return appendLine(b), nil
}

func appendLine(b []byte, parts ...string) []byte {
	for _, part := range parts {
		b = append(b, part...)
	}
	return append(b, "\r\n"...)
}

// writeRequest sends an encoded head and the request's body. It closes the body.
func writeRequest(w *bufio.Writer, head []byte, r *http.Request) error {
	_, err := w.Write(head)
	if r.ContentLength > 0 {
		if err == nil {
			_, err = io.CopyN(w, r.Body, r.ContentLength)
		}
		if closeErr := r.Body.Close(); err == nil {
			err = closeErr
		}
	}
	if err != nil {
		return err
	}
	return w.Flush()
}
