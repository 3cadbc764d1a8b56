package botproxy

import (
	"bufio"
	"context"
	"encoding/base64"
	"errors"
	"net"
	"net/http"
	"net/netip"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	warderv1 "warder/api/warder/v1"
)

func FuzzParseTarget(f *testing.F) {
	for _, seed := range []string{"/https://a.b//c?d", "/x/a.b:8443/c", "https://a", "/https%3A%2F%2Fa.b%2F%0d%0a", "/x/u@a/", "/x/a#b", "/%", "/x/a.b?c/d"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, requestURI string) {
		got, err := parseTarget(requestURI)
		if err != nil {
			return
		}
		rest, found := strings.CutPrefix(got.url, "https://")
		authority := rest[:len(rest)-len(strings.TrimLeft(rest, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-:"))]
		if !found || hostOf(authority) != got.host || strings.ContainsAny(got.url, "\r\n \x00") {
			t.Errorf("%q: host %q, URL %q", requestURI, got.host, got.url)
		}
		if again, err := parseTarget("/" + got.url); err != nil || again.host != got.host || again.url != got.url {
			t.Errorf("%q: the URL %q is parsed as %v, %v", requestURI, got.url, again, err)
		}
	})
}

// FuzzFindLease puts a lease into arbitrary text. It must be found there, as it is and in base64.
func FuzzFindLease(f *testing.F) {
	f.Add("", "")
	f.Add("/api/", "&signature=1")
	f.Add("WARDERLEASE", ":secret")
	f.Add("\xff\xfe", `"}`)
	lease := "WARDERLEASE" + strings.Repeat("Q7", 60)
	f.Fuzz(func(t *testing.T, before, after string) {
		if strings.Contains(before+after, "WARDER") || strings.Trim(before, "EWARDLS") != before || after != "" && strings.ContainsAny(after[:1], "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567") {
			return // the text would change the lease
		}
		for name, text := range map[string]string{
			"plain": before + lease + after, "base64": base64.StdEncoding.EncodeToString([]byte(before + lease + after)),
			"base64 for URLs": "a." + base64.RawURLEncoding.EncodeToString([]byte(before+lease+after)) + ".b",
		} {
			if got := findLease("", http.Header{"A": {text}}, nil); got != lease {
				t.Errorf("%s: found %q in %q", name, got, text)
			}
		}
	})
}

// TestLeasesInUseAreRenewed lets a bot use one lease daily, and another one only once.
func TestLeasesInUseAreRenewed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const ttl = 72 * time.Hour
		renewals := map[string][]time.Duration{} // how long the lease was still valid
		expires := map[string]time.Time{}
		var down atomic.Bool
		l := newLeaseRenewer(ttl, nil)
		l.log = func(string, ...any) {}
		l.save = func([]leaseRecord) error { return nil }
		l.renew = func(_ context.Context, lease, renewal string, lifetime time.Duration) (*warderv1.RenewLeaseResponse, error) {
			if down.Load() {
				return nil, errors.New("no node answers")
			}
			if old, found := expires[lease]; found {
				renewals[lease] = append(renewals[lease], time.Until(old))
			}
			expires[lease] = time.Now().Add(lifetime)
			return &warderv1.RenewLeaseResponse{Renewal: renewal + "+", ExpiresAt: timestamppb.New(expires[lease])}, nil
		}
		ctx, cancel := context.WithCancel(t.Context())
		go l.run(ctx)
		l.markUsed("once")
		for range 30 {
			l.markUsed("daily")
			time.Sleep(24 * time.Hour)
		}
		synctest.Wait()
		if got := len(renewals["daily"]); got != 29 {
			t.Errorf("the lease in use was renewed %d times in 30 days", got)
		}
		for _, left := range renewals["daily"] {
			if left < ttl-24*time.Hour {
				t.Errorf("a day after its use, the lease had %s left of %s", left, ttl)
			}
		}
		if got := len(renewals["once"]); got != 0 || len(l.known) != 1 {
			t.Errorf("the lease that is not in use was renewed %d times; %d leases are left", got, len(l.known))
		}
		down.Store(true)
		l.markUsed("daily")
		time.Sleep(20 * time.Hour)
		down.Store(false)
		time.Sleep(2 * time.Minute)
		synctest.Wait()
		if time.Until(expires["daily"]) < ttl {
			t.Error("the lease was not renewed after an outage")
		}
		cancel()
		synctest.Wait()
	})
}

// The bot's machine can be switched off at any moment, and its agent with it.
func TestLeaseOutlastsEveryUseByItsTTL(t *testing.T) {
	for _, ttl := range []time.Duration{10 * time.Minute, 72 * time.Hour, 30 * 24 * time.Hour} {
		synctest.Test(t, func(t *testing.T) {
			var expires time.Time
			renewals := 0
			l := newLeaseRenewer(ttl, nil)
			l.log, l.save = func(string, ...any) {}, func([]leaseRecord) error { return nil }
			l.renew = func(_ context.Context, _, _ string, lifetime time.Duration) (*warderv1.RenewLeaseResponse, error) {
				if lifetime > 30*24*time.Hour {
					return nil, errors.New("the lifetime is too long")
				}
				expires, renewals = time.Now().Add(lifetime), renewals+1
				return &warderv1.RenewLeaseResponse{Renewal: "renewal", ExpiresAt: timestamppb.New(expires)}, nil
			}
			ctx, cancel := context.WithCancel(t.Context())
			go l.run(ctx)
			promised, pause := min(ttl, 30*24*time.Hour-6*time.Hour), min(ttl/50, time.Hour)
			for use := range 100 {
				l.markUsed("lease")
				synctest.Wait()
				if left := time.Until(expires); left < promised {
					t.Errorf("with a TTL of %s, the lease has %s left after use %d", ttl, left, use)
					break
				}
				time.Sleep(pause)
			}
			if renewals > 20 {
				t.Errorf("with a TTL of %s, 100 uses took %d renewals", ttl, renewals)
			}
			cancel()
			synctest.Wait()
		})
	}
}

func TestRenewalsOfTwoAgentsAreMerged(t *testing.T) {
	soon, later := time.Now().Add(time.Hour), time.Now().Add(2*time.Hour)
	got := mergeLeaseRecords(
		[]leaseRecord{{Lease: "a", Renewal: "new", Expires: later}, {Lease: "b", Renewal: "only", Expires: soon}, {Lease: "c", Expires: time.Now().Add(-time.Hour)}},
		[]leaseRecord{{Lease: "a", Renewal: "old", Expires: soon}},
	)
	if len(got) != 2 || got[0].Renewal != "new" || got[1].Renewal != "only" {
		t.Errorf("got %v", got)
	}
}

// procNetTCP is a part of /proc/net/tcp and tcp6 of a machine with little-endian byte order. The first row is the server's end.
const procNetTCP = `  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode
   0: 0100007F:2102 0100007F:D431 01 00000000:00000000 00:00000000 00000000     0        0 11 1 0 20 4 30 10 -1
   1: 0100007F:D431 0100007F:2102 01 00000000:00000000 00:00000000 00000000  1000        0 12 1 0 20 4 30 10 -1
   2: 0000000000000000FFFF00000100007F:D432 0000000000000000FFFF00000100007F:2102 01 00000000:00000000 00:00000000 00000000  1001        0 13 1 0
   3: 00000000000000000000000001000000:D433 00000000000000000000000001000000:2102 01 00000000:00000000 00:00000000 00000000  1002        0 14 1 0
   4: broken
`

func TestFindUser(t *testing.T) {
	for peer, want := range map[string]uint32{"127.0.0.1:54321": 1000, "127.0.0.1:54322": 1001, "[::1]:54323": 1002, "127.0.0.1:1": 0} {
		own := netip.MustParseAddrPort("127.0.0.1:8450")
		if strings.HasPrefix(peer, "[") {
			own = netip.MustParseAddrPort("[::1]:8450")
		}
		if got, found := findSocketUID(bufio.NewScanner(strings.NewReader(procNetTCP)), netip.MustParseAddrPort(peer), own); got != want || found != (want != 0) {
			t.Errorf("%s: user %d, %t; want %d", peer, got, found, want)
		}
	}
}

func TestOwnConnectionsAreRecognised(t *testing.T) {
	addresses := map[string]string{"tcp4": "127.0.0.1:0", "unix": t.TempDir() + "/s"}
	const loopback = "00000000000000000000000000000001"
	if known, _ := os.ReadFile("/proc/net/if_inet6"); strings.Contains(string(known), loopback) { // some containers have no IPv6
		addresses["tcp6"] = "[::1]:0"
	}
	for network, address := range addresses {
		listener, err := net.Listen(network, address)
		if err != nil {
			t.Fatal(err)
		}
		defer listener.Close()
		client, err := net.Dial(network, listener.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		defer client.Close()
		server, err := listener.Accept()
		if err != nil {
			t.Fatal(err)
		}
		defer server.Close()
		if uid, err := peerUID(server); err != nil || int(uid) != os.Geteuid() {
			t.Errorf("%s: user %d, %v", network, uid, err)
		}
		_ = client.Close()
		if uid, err := peerUID(server); err == nil && network != "unix" {
			t.Errorf("%s: after the client has closed the connection: user %d", network, uid)
		}
	}
}

// TestAnAcceptedSocketNamesNoUser has a server of root on port 8080. Another user has connected to it from a redirected address.
func TestAnAcceptedSocketNamesNoUser(t *testing.T) {
	const table = `0: 00000000:1F90 00000000:0000 0A 00000000:00000000 00:00000000 00000000 0
1: 0100007F:1F90 0200007F:20FB 01 00000000:00000000 00:00000000 00000000 0`
	peer, dialled := netip.MustParseAddrPort("127.0.0.1:8080"), netip.MustParseAddrPort("127.0.0.2:8443")
	if uid, found := findSocketUID(bufio.NewScanner(strings.NewReader(table)), peer, dialled); found {
		t.Errorf("found user %d", uid)
	}
}
