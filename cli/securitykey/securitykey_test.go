package securitykey_test

import (
	"errors"
	"net/http"
	"slices"
	"strings"
	"testing"

	"warder/cli/securitykey"
	"warder/internal/testkit/memnet"
)

func TestOnlyThePageCanRespond(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		browse := func(url string) {
			for _, c := range []struct {
				body   string
				change func(*http.Request)
				want   int
			}{
				{"DNS rebinding", func(r *http.Request) { r.Host = "example.com:" + r.URL.Port() }, 403},
				{"another page", func(r *http.Request) { r.Header.Set("Origin", "http://localhost:1") }, 403},
				{"unknown path", func(r *http.Request) { r.URL.Path = "/response" }, 404},
				{strings.Repeat("large", 4000), func(*http.Request) {}, 400},
				{"first", func(*http.Request) {}, 422},
				{"second", func(*http.Request) {}, 400},
			} {
				request, _ := http.NewRequest(http.MethodPost, url+"response", strings.NewReader(c.body))
				request.Header.Set("Origin", "http://"+request.Host)
				c.change(request)
				response, err := memnet.Client(t).Do(request)
				if err != nil {
					t.Fatal(err)
				}
				response.Body.Close()
				if response.StatusCode != c.want || !strings.HasPrefix(response.Header.Get("Content-Security-Policy"), "default-src 'none'") {
					t.Errorf("%.20s: got %d with %v, want %d", c.body, response.StatusCode, response.Header, c.want)
				}
			}
		}
		var submitted []string
		refused := errors.New("refused")
		err := securitykey.Ask(t.Context(), memnet.Of(t), securitykey.Request{}, browse, func(response []byte) error {
			submitted = append(submitted, string(response))
			return refused
		})
		if !errors.Is(err, refused) || !slices.Equal(submitted, []string{"first"}) {
			t.Errorf("got %v after %.20q", err, submitted)
		}
	})
}
