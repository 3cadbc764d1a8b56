package gateway

import (
	"bytes"
	"compress/flate"
	"compress/gzip"
	"compress/zlib"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	protocol "warder/api/gateway"
	"warder/daemon/core/requests/ratelimit"
	"warder/internal/testkit/memnet"
)

func compressed[W io.WriteCloser](newWriter func(io.Writer) W, text string) string {
	var buffer bytes.Buffer
	w := newWriter(&buffer)
	must(io.WriteString(w, text))
	must(0, w.Close())
	return buffer.String()
}

func newDeflateWriter(w io.Writer) *flate.Writer { return must(flate.NewWriter(w, flate.BestSpeed)) }

func TestKeyInAResponseHeadReachesNeitherLogNorBot(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		n := newTestNode(t, "binance")
		for _, response := range []string{
			realKey + "\r\n\r\n",
			"HTTP/1.1 " + realKey + "\r\n\r\n",
			realKey[:20] + " " + realKey[20:] + "\r\n\r\n",
			httpResponse("X-Mbx-Apikey "+realKey+"\r\n", "{}"),
			httpResponse("Transfer-Encoding: "+realKey+"\r\n", "{}"),
			httpResponse("Content-Length: "+realKey+"\r\n", "{}"),
			httpResponse("X-"+realKey+": 1\r\n", "{}"),
			"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n" + realKey + "\r\n\r\n",
		} {
			n.answerHTTP(func(*http.Request) string { return response })
			got := n.send(n.cfg.Brokers, n.binanceOrder())
			if seen := fmt.Sprint(n.logged.String(), got.Header, got.Message); strings.Contains(strings.ToLower(seen), strings.ToLower(realKey[:12])) {
				t.Fatalf("after %q, the key is in %s", response, seen)
			}
		}
		if !strings.Contains(n.logged.String(), "the response is malformed") {
			t.Errorf("the log does not name the cause: %s", &n.logged)
		}
	})
}

func TestResponseThatIsCompressedWithoutSayingSo(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		n := newTestNode(t, "binance")
		text := strings.Repeat(`{"key":"`+realKey+`"}`, 10)
		redacted, zipped := strings.ReplaceAll(text, realKey, "removed-by-warder"), compressed(gzip.NewWriter, text)
		const withheld, json, file = "", "Content-Type: application/json\r\n", "Content-Type: application/octet-stream\r\n"
		for name, c := range map[string]struct{ headers, body, want string }{
			"gzip":             {json, zipped, redacted},
			"gzip as a file":   {file, zipped, redacted},
			"zlib":             {"", compressed(zlib.NewWriter, text), redacted},
			"deflate":          {file, compressed(newDeflateWriter, text), redacted},
			"once more":        {"Content-Encoding: gzip\r\n", compressed(gzip.NewWriter, zipped), redacted},
			"twice":            {file, compressed(gzip.NewWriter, zipped), withheld},
			"cut off":          {file, zipped[:len(zipped)-4], withheld},
			"zstd":             {file, zstdMagic + "abc", withheld},
			"unknown encoding": {json, "\x1b\xff\x00\x03", withheld},
			"too long":         {json, compressed(gzip.NewWriter, strings.Repeat("x", maxResponse+1)), withheld},
			"Latin-1":          {"Content-Type: text/html\r\n", "B\xf6rse " + realKey, "B\xf6rse removed-by-warder"},
			"a report":         {"Content-Type: application/zip\r\n", "PK\x03\x04\xff", "PK\x03\x04\xff"},
		} {
			n.answerHTTP(func(*http.Request) string { return httpResponse(c.headers, c.body) })
			got := n.send(n.cfg.Brokers, n.binanceOrder())
			if string(got.Body) != c.want || (got.Outcome == protocol.Unknown) != (c.want == withheld) {
				t.Errorf("%s: %s with the body %.100q, want %q", name, got.Outcome, got.Body, c.want)
			}
		}
	})
}

// FuzzDecodeBinary checks that nothing that is passed on begins like compressed data.
func FuzzDecodeBinary(f *testing.F) {
	f.Add([]byte(compressed(gzip.NewWriter, "text")), "application/json")
	f.Add([]byte(compressed(zlib.NewWriter, compressed(gzip.NewWriter, "text"))), "audio/mpeg")
	f.Fuzz(func(t *testing.T, body []byte, mediaType string) {
		memory := &meteredResponseReader{pool: ratelimit.NewPool("test", maxResponses, maxResponses)}
		got, err := decodeBinary(http.Header{"Content-Type": {mediaType}}, body, memory)
		if err == nil && (bytes.HasPrefix(got, []byte(gzipMagic)) || bytes.HasPrefix(got, []byte(zstdMagic))) {
			t.Errorf("%q is passed on", got)
		}
	})
}
