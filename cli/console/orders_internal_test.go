package console

import (
	"context"
	"fmt"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"warder/api/verify"
	warderv1 "warder/api/warder/v1"
)

// fakeLog answers searches in pages of 100 records.
type fakeLog struct {
	origin  string
	entries []*warderv1.TailAuditResponse
}

func (l *fakeLog) add(count int, minute int64, decision warderv1.Decision) {
	for range count {
		l.entries = append(l.entries, &warderv1.TailAuditResponse{Record: &warderv1.AuditRecord{
			Time: timestamppb.New(time.Unix(minute*60, int64(len(l.entries)))), Decision: decision, Authentication: "lease", TokenId: fmt.Sprint(len(l.entries)),
			Principal: &warderv1.Principal{Kind: warderv1.PrincipalKind_PRINCIPAL_KIND_WORKLOAD, Namespace: "a", Name: "bot"},
			Resource:  &warderv1.Resource{Namespace: "a", Name: "key"},
		}})
	}
}

func (l *fakeLog) search(_ context.Context, r *warderv1.SearchAuditRequest) (*warderv1.SearchAuditResponse, error) {
	size := uint64(len(l.entries))
	from, next := min(r.GetFromIndex(), size), min(r.GetFromIndex()+100, size)
	return &warderv1.SearchAuditResponse{Origin: l.origin, Entries: l.entries[from:next], NextIndex: next, More: next < size}, nil
}

func TestOrdersAreCountedOnce(t *testing.T) {
	log, node := &fakeLog{origin: "first"}, &nodeOrders{}
	expect := func(firstMinute int64, want minuteCount, orders, leases int) {
		t.Helper()
		for behind := true; behind; behind = node.isBehind {
			if err := node.catchUp(t.Context(), log.search, firstMinute); err != nil {
				t.Fatal(err)
			}
		}
		report := summarize([]*nodeOrders{node}, botKey{"workload:a/bot", "a/key"}, firstMinute)
		if len(report.Bots) != 1 || report.Bots[0].minuteCount != want || len(report.Orders) != orders || len(report.Leases) != leases {
			t.Fatalf("got %+v with %d orders and %d leases, want %+v, %d, %d", report.Bots, len(report.Orders), len(report.Leases), want, orders, leases)
		}
	}
	log.add(250, 1000, warderv1.Decision_DECISION_ALLOW)
	expect(1000, minuteCount{Allowed: 250, Refused: 0}, maxOrders, maxLeases)
	log.add(3, 1001, warderv1.Decision_DECISION_DENY)
	expect(1000, minuteCount{Allowed: 250, Refused: 3}, maxOrders, maxLeases)
	expect(1001, minuteCount{Allowed: 0, Refused: 3}, 3, 3)

	*log = fakeLog{origin: "after a restore"}
	log.add(300, 1002, warderv1.Decision_DECISION_ALLOW)
	expect(1001, minuteCount{Allowed: 300, Refused: 0}, maxOrders, maxLeases)
}

func TestOrdersThatTheExchangeHasNotAcceptedAreCounted(t *testing.T) {
	log, node := &fakeLog{}, &nodeOrders{}
	text := func(name, value string) *warderv1.ContextAttribute {
		return &warderv1.ContextAttribute{Name: name, Value: &warderv1.ContextAttribute_StringValue{StringValue: value}}
	}
	answered, ok := text("outcome", "answered"), text("status", "200")
	outcomes := map[string][]*warderv1.ContextAttribute{
		"accepted":        {answered, ok, text("order_id", "7")},
		"answered":        {answered, ok},
		"rejected":        {answered, text("status", "401")},
		"partly-rejected": {answered, ok, text("order_id", "7"), text(verify.NoteResult, "partly-rejected")},
		"unsent":          {text("outcome", "unsent"), text("status", "503")},
		"unclear":         {text("outcome", "unknown"), text("status", "504")},
		"refused":         {text("outcome", "refused"), text("status", "400")},
	}
	for result, facts := range outcomes {
		log.add(2, 1000, warderv1.Decision_DECISION_ALLOW)
		decision, outcome := log.entries[len(log.entries)-2].GetRecord(), log.entries[len(log.entries)-1].GetRecord()
		decision.RequestId, outcome.RequestId, outcome.Method, outcome.Context = result, result, "gateway/rest/outcome", facts
	}
	if err := node.catchUp(t.Context(), log.search, 1000); err != nil {
		t.Fatal(err)
	}
	report := summarize([]*nodeOrders{node}, botKey{"workload:a/bot", "a/key"}, 1000)
	if want := (minuteCount{Allowed: 6, Refused: 1, Failed: 3, Unknown: 1}); report.Bots[0].minuteCount != want || report.Minutes[0] != want {
		t.Errorf("got %+v, want %+v", report.Bots, want)
	}
	for _, o := range report.Orders {
		if o.Result != o.Request {
			t.Errorf("got the result %q, want %q", o.Result, o.Request)
		}
	}
}
