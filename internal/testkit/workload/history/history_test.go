package history_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"warder/internal/testkit/workload/history"
)

const staleness = 5 * time.Second

// at sets the times of an operation, in seconds. The outcome is Done unless it is set already.
func at(op history.Op, call, end float64) history.Op {
	op.Call, op.Return = time.Duration(call*float64(time.Second)), time.Duration(end*float64(time.Second))
	if op.Outcome == "" {
		op.Outcome = history.Done
	}
	return op
}

func write(value string, call, end float64) history.Op {
	return at(history.Op{Kind: history.Write, Key: "x", Value: value, Node: "n1"}, call, end)
}

func staleRead(value string, call, end float64) history.Op {
	return at(history.Op{Kind: history.Read, Key: "x", Value: value, Node: "n2"}, call, end)
}

func read(value string, call, end float64) history.Op {
	return linearizable(staleRead(value, call, end))
}

func use(call, end float64) history.Op {
	return at(history.Op{Kind: history.Use, Key: "token", Limit: 2, Node: "n1"}, call, end)
}

func usePermission(node string, call, end float64) history.Op {
	return at(history.Op{Kind: history.UsePermission, Key: "permission", Node: node}, call, end)
}

func revoke(call, end float64) history.Op {
	return at(history.Op{Kind: history.Revoke, Key: "permission", Node: "n1"}, call, end)
}

func linearizable(op history.Op) history.Op {
	op.Linearizable = true
	return op
}

func unknown(op history.Op) history.Op {
	op.Outcome, op.Reason = history.Unknown, "OUTCOME_UNKNOWN"
	return op
}

func refused(op history.Op, reason string) history.Op {
	op.Outcome, op.Reason = history.Refused, reason
	return op
}

func usedUp(call, end float64) history.Op { return refused(use(call, end), history.UsedUp) }

// TestChecks runs each check on histories that are correct, and on histories with one violation.
func TestChecks(t *testing.T) {
	stale := func(ops []history.Op) []error { return history.CheckStaleness(ops, staleness) }
	permissions := func(ops []history.Op) []error { return history.CheckRevocations(ops, staleness) }
	for _, test := range []struct {
		name      string
		check     func([]history.Op) []error
		ops       []history.Op
		violation string // part of the first violation; "" if the history is correct
	}{
		{"each read returns the last write", history.CheckLinearizable, []history.Op{write("a", 0, 1), read("a", 2, 3), write("b", 4, 6), read("a", 5, 6), read("b", 6.5, 7)}, ""},
		{"a write is lost", history.CheckLinearizable, []history.Op{write("a", 0, 1), write("b", 2, 3), read("a", 4, 5)}, "not linearizable; the first that contradicts the earlier ones: read of x \"a\""},
		{"the first write is lost", history.CheckLinearizable, []history.Op{write("a", 0, 1), read("", 4, 5)}, "not linearizable"},
		{"a later read returns an older value", history.CheckLinearizable, []history.Op{write("a", 0, 1), write("b", 2, 9), read("b", 3, 4), read("a", 5, 6)}, "not linearizable"},
		{"a deleted register is empty", history.CheckLinearizable, []history.Op{write("a", 0, 1), write("", 2, 3), read("", 4, 5)}, ""},
		{"a deleted value comes back", history.CheckLinearizable, []history.Op{write("a", 0, 1), write("", 2, 3), read("", 4, 5), read("a", 6, 7)}, "not linearizable"},
		{"an unknown write takes effect later", history.CheckLinearizable, []history.Op{write("a", 0, 1), unknown(write("b", 2, 3)), read("a", 4, 5), read("b", 6, 7)}, ""},
		{"an unknown write never takes effect", history.CheckLinearizable, []history.Op{write("a", 0, 1), unknown(write("b", 2, 3)), read("a", 4, 5), read("a", 6, 7)}, ""},
		{"an unknown write takes effect and is undone", history.CheckLinearizable, []history.Op{write("a", 0, 1), unknown(write("b", 2, 3)), read("b", 4, 5), read("a", 6, 7)}, "not linearizable"},
		{"a refused write takes effect", history.CheckLinearizable, []history.Op{write("a", 0, 1), refused(write("b", 2, 3), "NO_LEADER"), read("b", 4, 5)}, "not linearizable"},
		{"a stale read need not be linearizable", history.CheckLinearizable, []history.Op{write("a", 0, 1), staleRead("", 4, 5)}, ""},

		{"a read is as stale as allowed", stale, []history.Op{write("a", 0, 1), write("b", 2, 3), staleRead("a", 7, 7.5)}, ""},
		{"a read is too stale", stale, []history.Op{write("a", 0, 1), write("b", 2, 3), staleRead("a", 8.5, 9)}, "did not have this value at any time since 3.5s"},
		{"a read misses the first write, within the bound", stale, []history.Op{write("a", 0, 1), staleRead("", 5, 6)}, ""},
		{"a read misses the first write, after the bound", stale, []history.Op{write("a", 0, 1), staleRead("", 7, 8)}, "did not have this value"},
		{"a linearizable read is stale", stale, []history.Op{write("a", 0, 1), write("b", 2, 3), read("a", 4, 5)}, "did not have this value"},
		{"a deleted value is read after the bound", stale, []history.Op{write("a", 0, 1), write("", 2, 3), staleRead("a", 9, 10)}, "did not have this value"},
		{"a value is read before its write", stale, []history.Op{staleRead("a", 1, 2), write("a", 3, 4)}, "did not have this value"},
		{"a value was never written", stale, []history.Op{write("a", 0, 1), staleRead("c", 2, 3)}, "did not have this value"},
		{"the value of a refused write is read", stale, []history.Op{refused(write("b", 0, 1), "NO_LEADER"), staleRead("b", 2, 3)}, "did not have this value"},
		{"an unknown write takes effect much later", stale, []history.Op{unknown(write("b", 0, 1)), write("c", 2, 3), staleRead("b", 20, 21)}, ""},

		{"all uses succeed, and no more", history.CheckUseLimits, []history.Op{use(0, 1), use(0, 1), usedUp(0, 2), usedUp(3, 4)}, ""},
		{"one use too many succeeds", history.CheckUseLimits, []history.Op{use(0, 1), use(0, 1), use(2, 3)}, "not linearizable"},
		{"a use is refused although one is left", history.CheckUseLimits, []history.Op{use(0, 1), usedUp(2, 3)}, "not linearizable"},
		{"an unknown use may count", history.CheckUseLimits, []history.Op{unknown(use(0, 1)), use(1, 2), usedUp(3, 4)}, ""},
		{"a use that was refused for another reason may count", history.CheckUseLimits, []history.Op{refused(use(0, 1), "STALE"), use(1, 2), usedUp(3, 4)}, ""},
		{"an unauthenticated use does not count", history.CheckUseLimits, []history.Op{use(0, 1), refused(use(0, 1), history.Unauthenticated), use(0, 1)}, ""},

		{"other nodes accept a revoked permission until the bound", permissions, []history.Op{usePermission("n1", 0, 1), revoke(2, 3), refused(usePermission("n1", 3.1, 3.2), "TOKEN_REVOKED"), usePermission("n2", 7.9, 8.1)}, ""},
		{"the revoking node accepts a revoked permission", permissions, []history.Op{revoke(2, 3), usePermission("n1", 3.1, 3.2)}, "succeeded after the revoke"},
		{"another node accepts it after the bound", permissions, []history.Op{revoke(2, 3), usePermission("n2", 8.1, 8.2)}, "succeeded after the revoke"},
		{"another node accepts it in a linearizable request", permissions, []history.Op{revoke(2, 3), linearizable(usePermission("n2", 3.1, 3.2))}, "succeeded after the revoke"},
		{"requests during the revocation may succeed", permissions, []history.Op{revoke(2, 3), usePermission("n1", 2.9, 3.2), linearizable(usePermission("n2", 2.5, 4))}, ""},
		{"an unknown revocation never takes effect", permissions, []history.Op{unknown(revoke(2, 3)), linearizable(usePermission("n2", 9, 10))}, ""},
		{"an unknown revocation takes effect and is undone", permissions, []history.Op{unknown(revoke(2, 3)), linearizable(refused(usePermission("n2", 4, 5), "TOKEN_REVOKED")), linearizable(usePermission("n2", 9, 10))}, "not linearizable"},
		{"a request is refused as revoked before the revocation", permissions, []history.Op{linearizable(refused(usePermission("n2", 0, 1), "TOKEN_REVOKED")), revoke(2, 3)}, "not linearizable"},
		{"a request is refused for another reason before the revocation", permissions, []history.Op{linearizable(refused(usePermission("n2", 0, 1), "CERTIFICATE_UNKNOWN")), linearizable(usePermission("n2", 1, 2)), revoke(2, 3)}, ""},
	} {
		t.Run(test.name, func(t *testing.T) { checkViolation(t, test.check(test.ops), test.violation) })
	}
}

// checkViolation fails the test unless the first violation contains the text, or there is none if the text is empty.
func checkViolation(t *testing.T, violations []error, want string) {
	t.Helper()
	switch {
	case want == "" && len(violations) > 0:
		t.Errorf("found %v; want no violation", violations)
	case want != "" && (len(violations) == 0 || !strings.Contains(violations[0].Error(), want)):
		t.Errorf("found %v; want %q", violations, want)
	}
}

func TestEachAnsweredRequestNeedsOneAuditRecord(t *testing.T) {
	answered := map[string][]string{"n1": {"a", "b"}, "n2": {"c"}, "removed": {"d"}}
	for name, test := range map[string]struct {
		recorded  map[string]map[string]int
		violation string
	}{
		"one record for each request":   {map[string]map[string]int{"n1": {"a": 1, "b": 1, "other": 3}, "n2": {"c": 1}}, ""},
		"no record":                     {map[string]map[string]int{"n1": {"a": 1}, "n2": {"c": 1}}, "request b was answered by node n1, but has 0 records"},
		"two records":                   {map[string]map[string]int{"n1": {"a": 1, "b": 2}, "n2": {"c": 1}}, "request b was answered by node n1, but has 2 records"},
		"another node has a record too": {map[string]map[string]int{"n1": {"a": 1, "b": 1}, "n2": {"c": 1, "a": 1}}, "is recorded by node n2"},
		"an empty log":                  {map[string]map[string]int{"n1": {}, "n2": {"c": 1}}, "request a"},
	} {
		t.Run(name, func(t *testing.T) {
			checkViolation(t, history.CheckAuditCoverage(answered, test.recorded), test.violation)
		})
	}
}

func TestWriteFileWritesOneJSONObjectPerLine(t *testing.T) {
	log := history.NewLog()
	log.Add(write("a", 0, 1))
	path := filepath.Join(t.TempDir(), "history")
	if err := history.WriteFile(path, log.Ops()); err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(path)
	if want := `{"kind":"write","key":"x","node":"n1","value":"a","call":0,"return":1000000000,"outcome":"done"}` + "\n"; err != nil || string(text) != want {
		t.Errorf("%s %v; want %s", text, err, want)
	}
}
