package daemon_test

import (
	"context"
	"crypto/ed25519"
	"fmt"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"warder/api/verify"
	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/audit"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/review"
	"warder/internal/testkit/testnode"
)

// This file replays audit logs that no node has written.

type withoutGroups struct{ review.Identities }

func (withoutGroups) Lookup(identity.Principal) (registry.Identity, bool) {
	return registry.Identity{}, true
}

func shopPolicy(text string) policy.Write {
	return policy.Write{Namespace: identity.MustName("shop"), ID: identity.MustName("all"), Text: text}
}

const permitEverything = `permit (principal, action, resource);`

// nodeWithLog returns a node that permits everything, and whose log has count allowed requests for credential:shop/db.
func nodeWithLog(t testing.TB, count int, request func(i int) (who, action string, facts map[string]any)) *review.Node {
	log, err := audit.Open(audit.Config{Dir: t.TempDir(), Node: "one", Key: ed25519.NewKeyFromSeed(make([]byte, 32)), Inputs: access.AuditAttributeKinds()})
	testnode.FailOn(t, err)
	t.Cleanup(func() { _ = log.Close() })
	for i := range count {
		who, action, facts := request(i)
		record := audit.Record{
			Time: time.Now(), RequestID: fmt.Sprintf("%026d", i), Principal: who, Authn: "token", Action: action, Decision: verify.Allow, Method: "gateway",
			Resource: verify.Resource{Type: "credential", Namespace: "shop", Name: "db"}, Policies: []string{"shop/all#0"},
		}
		if action == "credential.reveal" {
			record.Method = "warder.v1.CredentialService/RevealCredential"
		}
		record.Inputs, _ = verify.Inputs(facts)
		if (count-i)%1000 == 1 {
			_, err = log.Append(t.Context(), record)
		} else {
			err = log.AppendAsync(t.Context(), record)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	path := review.Source{Facts: func(context.Context, policy.Resource) (review.Facts, error) {
		return func(identity.Principal) []map[string]any { return []map[string]any{{"vault_path": "secret/prod/db"}} }, nil
	}}
	return &review.Node{
		Log: log, Identities: withoutGroups{}, Sources: []review.Source{path},
		Policies:  policy.Compile(nil, nil).After(shopPolicy(permitEverything)),
		Rows:      map[string]*access.Operation{"/warder.v1.CredentialService/RevealCredential": {OmitsUnreadFacts: true}},
		Namespace: identity.MustName("shop"), Sees: func(identity.Name) bool { return true }, Coverage: &warderv1.ReviewCoverage{},
	}
}

func orderFacts(name string, value any) map[string]any {
	return map[string]any{"broker": "binance", "class": "trade", "host": "api.binance.com", "method": "POST", name: value}
}

func TestReplayClaimsOnlyWhatARecordShows(t *testing.T) {
	const large, inProd = `context has qty && context.qty > 5`, `context.vault_path like "*/prod/*"`
	batch, signedIn := orderFacts(verify.NoteBatchSize, int64(2)), map[string]any{verify.NoteSignIn: "method=oidc age=900 factors=pwd,otp"}
	for _, c := range []struct {
		action       string
		facts        map[string]any
		forbid, want string
	}{
		{"use", orderFacts("qty", int64(6)), large, "REFUSED"},
		{"use", orderFacts("qty", int64(5)), large, ""},
		{"use", orderFacts("qty", int64(1<<62)), `context has qty && context.qty * 4 == 1`, "REFUSED"}, // it overflows
		{"use", orderFacts(access.NoteAlso, "credential.use=credential:shop/db"), large, "NOT_REPLAYED"},
		{"use", batch, large, "NOT_REPLAYED"},
		{"use", batch, `context.broker == "binance"`, "REFUSED"},
		{"use", batch, `context.broker == "kraken" && ` + large, ""},
		{"reveal", nil, inProd, "REFUSED"}, // no policy has read the path, so the record lacks it
		{"reveal", map[string]any{"vault_path": "secret/test/db"}, inProd, ""},
		{"reveal", map[string]any{"vault_path": strings.Repeat("a", 125) + "..."}, inProd, "NOT_REPLAYED"},
		{"reveal", signedIn, `principal.sign_in.age == 900 && principal.sign_in.factors.contains("otp")`, "REFUSED"},
		{"reveal", signedIn, `principal.sign_in.method != "oidc"`, ""},
		{"rotate", map[string]any{verify.ChangePartName(0): "loosens: credential shop/db: moves it"}, `context.loosens`, "REFUSED"},
		{"rotate", map[string]any{verify.ChangePartName(0): `name: "db"`}, `context.loosens`, ""},
		{"rotate", nil, `context.loosens`, "NOT_REPLAYED"},
	} {
		action := "credential." + c.action
		n := nodeWithLog(t, 1, func(int) (string, string, map[string]any) { return "operator:shop/ann", action, c.facts })
		forbid := fmt.Sprintf(`forbid (principal, action == Action::%q, resource) when { %s };`, action, c.forbid)
		differences, err := n.Replay(t.Context(), shopPolicy(permitEverything+forbid))
		testnode.FailOn(t, err)
		got := ""
		for _, d := range differences {
			got += strings.TrimPrefix(d.GetOutcome().String(), "REPLAY_OUTCOME_")
		}
		if got != c.want {
			t.Errorf("%v under %s: got %v; want %q", c.facts, forbid, differences, c.want)
		}
	}
}

func TestReplayTellsSimilarRequestsApart(t *testing.T) {
	for _, c := range []struct {
		fact, condition    string
		permitted, refused any
	}{
		{"qty", "context.qty > 5", int64(1), int64(10)},
		{"symbol", `context.symbol == "BTCUSDT"`, "BTCUSD", "BTCUSDT"},
		{"borrows", "context.borrows", false, true},
	} {
		for position := range 3 {
			values := []any{c.permitted, c.permitted, c.permitted}
			values[position] = c.refused
			n := nodeWithLog(t, len(values), func(i int) (string, string, map[string]any) {
				return "operator:shop/ann", "credential.use", orderFacts(c.fact, values[i])
			})
			forbid := `forbid (principal, action == Action::"credential.use", resource) when { context has ` + c.fact + " && " + c.condition + "};"
			got, err := n.Replay(t.Context(), shopPolicy(permitEverything+forbid))
			if err != nil || len(got) != 1 || got[0].GetRequests() != 1 || got[0].GetOutcome() != warderv1.ReplayOutcome_REPLAY_OUTCOME_REFUSED {
				t.Errorf("%s of %v: got %v, %v; want one refusal", c.fact, values, got, err)
			}
		}
	}
}

func TestReplayCountsTheRequestsThatAChangeCannotAffect(t *testing.T) {
	n := nodeWithLog(t, 600, func(i int) (string, string, map[string]any) {
		return fmt.Sprint("operator:shop/person-", i%3), "credential.reveal", nil
	})
	var progress []string
	n.Progress = func(done, total uint64) error {
		progress = append(progress, fmt.Sprint(done, "/", total))
		return nil
	}
	forbid := shopPolicy(`forbid (principal == Operator::"shop/person-1", action, resource);`)
	forbid.ID = identity.MustName("other")
	got, err := n.Replay(t.Context(), forbid)
	testnode.FailOn(t, err)
	if len(got) != 1 || got[0].GetRequests() != 200 || n.Coverage.GetRequests() != 600 {
		t.Errorf("got %v in %d requests; want 200 refusals in 600", got, n.Coverage.GetRequests())
	}
	if want := "[0/600 256/600 512/600]"; fmt.Sprint(progress) != want {
		t.Errorf("the progress is %v, want %s", progress, want)
	}
}

// heapProbe measures the live heap while a replay runs, which asks its context at each record.
type heapProbe struct {
	context.Context
	calls int
	peak  int64
}

func (p *heapProbe) Err() error {
	p.calls++
	if p.calls%33_000 == 0 {
		p.peak = max(p.peak, liveHeap())
	}
	return nil
}

func liveHeap() int64 {
	var stats runtime.MemStats
	runtime.GC()
	runtime.GC() // empties the pools
	runtime.ReadMemStats(&stats)
	return int64(stats.HeapAlloc)
}

// BenchmarkReplay replays a million reads and orders of 1,000 programs. No two have the same price or age, and the change refuses them all.
// It fails if that takes more than twice the CPU time of reading and decoding them, or more memory than for a tenth of them.
func BenchmarkReplay(b *testing.B) {
	const records = 1_000_000
	request := func(i int) (string, string, map[string]any) {
		who := fmt.Sprintf("workload:shop/w%d", i%1000)
		if i%2 == 0 {
			return who, "credential.use", orderFacts("price", int64(i))
		}
		return who, "credential.reveal", map[string]any{verify.NoteSignIn: fmt.Sprintf("method=jwt age=%d", i)}
	}
	small, large := nodeWithLog(b, records/10, request), nodeWithLog(b, records, request)
	proposed := shopPolicy(`permit (principal, action == Action::"credential.use", resource) when { context.class == "read" };`)
	replay := func(ctx context.Context, n *review.Node) {
		differences, err := n.Replay(ctx, proposed)
		if err != nil || len(differences) != 1000 || differences[0].GetRequests() != n.Log.Size()/1000 {
			b.Fatalf("got %d differences, and %v", len(differences), err)
		}
	}
	cpuOf := func(work func()) float64 {
		var before, after syscall.Rusage
		testnode.FailOn(b, syscall.Getrusage(syscall.RUSAGE_SELF, &before))
		work()
		testnode.FailOn(b, syscall.Getrusage(syscall.RUSAGE_SELF, &after))
		return time.Duration(after.Utime.Nano() + after.Stime.Nano() - before.Utime.Nano() - before.Stime.Nano()).Seconds()
	}
	var reading, replaying float64
	for b.Loop() {
		reading += cpuOf(func() {
			testnode.FailOn(b, large.Log.Scan(b.Context(), audit.ScanOptions{}, func(*audit.Record) error { return nil }))
		})
		replaying += cpuOf(func() { replay(b.Context(), large) })
	}
	memoryOf := func(n *review.Node) float64 {
		probe, before := &heapProbe{Context: b.Context()}, liveHeap()
		replay(probe, n)
		return float64(probe.peak-before) / 1024
	}
	few, many := memoryOf(small), memoryOf(large)
	b.ReportMetric(reading/float64(b.N), "read-cpu-s")
	b.ReportMetric(replaying/float64(b.N), "replay-cpu-s")
	b.ReportMetric(few, "KiB/100k")
	b.ReportMetric(many, "KiB/million")
	if replaying > 2*reading || many > 1.05*few {
		b.Errorf("reading takes %.2f s and replaying %.2f s; the memory grows from %.0f to %.0f KiB", reading, replaying, few, many)
	}
}

func TestExposureNamesReadsWithoutAVersion(t *testing.T) {
	node := nodeWithLog(t, 1, func(int) (string, string, map[string]any) { return "workload:shop/web", "credential.reveal", nil })
	web, _ := identity.ParsePrincipal("workload:shop/web")
	_, err := node.Exposure(t.Context(), web)
	if gaps := node.Coverage.GetGaps(); err != nil || len(gaps) != 1 {
		t.Errorf("got the gaps %q and %v, want one gap", gaps, err)
	}
}
