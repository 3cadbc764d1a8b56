package token_test

import (
	"encoding/base64"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"warder/daemon/core/authorization/token"
	"warder/keystore/keystoretest"
)

func TestMadeUpKeyIDsCauseFewBarriers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		other := c.serve(t, "cluster-a", 0)
		raw, _ := c.issue(t, newRequest())
		_, rest, _ := strings.Cut(raw, ".")
		parse := func(id int) error {
			header := fmt.Appendf(nil, `{"alg":"EdDSA","kid":"%016x","typ":"wt+jwt"}`, id)
			_, err := other.Parse(t.Context(), base64.RawURLEncoding.EncodeToString(header)+"."+rest)
			return err
		}

		// The log counts barriers by failing them: the one after the limit would succeed.
		const limit = 15
		c.log.FailBarriers(limit)
		var callers sync.WaitGroup
		var beyondLimit atomic.Int64
		for caller := range 200 {
			callers.Go(func() {
				time.Sleep(time.Duration(caller) * 5 * time.Millisecond)
				if !errors.Is(parse(caller), keystoretest.ErrBarrier) {
					beyondLimit.Add(1)
				}
			})
		}
		callers.Wait()
		if got := beyondLimit.Load(); got > 0 {
			t.Errorf("200 tokens in a second caused more than %d barriers: %d got a later one", limit, got)
		}

		c.log.FailBarriers(0)
		if err := parse(1); !errors.Is(err, token.ErrExpired) {
			t.Errorf("a made-up key: got %v, want %v", err, token.ErrExpired)
		}
		if err := c.service.Rotate(t.Context()); err != nil {
			t.Fatal(err)
		}
		c.now = noon.Add(4 * time.Minute)
		fresh, _ := c.issue(t, newRequest())
		if _, err := other.Parse(t.Context(), fresh); err != nil {
			t.Errorf("a new key, right after a made-up one: %v", err)
		}
	})
}
