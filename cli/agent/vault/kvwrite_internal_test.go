package vault

import (
	"maps"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"warder/internal/vaultorigin"
)

// FuzzWriteBody checks that a body is refused with status 400, or that a read would return its data. No other parser may panic.
func FuzzWriteBody(f *testing.F) {
	f.Add(`{"data":{"a b":1,"c":{"d":null},"warder.vault":"x"},"options":{"cas":"3"}}`)
	f.Add(`{"data":{},"options":{"cas":-1}}`)
	f.Add(`{"data":"text","versions":"1, 2","custom_metadata":{"a":1,"b":null},"paths":"a,b"}`)
	f.Add(`versions=1&versions=2`)
	f.Fuzz(func(t *testing.T, body string) {
		request := func() *Request {
			r := httptest.NewRequest(http.MethodPut, "/v1/", strings.NewReader(body))
			r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
			return newRequest(r)
		}
		_, _ = readVersions(request())
		_, _ = readAnnotation(request())
		_, _ = readCapabilityPaths(request())
		want, _, err := readKVBody(request())
		if err != nil {
			if StatusOf(err) != http.StatusBadRequest {
				t.Fatalf("status %d", StatusOf(err))
			}
			return
		}
		fields, err := kvPath{mount: "secret", path: "a"}.fields(want)
		if err != nil {
			t.Fatal(err)
		}
		texts := map[string]string{}
		for _, field := range fields {
			texts[field.GetName()] = string(field.GetValue())
		}
		got, err := vaultorigin.Of(texts).Data(texts)
		if err != nil || !maps.EqualFunc(got, want, vaultorigin.Equal) {
			t.Fatalf("got %s and %v, want %s", got, err, want)
		}
	})
}
