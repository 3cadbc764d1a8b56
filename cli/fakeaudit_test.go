package cli_test

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"fmt"
	"sync"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"warder/api/reason"
	"warder/api/verify"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
)

// fakeAudit is a fake audit log with six entries, a signed checkpoint and an anchor.
type fakeAudit struct {
	warderv1connect.UnimplementedAuditServiceHandler
	public ed25519.PublicKey
	node   string
	phase  int // the records of SearchAudit have the Unix times phase, phase+2, phase+4 …

	mu         sync.Mutex // guards the fields below
	leaves     [][]byte
	checkpoint verify.Checkpoint
	anchor     verify.Checkpoint
	former     *warderv1.AuditAnchor // anchor of an earlier log that is lost; nil if there is none

	acknowledged []*warderv1.AuditAcknowledgement
}

func newFakeAudit(t testing.TB, node string, phase int) *fakeAudit {
	t.Helper()
	public, private, err := ed25519.GenerateKey(rand.Reader)
	must(t, err)
	a := &fakeAudit{public: public, node: node, phase: phase}
	origin := verify.Origin{Node: "n1", Log: [8]byte{1}}
	var tree verify.Tree
	for i := range 6 {
		leaf := auditLeaf(t, i)
		a.leaves = append(a.leaves, leaf)
		tree.Append(verify.LeafHash(leaf), nil)
		c := verify.Checkpoint{Origin: origin, Size: tree.Size(), Root: tree.Root(), Time: time.Unix(1000, 0)}
		must(t, verify.SignCheckpoint(&c, private))
		switch i {
		case 2:
			a.anchor = c
		case 4:
			a.checkpoint = c
		}
	}
	return a
}

func auditLeaf(t testing.TB, i int) []byte {
	t.Helper()
	r := verify.Record{
		Time: time.Unix(int64(1000+i), 0).UTC(), RequestID: fmt.Sprintf("r-%d", i), Node: "n1", Method: "warder.v1.X/Y", Decision: verify.Allow,
	}
	leaf, err := r.MarshalBinary()
	must(t, err)
	return leaf
}

// tamper changes an entry that an anchor covers.
func (a *fakeAudit) tamper(t testing.TB) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.leaves[1] = auditLeaf(t, 99)
}

// forget makes the log look as if it was started again: the cluster has an anchor of an earlier log.
func (a *fakeAudit) forget() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.former = &warderv1.AuditAnchor{
		NodeId: "n1", Size: 120, RootHash: make([]byte, 32), AnchoredAt: timestamppb.New(time.Unix(500, 0)), Origin: "warder/audit/n1/00000000000000ff",
	}
}

// AcknowledgeAuditLoss accepts only the lost log with its exact number of entries.
func (a *fakeAudit) AcknowledgeAuditLoss(_ context.Context, r *warderv1.AcknowledgeAuditLossRequest) (*warderv1.AcknowledgeAuditLossResponse, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.former.GetOrigin() != r.GetOrigin() || a.former.GetSize() != r.GetEntries() {
		return nil, reason.New(warderv1.Reason_REASON_ILLEGAL_STATE, "cannot acknowledge the loss of this audit log")
	}
	one := &warderv1.AuditAcknowledgement{
		NodeId: "n1", Origin: r.GetOrigin(), Entries: r.GetEntries(), Reason: r.GetReason(), AcknowledgedAt: timestamppb.New(time.Unix(600, 0)),
		AcknowledgedBy: &warderv1.Principal{Kind: warderv1.PrincipalKind_PRINCIPAL_KIND_OPERATOR, Namespace: "system", Name: "admin"},
	}
	a.acknowledged = append(a.acknowledged, one)
	return &warderv1.AcknowledgeAuditLossResponse{Acknowledgement: one}, nil
}

func (a *fakeAudit) GetAuditCheckpoint(context.Context, *warderv1.GetAuditCheckpointRequest) (*warderv1.GetAuditCheckpointResponse, error) {
	return &warderv1.GetAuditCheckpointResponse{NodeId: "n1", Checkpoint: a.checkpoint.Note, PublicKey: a.public}, nil
}

func (a *fakeAudit) ListAuditAnchors(context.Context, *warderv1.ListAuditAnchorsRequest) (*warderv1.ListAuditAnchorsResponse, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	anchors := []*warderv1.AuditAnchor{{
		NodeId: "n1", Size: a.anchor.Size, RootHash: a.anchor.Root[:], AnchoredAt: timestamppb.New(a.anchor.Time),
		Checkpoint: a.anchor.Note, Origin: a.anchor.Origin.String(),
	}}
	if a.former != nil {
		anchors = append(anchors, a.former)
	}
	return &warderv1.ListAuditAnchorsResponse{Anchors: anchors, Acknowledgements: a.acknowledged}, nil
}

// ListAuditEntries returns at most two entries per page. As on a real node, each request adds an entry to the log first.
func (a *fakeAudit) ListAuditEntries(_ context.Context, r *warderv1.ListAuditEntriesRequest) (*warderv1.ListAuditEntriesResponse, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.leaves = append(a.leaves, a.leaves[len(a.leaves)-1])
	size := uint64(len(a.leaves))
	from := min(r.GetStart(), size)
	return &warderv1.ListAuditEntriesResponse{Start: from, Leaves: a.leaves[from:min(from+2, size)], Size: size}, nil
}

// SearchAudit returns pages with two records, and an empty page between every two of them. It filters by time and by request
// ID only.
func (a *fakeAudit) SearchAudit(_ context.Context, r *warderv1.SearchAuditRequest) (*warderv1.SearchAuditResponse, error) {
	if r.GetAction() == "credential.use" {
		return a.orders(), nil
	}
	answer := &warderv1.SearchAuditResponse{NodeId: a.node, NextIndex: r.GetFromIndex() + 1, More: r.GetFromIndex() < 4}
	if r.GetFromIndex()%2 == 1 {
		return answer, nil
	}
	for i := range uint64(2) {
		index := r.GetFromIndex() + i
		at, id := time.Unix(int64(2*index)+int64(a.phase), 0), fmt.Sprintf("%s-%d", a.node, index)
		early, late := r.GetSince() != nil && at.Before(r.GetSince().AsTime()), r.GetUntil() != nil && !at.Before(r.GetUntil().AsTime())
		if early || late || r.GetRequestId() != "" && r.GetRequestId() != id {
			continue
		}
		answer.Entries = append(answer.Entries, &warderv1.TailAuditResponse{Index: index, Record: &warderv1.AuditRecord{
			Time: timestamppb.New(at), NodeId: a.node, RequestId: id, Action: r.GetAction(), Decision: r.GetDecision(), Principal: r.GetPrincipal(), Resource: r.GetResource(),
		}})
		if last := answer.GetEntries()[len(answer.GetEntries())-1].GetRecord(); r.GetRequestId() == "n2-5" { // policy explain needs a complete record
			last.Action, last.Decision, last.Reason = "credential.sign", warderv1.Decision_DECISION_DENY, warderv1.Reason_REASON_PERMISSION_DENIED
			last.Principal = &warderv1.Principal{Kind: warderv1.PrincipalKind_PRINCIPAL_KIND_WORKLOAD, Namespace: "trading", Name: "bot"}
			last.Resource = &warderv1.Resource{Type: "credential", Namespace: "trading", Name: "binance"}
			last.Context = []*warderv1.ContextAttribute{{Name: "qty", Value: &warderv1.ContextAttribute_IntValue{IntValue: 6}}}
		}
	}
	return answer, nil
}

// orders returns the records of a read, of an order that the broker has filled, and of one that was refused. Only the node n1 has them.
func (a *fakeAudit) orders() *warderv1.SearchAuditResponse {
	answer := &warderv1.SearchAuditResponse{NodeId: a.node}
	if a.node != "n1" {
		return answer
	}
	number := func(name string, n int64) *warderv1.ContextAttribute {
		return &warderv1.ContextAttribute{Name: name, Value: &warderv1.ContextAttribute_IntValue{IntValue: n}}
	}
	text := func(name, s string) *warderv1.ContextAttribute {
		return &warderv1.ContextAttribute{Name: name, Value: &warderv1.ContextAttribute_StringValue{StringValue: s}}
	}
	order := []*warderv1.ContextAttribute{text("class", "trade"), text("side", "buy"), text("symbol", "BTCUSDT"), number("qty", 150_000), number("price", 50_000*1e8)}
	for i, r := range []*warderv1.AuditRecord{
		{RequestId: "r-1", Method: "gateway/rest", Decision: warderv1.Decision_DECISION_ALLOW, Context: []*warderv1.ContextAttribute{text("class", "read")}, BrokerMethod: "GET", BrokerPath: "/api/v3/account"},
		{RequestId: "r-2", Method: "gateway/rest", Decision: warderv1.Decision_DECISION_ALLOW, Context: order, BrokerMethod: "POST", BrokerPath: "/api/v3/order", Policies: []string{"trading/bots"}},
		{RequestId: "r-3", Method: "gateway/rest", Decision: warderv1.Decision_DECISION_DENY, Reason: warderv1.Reason_REASON_PERMISSION_DENIED, Context: order},
		{RequestId: "r-2", Method: "gateway/rest/outcome", Decision: warderv1.Decision_DECISION_ALLOW, Context: []*warderv1.ContextAttribute{
			text("outcome", "answered"), number("status", 200), text("order_id", "17"), number("node_us", 400), number("broker_us", 35_000),
		}},
	} {
		r.Time, r.NodeId = timestamppb.New(time.Unix(int64(i), 0)), a.node
		r.Principal = &warderv1.Principal{Kind: warderv1.PrincipalKind_PRINCIPAL_KIND_WORKLOAD, Namespace: "trading", Name: "bot"}
		r.Resource = &warderv1.Resource{Type: "credential", Namespace: "trading", Name: "binance"}
		answer.Entries = append(answer.Entries, &warderv1.TailAuditResponse{Index: uint64(i), Record: r})
	}
	return answer
}

func (a *fakeAudit) TailAudit(
	_ context.Context, r *warderv1.TailAuditRequest, stream warderv1connect.AuditServiceTailAuditServerStream,
) error {
	record := &warderv1.AuditRecord{
		Time: timestamppb.New(time.Unix(0, 0)), NodeId: "n1", RequestId: "r-1", Action: "credential.sign", Decision: warderv1.Decision_DECISION_DENY,
		Reason:    warderv1.Reason_REASON_PERMISSION_DENIED,
		Principal: &warderv1.Principal{Kind: warderv1.PrincipalKind_PRINCIPAL_KIND_WORKLOAD, Namespace: "trading", Name: "bot"},
		Resource:  &warderv1.Resource{Type: "credential", Namespace: "trading", Name: "main"}, BrokerMethod: "POST", BrokerPath: "/api/v1/orders",
	}
	if err := stream.Send(&warderv1.TailAuditResponse{Index: r.GetFromIndex(), Record: record}); err != nil {
		return err
	}
	return stream.Send(&warderv1.TailAuditResponse{Index: r.GetFromIndex() + 1, Record: &warderv1.AuditRecord{
		Time: timestamppb.New(time.Unix(60, 0)), FirstTime: timestamppb.New(time.Unix(0, 0)), Count: 1000, NodeId: "n1", RequestId: "r-2", Method: "several",
		Decision: warderv1.Decision_DECISION_DENY, Reason: warderv1.Reason_REASON_UNAUTHENTICATED, RemoteAddress: "10.0.0.7",
	}})
}
