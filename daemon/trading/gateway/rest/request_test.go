package rest

import (
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/iotest"

	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/exchange/wire"
)

func TestBrokenBodyIsTheClientsMistake(t *testing.T) {
	for _, c := range []struct {
		announced  int64
		read, want error
		text       string
	}{
		{100, io.ErrUnexpectedEOF, wire.ErrMalformed, "the body is incomplete"},
		{-1, errors.New("invalid byte in chunk length"), wire.ErrMalformed, "the body is incomplete"},
		{1e9, errors.New("the body must not be read"), wire.ErrMalformed, "the body is longer than"},
		{100, ratelimit.ErrOverloaded, ratelimit.ErrOverloaded, ""},
	} {
		r := httptest.NewRequest(http.MethodPost, "/", iotest.ErrReader(c.read))
		r.ContentLength = c.announced
		if _, err := readRequest(r); !errors.Is(err, c.want) || !strings.Contains(err.Error(), c.text) {
			t.Errorf("%d bytes and %q: got %v, want %v: %s", c.announced, c.read, err, c.want, c.text)
		}
	}
}
