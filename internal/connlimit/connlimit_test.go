package connlimit_test

import (
	"net"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"warder/internal/connlimit"
)

type conn struct {
	net.Conn
	ip       string
	isClosed bool
}

func (c *conn) RemoteAddr() net.Addr { return &net.TCPAddr{IP: net.ParseIP(c.ip), Port: 1} }
func (c *conn) Close() error         { c.isClosed = true; return nil }

func TestWhichConnectionGivesWay(t *testing.T) {
	const a, b, c, refused = "192.0.2.1", "192.0.2.2", "192.0.2.3", -1
	for name, row := range map[string]struct {
		open          []string
		authenticated int // so many of the first
		age           time.Duration
		newcomer      string
		evicted       int
	}{
		"the oldest of the busiest address": {[]string{a, b, b}, 0, 0, c, 1},
		"no authenticated one":              {[]string{b, b, a}, 2, 0, c, 2},
		"all have authenticated":            {[]string{a, b, b}, 3, time.Hour, c, refused},
		"a full address replaces its own":   {[]string{a, b, b}, 0, time.Second, b, 1},
		"a full address takes no other":     {[]string{b, b, a}, 2, time.Hour, b, refused},
		"a burst":                           {[]string{b, b}, 0, 0, b, refused},
		"one IPv6 network":                  {[]string{"2001:db8::1", "2001:db8::2"}, 0, time.Second, "2001:db8::3", 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			limiter := connlimit.New(3, 2)
			var open []*conn
			for i, ip := range row.open {
				open = append(open, &conn{ip: ip})
				slot := limiter.Admit(open[i])
				if i < row.authenticated {
					connlimit.MarkAuthenticated(connlimit.WithSlot(t.Context(), slot))
				}
			}
			time.Sleep(row.age)
			slot := limiter.Admit(&conn{ip: row.newcomer})
			evicted := slices.IndexFunc(open, func(c *conn) bool { return c.isClosed })
			if evicted != row.evicted || (slot == nil) != (row.evicted == refused) {
				t.Errorf("%s: connection %d is closed, want %d; admitted: %t", name, evicted, row.evicted, slot != nil)
			}
		})
	}
}

func TestAConnectionIsCountedOnce(t *testing.T) {
	limiter := connlimit.New(1, 1)
	evicted, second := limiter.Admit(&conn{ip: "192.0.2.1"}), limiter.Admit(&conn{ip: "192.0.2.2"})
	connlimit.MarkAuthenticated(connlimit.WithSlot(t.Context(), evicted))
	connlimit.MarkAuthenticated(connlimit.WithSlot(t.Context(), second))
	evicted.Release()
	if limiter.Admit(&conn{ip: "192.0.2.3"}) != nil {
		t.Error("the second connection is open, but is no longer counted")
	}
	second.Release()
	if limiter.Admit(&conn{ip: "192.0.2.3"}) == nil {
		t.Error("a closed connection is still counted")
	}
}
