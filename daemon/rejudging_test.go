package daemon_test

import (
	"context"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/daemon"
	"warder/daemon/core/custody/backup"
	"warder/daemon/core/custody/inventory"
	"warder/daemon/core/feature"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/rpc"
	"warder/internal/testkit/testnode"
	"warder/keystore/kv"
)

// secondThoughts is a feature that makes every judge object when it is asked again, after the request was granted.
type secondThoughts struct {
	db         *kv.DB
	rows       map[string]*access.Operation
	isOn       atomic.Bool
	objections atomic.Int64
	// judgedAt is the store's version when the last request was first judged. Background jobs may have written before.
	judgedAt atomic.Uint64
}

func (s *secondThoughts) feature() daemon.Feature {
	return daemon.Feature{
		Name: "second-thoughts", Keys: inventory.None, Restore: []backup.RevocationFinder{feature.NothingToList},
		New: func(n *feature.Node) feature.Parts {
			s.db = n.DB
			return feature.Parts{Status: func(ctx context.Context, _ *warderv1.GetStatusResponse) { s.rows = rpc.RowsOf(ctx) }}
		},
	}
}

func (s *secondThoughts) judge(ctx context.Context, _ *kv.Tx, _ *access.Change) error {
	if !s.isOn.Load() {
		return nil
	}
	if !rpc.IsGranted(ctx) {
		version, err := s.db.Version()
		s.judgedAt.Store(version)
		return err
	}
	s.objections.Add(1)
	return kv.ErrConflict
}

// TestEveryWriteIsJudgedAgain calls each RPC that has a Judge, while all judges object to a second look. The store must then stay as it
// is. So the test fails for a handler that writes around the check, for example with a context of its own.
//
//suite:slow
func TestEveryWriteIsJudgedAgain(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n, judges := testnode.New(t, "one"), &secondThoughts{}
		n.Features = append(n.Features, judges.feature())
		n.StartCluster(t)
		n.CallJSON(t, "SystemService/GetStatus", `{}`)
		for _, row := range judges.rows {
			if row.Judge != nil && !row.Open { // the steps of a plan have their own rows
				row.Judge = access.Both(row.Judge, judges.judge)
			}
		}
		version := func() uint64 {
			synctest.Wait()
			version, err := judges.db.Version()
			testnode.FailOn(t, err)
			return version
		}
		var stopped []string
		wantNoWrite := func(name string, request func()) {
			time.Sleep(time.Microsecond) // so that no timer of an earlier request fires at the same instant as this one
			objections := judges.objections.Load()
			judges.judgedAt.Store(version())
			judges.isOn.Store(true)
			request()
			if version() != judges.judgedAt.Load() {
				t.Errorf("%s has written, although its judge objects", name)
			}
			judges.isOn.Store(false)
			if judges.objections.Load() > objections {
				stopped = append(stopped, name)
			}
		}
		for _, step := range []*warderv1.PlanStep{
			{Request: &warderv1.PlanStep_PutPolicy{PutPolicy: &warderv1.PutPolicyRequest{
				Namespace: "default", Name: "planned", Text: `permit (principal is Operator, action, resource);`,
			}}},
			{Request: &warderv1.PlanStep_CreateIdentity{CreateIdentity: &warderv1.CreateIdentityRequest{
				Principal: &warderv1.Principal{Kind: warderv1.PrincipalKind_PRINCIPAL_KIND_WORKLOAD, Namespace: "default", Name: "planned"},
			}}},
		} {
			wantNoWrite("a plan", func() { applyStep(t, n, step) })
		}

		bodies := testnode.SampleRequests(t, "default")
		procedures := testnode.Procedures(t, bodies)
		slices.SortStableFunc(procedures, func(a, b string) int { return stageOf(a) - stageOf(b) })
		for _, procedure := range procedures {
			_, method, _ := strings.Cut(procedure, "/")
			if judges.rows["/warder.v1."+procedure].Judge == nil || method == "Seal" || method == "StepDown" { // these two store nothing
				continue
			}
			if strings.HasPrefix(procedure, "ConsumerService/") { // any look at consumers makes the node store its own pending reads
				n.Post(t, n.Operator, "/warder.v1.ConsumerService/ListConsumers", bodies["ConsumerService/ListConsumers"])
			}
			request := func() { n.Post(t, n.Operator, "/warder.v1."+procedure, bodies[procedure]) }
			wantNoWrite(procedure, request)
			if stageOf(procedure) == 0 { // so that later requests find something to change
				request()
			}
		}
		if len(stopped) < 50 || !slices.Equal(stopped[:2], []string{"a plan", "a plan"}) {
			t.Errorf("only these %d requests have tried to write: %v", len(stopped), stopped)
		}
	})
}

func TestAKeyThatIsStoredMeanwhileDoesNotStopClose(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n, judges := testnode.New(t, "one"), &secondThoughts{}
		n.Features = append(n.Features, judges.feature())
		n.StartCluster(t)
		n.CallJSON(t, "SystemService/GetStatus", `{}`)
		testnode.PutBinanceKey(t, n.Client, "trading", "early", "earlyKey")
		putLate := sync.OnceFunc(func() { testnode.PutBinanceKey(t, n.Client, "trading", "late", "lateKey") })
		row := judges.rows[warderv1connect.CloseServiceClosePositionsProcedure]
		row.Judge = access.Both(row.Judge, func(context.Context, *kv.Tx, *access.Change) error { putLate(); return nil })

		reply, err := client.Service(n.Client, warderv1connect.NewCloseServiceClient).ClosePositions(t.Context(),
			&warderv1.ClosePositionsRequest{Scope: &warderv1.HaltScope{Namespace: "trading"}, Reason: "test"})
		if err != nil || reply.GetHalt() == nil || len(reply.GetResults()) != 2 {
			t.Errorf("got %v, %v; want a halt, and a result for each key", reply, err)
		}
	})
}

// stageOf is 0 for the RPCs that create something, and else 1.
func stageOf(procedure string) int {
	for _, verb := range []string{"/Put", "/Add", "/Create", "/Import", "/Halt", "/SetLimit"} {
		if strings.Contains(procedure, verb) && !strings.Contains(procedure, "Backup") {
			return 0
		}
	}
	return 1
}

// applyStep applies a plan with one step, which must fail.
func applyStep(t *testing.T, n *testnode.Node, step *warderv1.PlanStep) {
	plans := client.Service(n.Client, warderv1connect.NewPlanServiceClient)
	stream, err := plans.ApplyPlan(t.Context(), &warderv1.ApplyPlanRequest{Steps: []*warderv1.PlanStep{step}})
	if err == nil {
		defer stream.Close()
		_, err = stream.Receive()
	}
	if client.Reason(err) != warderv1.Reason_REASON_CONFLICT {
		t.Errorf("the plan with %v: %v; want a conflict", step, err)
	}
}
