package platformtoken_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"warder/cli/platformtoken"
	"warder/internal/testkit/memnet"
)

func TestInvalidResponsesAreRefusedWithoutQuotingThem(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		const valid = `{"value":"canary"}`
		mux := http.NewServeMux()
		mux.Handle("/redirect", http.RedirectHandler("/valid", http.StatusFound))
		mux.HandleFunc("/refused", func(w http.ResponseWriter, _ *http.Request) { http.Error(w, valid, http.StatusForbidden) })
		for path, body := range map[string]string{"/valid": valid, "/text": "canary", "/large": valid + strings.Repeat(" ", 1<<17)} {
			mux.HandleFunc(path, func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, body) })
		}
		server := memnet.NewServer(t, mux)
		for _, path := range []string{"/valid", "/redirect", "/refused", "/text", "/large"} {
			token, err := platformtoken.GitHub(t.Context(), memnet.Of(t), "audience", func(string) string { return server.URL + path })
			if (err == nil) != (path == "/valid") || strings.Contains(fmt.Sprint(err), "canary") {
				t.Errorf("%s: got %q, %v", path, token, err)
			}
		}
	})
}
