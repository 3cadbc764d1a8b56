package channel

import (
	"io"
	"net/http"
	"strings"
	"testing"
)

// FuzzRefusal checks that a receiver's answer yields one short line without secrets, and a bounded pause.
func FuzzRefusal(f *testing.F) {
	const secret = "canarycanary"
	f.Add("60", `{"description": "at /bot1:`+secret+`/x\n", "parameters": {"retry_after": 1e999}}`)
	f.Add("-1", secret)
	f.Add("Inf", `{"retry_after": "5", "error": 1}`)
	f.Fuzz(func(t *testing.T, retryAfter, body string) {
		response := &http.Response{StatusCode: http.StatusBadRequest, Header: http.Header{"Retry-After": {retryAfter}}, Body: io.NopCloser(strings.NewReader(body))}
		result, err := service{secrets: Fields{"token": "1:" + secret}}.judge(response)
		if text := err.Error(); result.Wait < 0 || result.Wait > maxWait || len(text) > 300 || strings.Contains(text, "\n") || strings.Contains(text, secret) {
			t.Errorf("got %+v, %q", result, text)
		}
	})
}
