package requests

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"
	"time"

	"warder/api/verify"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/daemon/core/audit"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/effect"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/custody/seal"
	"warder/daemon/core/custody/witness"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/core/storage/kvread"
)

// defaultEntries is the number of entries in a response if the request does not set it.
const defaultEntries = 1000

var decisions = rpc.Enum[warderv1.Decision, verify.Decision]{warderv1.Decision_DECISION_ALLOW: verify.Allow, warderv1.Decision_DECISION_DENY: verify.Deny}

type auditService struct {
	log       *audit.Log
	anchors   *audit.AnchorStore
	witnesses auditWitnesses
	self      seal.NodeIdentity
	clock     func() time.Time
}

// NewAuditService returns warder.v1.AuditService.
func NewAuditService(log *audit.Log, anchors *audit.AnchorStore, witnesses witness.Set, self seal.NodeIdentity, clock func() time.Time) *rpc.Service {
	s := auditService{log, anchors, auditWitnesses{witnesses}, self, clock}
	return rpc.NewService[warderv1connect.AuditServiceHandler](warderv1connect.RegisterAuditServiceHandler, s, rpc.Rows{
		"TailAudit":          {Action: policy.AuditRead, Callers: access.Registered, Limit: ratelimit.Read, Resolve: AuditLogTarget},
		"SearchAudit":        {Action: policy.AuditRead, Callers: access.Registered, Limit: ratelimit.Read, Resolve: AuditLogTarget},
		"GetAuditCheckpoint": {Action: policy.AuditRead, Callers: access.Registered, Limit: ratelimit.Read, Resolve: AuditLogTarget},
		"ListAuditEntries":   {Action: policy.AuditRead, Callers: access.Registered, Limit: ratelimit.Read, Resolve: AuditLogTarget},
		"ListAuditAnchors":   {Action: policy.AuditRead, Callers: access.Registered, Limit: ratelimit.Read, Resolve: AuditLogTarget},
		"AcknowledgeAuditLoss": {
			Action: policy.AuditAcknowledge, Callers: access.Registered, Limit: ratelimit.Admin, Resolve: AuditLogTarget,
			Judge: acceptsAuditLoss, JudgedFields: 4,
		},
	})
}

func (s auditService) TailAudit(
	ctx context.Context, request *warderv1.TailAuditRequest, stream warderv1connect.AuditServiceTailAuditServerStream,
) error {
	sent, send := uint64(0), VisitAsMessages(stream.Send)
	from := cmp.Or(request.GetFromIndex(), s.log.Start().Index)
	entries := s.log.Range(from, s.log.Size())
	if request.GetFollow() {
		entries = s.tailWhilePermitted(ctx, from)
	}
	for entry, err := range entries {
		if err != nil {
			return err
		}
		if err := send(entry); err != nil {
			return err
		}
		if sent++; sent == request.GetLimit() { // a limit of 0 is never reached
			return nil
		}
	}
	return nil
}

// reauthorizeInterval is how often a node checks the caller of a stream that has nothing to send.
const reauthorizeInterval = time.Second

// tailWhilePermitted is like [audit.Log.Tail], but also ends if the caller loses its permission while the log does not grow.
func (s auditService) tailWhilePermitted(ctx context.Context, from uint64) iter.Seq2[verify.Entry, error] {
	return func(yield func(verify.Entry, error) bool) {
		for {
			waiting, cancel := context.WithTimeout(ctx, reauthorizeInterval)
			for entry, err := range s.log.Tail(waiting, from) {
				if errors.Is(err, context.DeadlineExceeded) && ctx.Err() == nil {
					break
				}
				if !yield(entry, err) || err != nil {
					cancel()
					return
				}
				from = entry.Index + 1
			}
			cancel()
			if err := rpc.GrantOf(ctx).Reauthorize(ctx); err != nil {
				yield(verify.Entry{}, err)
				return
			}
		}
	}
}

func (s auditService) SearchAudit(ctx context.Context, request *warderv1.SearchAuditRequest) (*warderv1.SearchAuditResponse, error) {
	query, err := ToAuditQuery(request)
	if err != nil {
		return nil, err
	}
	start := s.log.Start()
	found, err := s.log.Search(ctx, query, cmp.Or(request.GetFromIndex(), start.Index), int(request.GetLimit()))
	if err != nil {
		return nil, err
	}
	answer := &warderv1.SearchAuditResponse{NodeId: s.self.Node, NextIndex: found.Next, More: found.More, Origin: s.log.Origin().String(), FirstIndex: start.Index, DeletedUntil: rpc.Timestamp(start.Until)}
	answer.EndIndex = s.log.Size()
	if request.GetFromIndex() == 0 {
		logs, err := s.anchors.Latest(ctx)
		if err != nil {
			return nil, err
		}
		answer.Logs = rpc.ConvertAll(logs, fromAnchor)
	}
	for _, entry := range found.Entries {
		message, err := fromEntry(entry)
		if err != nil {
			return nil, err
		}
		answer.Entries = append(answer.Entries, message)
	}
	return answer, nil
}

// ToAuditQuery parses a request to search the audit log.
func ToAuditQuery(request *warderv1.SearchAuditRequest) (audit.Query, error) {
	if action := request.GetAction(); action != "" && action != audit.DeleteAction && !policy.Action(action).Exists() {
		return audit.Query{}, fmt.Errorf("%w: unknown action %q", rpc.ErrField, action)
	}
	wanted := request.GetResource()
	query := audit.Query{
		Action: request.GetAction(), RequestID: request.GetRequestId(),
		Resource: verify.Resource{Type: wanted.GetType(), Namespace: wanted.GetNamespace(), Name: wanted.GetName()},
	}
	if since := request.GetSince(); since != nil {
		query.Since = since.AsTime()
	}
	if until := request.GetUntil(); until != nil {
		query.Until = until.AsTime()
	}
	query.Decision = decisions[request.GetDecision()]
	if request.GetPrincipal() != nil {
		principal, err := rpc.ToPrincipal(request.GetPrincipal())
		if err != nil {
			return audit.Query{}, err
		}
		query.Principal = principal.String()
	}
	return query, nil
}

func (s auditService) GetAuditCheckpoint(ctx context.Context, request *warderv1.GetAuditCheckpointRequest) (*warderv1.GetAuditCheckpointResponse, error) {
	s.anchors.AwaitFirstAnchor(ctx) // if the checkpoint reveals a lost log, the caller must be able to acknowledge the loss
	start := s.log.Start()
	checkpoint, err := s.log.SignNow()
	if err != nil {
		return nil, err
	}
	anchors, err := s.anchors.List(ctx, s.self.Node)
	if err != nil {
		return nil, err
	}
	if request.GetCosign() {
		rpc.Release(ctx)
		s.witnesses.submit(ctx)
	}
	return &warderv1.GetAuditCheckpointResponse{
		Witnesses: s.witnesses.messages(),
		NodeId:    s.self.Node, Checkpoint: checkpoint.Note, PublicKey: s.self.AuditPublicKey(), Anchors: rpc.ConvertAll(anchors, fromAnchor),
		FirstIndex: start.Index, StartHashes: rpc.ConvertAll(start.Hashes, func(hash verify.Hash) []byte { return hash[:] }),
	}, nil
}

func (s auditService) ListAuditEntries(_ context.Context, request *warderv1.ListAuditEntriesRequest) (*warderv1.ListAuditEntriesResponse, error) {
	answer := &warderv1.ListAuditEntriesResponse{Start: request.GetStart(), Size: s.log.Size()}
	if request.GetStart() >= answer.GetSize() {
		return answer, nil
	}
	entries, err := s.log.Entries(request.GetStart(), cmp.Or(int(request.GetCount()), defaultEntries))
	if err != nil && !errors.Is(err, audit.ErrRange) {
		return nil, err
	}
	answer.Leaves = rpc.ConvertAll(entries, func(entry verify.Entry) []byte { return entry.Leaf })
	return answer, nil
}

func (s auditService) ListAuditAnchors(ctx context.Context, request *warderv1.ListAuditAnchorsRequest) (*warderv1.ListAuditAnchorsResponse, error) {
	anchors, err := s.anchors.List(ctx, request.GetNodeId())
	if err != nil {
		return nil, err
	}
	acknowledged, err := s.anchors.AcknowledgedLosses(ctx, request.GetNodeId())
	if err != nil {
		return nil, err
	}
	deletions, err := s.anchors.Deletions(ctx, request.GetNodeId())
	return &warderv1.ListAuditAnchorsResponse{
		Anchors: rpc.ConvertAll(anchors, fromAnchor), Acknowledgements: rpc.ConvertAll(acknowledged, fromAcknowledgement), Deletions: rpc.ConvertAll(deletions, fromDeletion),
	}, err
}

func fromDeletion(d audit.Deletion) *warderv1.AuditDeletion {
	return &warderv1.AuditDeletion{Origin: d.Origin, Entries: d.Entries, Until: rpc.Timestamp(d.Until), DeletedAt: rpc.Timestamp(d.Time), Retention: d.Retention, Archived: d.Archived}
}

func (s auditService) AcknowledgeAuditLoss(ctx context.Context, request *warderv1.AcknowledgeAuditLossRequest) (*warderv1.AcknowledgeAuditLossResponse, error) {
	origin, err := verify.ParseOrigin(request.GetOrigin())
	if err != nil {
		return nil, fmt.Errorf("%w: origin: %w", rpc.ErrField, err)
	}
	acknowledged := verify.Acknowledgement{
		Origin: origin, Entries: request.GetEntries(), Time: s.clock(), By: rpc.CallerOf(ctx).Principal.String(), Reason: request.GetReason(),
	}
	members, err := kvread.View(ctx, rpc.PipelineOf(ctx).DB, seal.Members)
	if err != nil {
		return nil, err
	}
	isMember := slices.ContainsFunc(members, func(m seal.Member) bool { return m.Node == origin.Node })
	if err := s.anchors.AcknowledgeLoss(ctx, acknowledged, audit.Circumstances{IsUnanchored: request.GetUnanchored(), IsNodeGone: !isMember}); err != nil {
		return nil, err
	}
	return &warderv1.AcknowledgeAuditLossResponse{Acknowledgement: fromAcknowledgement(acknowledged)}, nil
}

func fromAcknowledgement(a verify.Acknowledgement) *warderv1.AuditAcknowledgement {
	message := &warderv1.AuditAcknowledgement{
		NodeId: a.Origin.Node, Origin: a.Origin.String(), Entries: a.Entries, AcknowledgedAt: rpc.Timestamp(a.Time), Reason: a.Reason,
	}
	if by, err := identity.ParsePrincipal(a.By); err == nil {
		message.AcknowledgedBy = rpc.FromPrincipal(by)
	}
	return message
}

func fromAnchor(a verify.Anchor) *warderv1.AuditAnchor {
	return &warderv1.AuditAnchor{NodeId: a.Origin.Node, Origin: a.Origin.String(), Size: a.Size, RootHash: a.Root[:], AnchoredAt: rpc.Timestamp(a.Time), Checkpoint: a.Note}
}

func fromEntry(entry verify.Entry) (*warderv1.TailAuditResponse, error) {
	var record audit.Record
	if err := record.UnmarshalBinary(entry.Leaf); err != nil {
		return nil, err
	}
	message := &warderv1.AuditRecord{
		Time: rpc.Timestamp(record.Time), NodeId: record.Node, RequestId: record.RequestID, Authentication: record.Authn,
		Method: record.Method, Action: record.Action, Policies: record.Policies, TokenId: record.TokenID,
		Decision: warderv1.Decision_DECISION_DENY, Reason: parseReason(record.Reason),
		BrokerMethod: record.BrokerMethod, BrokerPath: record.BrokerPath,
	}
	if record.Remote.IsValid() {
		message.RemoteAddress = record.Remote.String()
	}
	if record.Count > 0 {
		message.Count, message.FirstTime = record.Count, rpc.Timestamp(record.First)
		message.RemoteAddress = audit.FormatCallerNetwork(record.Remote.Addr())
	}
	if record.Decision == verify.Allow {
		message.Decision = warderv1.Decision_DECISION_ALLOW
	}
	if record.Certificate != (verify.CertificateHash{}) {
		message.CertificateSha256 = record.Certificate[:]
	}
	if principal, err := identity.ParsePrincipal(record.Principal); err == nil {
		message.Principal = rpc.FromPrincipal(principal)
	}
	if record.Resource != (verify.Resource{}) {
		message.Resource = &warderv1.Resource{Type: record.Resource.Type, Namespace: record.Resource.Namespace, Name: record.Resource.Name}
	}
	message.Context = rpc.ConvertAll(record.Inputs, toAttribute)
	return &warderv1.TailAuditResponse{Index: entry.Index, Record: message}, nil
}

func toAttribute(input verify.Input) *warderv1.ContextAttribute {
	attribute := &warderv1.ContextAttribute{Name: input.Name}
	switch input.Kind {
	case verify.Text:
		attribute.Value = &warderv1.ContextAttribute_StringValue{StringValue: input.Text}
	case verify.Number:
		attribute.Value = &warderv1.ContextAttribute_IntValue{IntValue: input.Number}
	case verify.Flag:
		attribute.Value = &warderv1.ContextAttribute_BoolValue{BoolValue: input.Flag}
	}
	return attribute
}

// parseReason is the inverse of [rpc.ReasonText].
func parseReason(text string) warderv1.Reason {
	return warderv1.Reason(warderv1.Reason_value["REASON_"+strings.ToUpper(text)])
}

var acceptsAuditLoss = access.Always(effect.Loosens("ends the warning that a part of an audit log is lost").Announce())

// AuditLogResource is the audit log, as policies name it.
var AuditLogResource = policy.Resource{Type: policy.Audit, Namespace: policy.SystemNamespace()}

// AuditLogTarget resolves the target of a request about the audit log.
func AuditLogTarget(context.Context, access.Caller, any) (access.Target, error) {
	return access.Target{Resource: AuditLogResource}, nil
}

// VisitAsMessages returns a function that converts an audit entry to its API message, and passes the message to visit.
func VisitAsMessages(visit func(*warderv1.TailAuditResponse) error) func(verify.Entry) error {
	return func(entry verify.Entry) error {
		message, err := fromEntry(entry)
		if err != nil {
			return err
		}
		return visit(message)
	}
}
