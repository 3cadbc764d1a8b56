package bots_test

import (
	"crypto/tls"
	"encoding/json"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/stubexchange/engine"
	"warder/internal/testkit/testnode"
)

// mcpEntries is the output of "warder bot add --mcp".
type mcpEntries struct {
	MCPServers map[string]struct {
		Command string
		Args    []string
	}
}

func (u *user) dialAs(dir string) *client.Client {
	certificate, err := tls.LoadX509KeyPair(filepath.Join(u.dir, dir, "certificate.pem"), filepath.Join(u.dir, dir, "key.pem"))
	must(u.t, err)
	return u.dial(&certificate)
}

func (u *user) writeScript(name, text string) {
	must(u.t, os.WriteFile(filepath.Join(u.dir, name), []byte("#!/bin/sh\n"+text+"\n"), 0o700))
}

//suite:slow
func TestAPersonApprovesAnEntryByCommand(t *testing.T) {
	withNode(t, func(t *testing.T, f *fixture) {
		s, u := f.newSessionAt(t, "binance")
		const add = "bot add model --out DIR/a --symbols BTC/USDT --budget 1000 --mcp --credential "
		u.refuse(add+s.credential+" --approve-above 0", "cannot be empty or 0")
		u.refuse(add+s.credential+" --without-quorum=", "--without-quorum is empty")
		u.run(add+s.credential+" --approve-above 100", "without approval in an hour 100 USDT", "replace COMMAND", "!WARDERLEASE")
		u.run("limit show "+s.credential+" --identity workload:trading/model", "approve above", "repeated entries", "modes for all symbols")
		f.bot = u.dialAs("a")
		s.createLease()
		spot, err := s.account.Instrument("spot", "BTCUSDT")
		must(t, err)
		buy := func() answer { return s.send(s.plainRequest(spot, engine.Buy, 300, -0.001)) }

		hash := append(requestHash.FindStringSubmatch(buy().body), "", "")[1]
		u.run("approval list", hash, "buy BTCUSDT for 30", "pending, 0 of 1")
		u.refuse("approval approve "+hash, "buy BTC/USDT (spot) for 30", "an operator with limit.write", "--yes")
		u.run("approval approve --yes "+hash, "approved")
		if got := buy(); !got.isAdmitted() {
			t.Fatalf("after the approval: %+v", got)
		}
		u.run("approval show "+hash, "used")
		records := u.run("audit search --action credential.use --format json")
		if count := strings.Count(records, hash); count != 2 {
			t.Errorf("%d records of orders have the request's hash, want 2:\n%s", count, records)
		}

		bot := &sourceBot{session: s, agent: s.startAgent(), transport: newTransport(t)}
		wantTexts(t, bot.call(http.MethodGet, "http://"+bot.agent.Addr().String()+"/limits", http.Header{}), `"credential": "trading/`+s.credential, `"approve-above"`, `"left": "100"`)
	})
}

func TestAnMCPServerStartsAfterAMonth(t *testing.T) {
	t.Parallel()
	memnet.Test(t, func(t *testing.T) {
		f := newFixture(t)
		var offset atomic.Int64
		f.prepare = func(n *testnode.Node) {
			n.Clock = func() time.Time { return time.Now().Add(time.Duration(offset.Load())) }
		}
		f.startNode(t)
		u := f.newUserAt(t, "okx")
		u.env["PATH"], u.env["XDG_STATE_HOME"] = u.dir, u.dir
		u.writeScript("node", "echo v20.20.2")
		u.writeScript("server", `echo "$OKX_API_KEY ${#OKX_SECRET_KEY} ${#OKX_PASSPHRASE} $URL"`)
		printed := u.run("bot add model --out DIR/a --exchange okx --symbols BTC/USDT --budget 1000 --mcp --field passphrase=env:passphrase"+keyFlags,
			"is Node 20.20, which ignores the proxy", "!WARDERLEASE")
		var entries mcpEntries
		must(t, json.Unmarshal([]byte("{"+printed[strings.Index(printed, `"mcpServers"`):]+"}"), &entries))
		entry := entries.MCPServers["model"]
		end := slices.Index(entry.Args, "--")
		if !filepath.IsAbs(entry.Command) || end < 0 || !strings.Contains(printed, `"npx", "-y", "@okx_ai/okx-trade-mcp@`) {
			t.Fatalf("the entry is %+v", entry)
		}
		for version, warning := range map[string]string{"v22.20.0": "ignores the proxy", "v22.21.0": "!ignores", "v23.11.0": "ignores the proxy", "v24.0.0": "!ignores"} {
			u.writeScript("node", "echo "+version)
			u.run("bot connect DIR/a", warning, `"mcpServers"`, "api_key: WARDERLEASE")
		}
		old := u.add("bot connect DIR/a").Lease.Fields["api_key"]

		offset.Store(int64(45 * 24 * time.Hour))
		start := strings.Join(entry.Args[:end], " ") + " --listen 127.0.0.1:0"
		u.refuse(start+" --env A={other} -- DIR/server", "no field {other}", "{api_key}")
		got := strings.Fields(u.run(start+" --env URL={agent}/x -- DIR/server", "!no request"))
		if len(got) != 4 || got[1] == "0" || got[2] == "0" || !strings.HasPrefix(got[3], "http://127.0.0.1:") {
			t.Fatalf("the server has got %q", got)
		}
		bot := u.dialAs("a")
		for key, want := range map[string]warderv1.Reason{old: warderv1.Reason_REASON_LEASE_EXPIRED, got[0]: warderv1.Reason_REASON_UNSPECIFIED} {
			_, err := bot.Leases.RenewLease(t.Context(), &warderv1.RenewLeaseRequest{Lease: leaseText.FindString(key), Ttl: durationpb.New(time.Hour)})
			if client.Reason(err) != want {
				t.Errorf("got %v, want %v", err, want)
			}
		}
	})
}
