package http1

import (
	"bufio"
	"bytes"
	"io"
	"net/http"
	"net/url"
	"reflect"
	"strings"
	"testing"
)

// addSeeds adds messages whose headers are typical of request smuggling.
func addSeeds(f *testing.F, start string) {
	for _, headers := range []string{
		"Content-Length: 2", "content-length:\t02 ", "Content-Length: +2", "Content-Length: 99", "Content-Length:", "Content-Length : 2",
		"Content-Length: 2\r\nContent-Length: 3", "Content-Length: 2\r\nTransfer-Encoding: chunked", "Content-Length: 2\r\nConnection: close",
		"A: b\r\n Content-Length: 2", "A: b\nContent-Length: 2", "A: 1\r\nB: 2\r\nA: 3\r\nContent-Length: 1", "Host: b", "Pragma: no-cache",
	} {
		f.Add(start + headers + "\r\n\r\n1\r\nx\r\n0\r\n\r\n")
	}
}

func readerOf(text string) *bufio.Reader {
	reader := bufio.NewReader(strings.NewReader(text))
	reader.Peek(1)
	return reader
}

// remainder returns the rest of a reader, and whether it ends without an error.
func remainder(reader io.Reader) [2]any {
	rest, err := io.ReadAll(reader)
	return [2]any{string(rest), err == nil}
}

func expectEqual(t *testing.T, got, want []any) {
	t.Helper()
	if !reflect.DeepEqual(got, want) {
		t.Fatalf("this package has %#v, but net/http has %#v", got, want)
	}
}

// withoutCacheControl removes a header that net/http adds to messages with "Pragma: no-cache".
func withoutCacheControl(header http.Header) http.Header {
	header.Del("Cache-Control")
	return header
}

func FuzzRequestIsParsedLikeNetHTTP(f *testing.F) {
	addSeeds(f, "POST /https://a/b%20?c=d HTTP/1.1\r\nHost: a\r\n")
	f.Fuzz(func(t *testing.T, text string) {
		var got http.Request
		size := peekRequest(readerOf(text), &got)
		if size == 0 {
			return
		}
		reader := readerOf(text)
		want, err := http.ReadRequest(reader)
		if err != nil {
			t.Fatalf("net/http refuses the request: %v", err)
		}
		fields := func(r *http.Request, rest io.Reader) []any {
			return []any{r.Method, r.RequestURI, r.URL, r.Proto, r.Host, withoutCacheControl(r.Header), r.ContentLength, r.Close, remainder(rest)}
		}
		expectEqual(t, fields(&got, strings.NewReader(text[size:])), fields(want, reader))
	})
}

func FuzzResponseIsParsedLikeNetHTTP(f *testing.F) {
	addSeeds(f, "HTTP/1.1 200 OK\r\n")
	f.Fuzz(func(t *testing.T, text string) {
		fields := func(read func(*bufio.Reader, *http.Request) (*http.Response, error), method string) []any {
			reader := readerOf(text)
			r, err := read(reader, &http.Request{Method: method})
			if err != nil {
				return nil
			}
			defer r.Body.Close()
			return []any{r.Status, r.StatusCode, withoutCacheControl(r.Header), r.ContentLength, r.Close, remainder(r.Body), remainder(reader)}
		}
		for _, method := range []string{http.MethodGet, http.MethodHead} {
			expectEqual(t, fields(readResponse, method), fields(http.ReadResponse, method))
		}
	})
}

// Whatever a request contains, a server must read exactly one request, with the same query and body.
func FuzzWrittenRequestIsOneRequest(f *testing.F) {
	f.Add("POST", "a=b", "X-Key", "value", "body")
	f.Add("GET", "a HTTP/1.1\r\n\r\nGET /", "A", "b", "")
	f.Add("GET", "", "A", "b\r\n\r\nc", "")
	f.Add("GET", "", "A: b\r\n\r\nC", "d", "")
	f.Add("PUT", "", "content-length", "1", "body")
	f.Fuzz(func(t *testing.T, method, query, name, value, body string) {
		request := &http.Request{Method: method, URL: &url.URL{Host: "a", Path: "/", RawQuery: query}, Header: http.Header{name: {value}}}
		if body != "" {
			request.Body, request.ContentLength = io.NopCloser(strings.NewReader(body)), int64(len(body))
		}
		head, err := appendRequestHead(nil, request)
		if err != nil {
			return
		}
		var sent bytes.Buffer
		if err := writeRequest(bufio.NewWriter(&sent), head, request); err != nil {
			t.Fatal(err)
		}
		reader := bufio.NewReader(&sent)
		read, err := http.ReadRequest(reader)
		if err != nil {
			t.Fatal(err)
		}
		expectEqual(t, []any{method, query, [2]any{body, true}, [2]any{"", true}}, []any{read.Method, read.URL.RawQuery, remainder(read.Body), remainder(reader)})
	})
}
