package authorization

import (
	"context"
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"warder/api/verify"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/feature"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/core/requests/review"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/core/services/requests"
)

const (
	defaultReplayTime = 7 * 24 * time.Hour
	defaultReviewTime = 90 * 24 * time.Hour
	rowsPerMessage    = 1000
)

type reviewService struct {
	node     *feature.Node
	features func() []feature.Parts
	members  MembersFunc
	running  chan struct{} // has room for one, so that reviews take at most one CPU from requests
}

// NewReviewService returns warder.v1.ReviewService.
// MembersFunc returns the members of the cluster.
type MembersFunc func(context.Context) ([]*warderv1.Member, error)

// NewReviewService returns warder.v1.ReviewService.
func NewReviewService(n *feature.Node, features func() []feature.Parts, members MembersFunc) *rpc.Service {
	s := reviewService{n, features, members, make(chan struct{}, 1)}
	return rpc.NewService[warderv1connect.ReviewServiceHandler](warderv1connect.RegisterReviewServiceHandler, s, rpc.Rows{
		"ListReviewNodes": {
			Callers: access.Registered, Open: true, Limit: ratelimit.Read, Resolve: rpc.OwnNamespaceTarget,
			Asks: access.Asks{access.Prepares: {policy.AuditRead, policy.PolicyReview}},
		},
		"ReplayPolicies": {Action: policy.AuditRead, Callers: access.Registered, Limit: ratelimit.Read, Resolve: s.target},
		"ReviewAccess": {
			Action: policy.AuditRead, Callers: access.Registered, Limit: ratelimit.Read, Resolve: s.target,
			Asks: access.Asks{access.Shows: {"alert.configure"}},
		},
		"ReviewExposure": {
			Action: policy.AuditRead, Callers: access.Registered, Limit: ratelimit.Read, Resolve: s.target,
			Asks: access.Asks{access.Prepares: {policy.CredentialReveal}},
		},
	})
}

// target chooses between audit.read and policy.review. Its Object is the namespace whose requests count.
func (s reviewService) target(_ context.Context, caller access.Caller, message any) (access.Target, error) {
	name := policy.System
	switch request := message.(type) {
	case *warderv1.ListReviewNodesRequest:
		name = request.GetNamespace()
	case *warderv1.ReviewAccessRequest:
		name = request.GetResource().GetNamespace()
	case *warderv1.ReviewExposureRequest:
		name = request.GetPrincipal().GetNamespace()
	case *warderv1.ReplayPoliciesRequest:
		if all := slices.Compact(rpc.ConvertAll(request.GetChanges(), (*warderv1.PolicyChange).GetNamespace)); len(all) == 1 {
			name = all[0]
		}
	}
	namespace, err := identity.ParseName(name)
	if err != nil {
		return access.Target{}, err
	}
	if !caller.Sees(namespace) {
		return access.Target{}, access.ErrForeign
	}
	target := access.Target{Action: policy.AuditRead, Resource: requests.AuditLogResource, Object: namespace}
	if name != policy.System && s.node.Policies.Current().Decide(caller.PolicyRequest(target.Action, target.Resource, nil)).Denied() {
		target.Action, target.Resource = policy.PolicyReview, policy.Resource{Type: policy.Namespace, Namespace: namespace}
	}
	return target, nil
}

func (s reviewService) ListReviewNodes(ctx context.Context, request *warderv1.ListReviewNodesRequest) (*warderv1.ListReviewNodesResponse, error) {
	caller, answer := rpc.CallerOf(ctx), &warderv1.ListReviewNodesResponse{}
	target, refusal := s.target(ctx, caller, request)
	hasRight := refusal == nil && !s.node.Policies.Current().Decide(caller.PolicyRequest(target.Action, target.Resource, nil)).Denied()
	if !hasRight {
		return answer, nil
	}
	answer.NeedsFurtherSteps = !rpc.Permits(ctx, target.Action, target.Resource)
	members, err := s.members(ctx)
	for _, m := range members {
		answer.Nodes = append(answer.Nodes, &warderv1.ReviewNode{Id: m.GetId(), ApiAddress: m.GetApiAddress()})
	}
	return answer, err
}

func (s reviewService) ReplayPolicies(
	ctx context.Context, request *warderv1.ReplayPoliciesRequest, stream warderv1connect.ReviewServiceReplayPoliciesServerStream,
) error {
	var differences []*warderv1.ReplayDifference
	report := func(p *warderv1.Progress) error { return stream.Send(&warderv1.ReplayPoliciesResponse{Progress: p}) }
	coverage, err := s.run(ctx, request.GetSince(), defaultReplayTime, report, func(node *review.Node) (err error) {
		var writes []policy.Write
		for _, change := range request.GetChanges() {
			at, err := rpc.NamedResource(policy.Policy, change)
			if err != nil {
				return err
			}
			document := policy.Document{Namespace: at.Namespace, ID: at.Name, Text: change.GetText()}
			writes = append(writes, policy.Write{Document: document, Deletes: document.Text == ""})
		}
		differences, err = node.Replay(ctx, writes...)
		return err
	})
	if err != nil {
		return err
	}
	for some := range slices.Chunk(differences, rowsPerMessage) {
		if err := stream.Send(&warderv1.ReplayPoliciesResponse{Differences: some}); err != nil {
			return err
		}
	}
	return stream.Send(&warderv1.ReplayPoliciesResponse{Coverage: coverage})
}

func (s reviewService) ReviewAccess(
	ctx context.Context, request *warderv1.ReviewAccessRequest, stream warderv1connect.ReviewServiceReviewAccessServerStream,
) error {
	resource, err := rpc.ToResource(request.GetResource())
	if err != nil {
		return err
	}
	var messages []*warderv1.ReviewAccessResponse
	report := func(p *warderv1.Progress) error { return stream.Send(&warderv1.ReviewAccessResponse{Progress: p}) }
	coverage, err := s.run(ctx, request.GetSince(), defaultReviewTime, report, func(node *review.Node) error {
		if resource.Type == policy.Namespace && resource.Name.IsZero() {
			objects, err := node.Objects(ctx)
			for some := range slices.Chunk(objects, rowsPerMessage) {
				messages = append(messages, &warderv1.ReviewAccessResponse{Objects: some})
			}
			return err
		}
		users, err := node.Users(ctx, resource)
		for some := range slices.Chunk(users, rowsPerMessage) {
			messages = append(messages, &warderv1.ReviewAccessResponse{Users: some})
		}
		return err
	})
	messages = append(messages, &warderv1.ReviewAccessResponse{Coverage: coverage})
	for i := 0; i < len(messages) && err == nil; i++ {
		err = stream.Send(messages[i])
	}
	return err
}

func (s reviewService) ReviewExposure(
	ctx context.Context, request *warderv1.ReviewExposureRequest, stream warderv1connect.ReviewServiceReviewExposureServerStream,
) error {
	who, err := rpc.ToPrincipal(request.GetPrincipal())
	if err != nil {
		return err
	}
	var all []*warderv1.Exposure
	report := func(p *warderv1.Progress) error { return stream.Send(&warderv1.ReviewExposureResponse{Progress: p}) }
	coverage, err := s.run(ctx, timestamppb.New(time.Unix(0, 0)), 0, report, func(node *review.Node) (err error) {
		known, _ := s.node.Identities.Lookup(who) // Exposure reports a missing identity
		if err := s.keepGapsSince(ctx, node.Coverage, known.Created); err != nil {
			return err
		}
		all, err = node.Exposure(ctx, who)
		return err
	})
	if err != nil {
		return err
	}
	for some := range slices.Chunk(all, rowsPerMessage) {
		if err := stream.Send(&warderv1.ReviewExposureResponse{Exposures: some}); err != nil {
			return err
		}
	}
	return stream.Send(&warderv1.ReviewExposureResponse{Coverage: coverage})
}

// run waits until no other review runs, calls work, and returns what it has covered.
func (s reviewService) run(
	ctx context.Context, since *timestamppb.Timestamp, otherwise time.Duration, report func(*warderv1.Progress) error,
	work func(*review.Node) error,
) (*warderv1.ReviewCoverage, error) {
	select {
	case s.running <- struct{}{}:
		defer func() { <-s.running }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	n, caller := s.node, rpc.CallerOf(ctx)
	if since == nil {
		since = timestamppb.New(n.Clock().Add(-otherwise))
	} else if since.AsTime().After(n.Clock()) {
		return nil, fmt.Errorf("%w: since is in the future", rpc.ErrField)
	}
	coverage, err := s.coverage(ctx, since.AsTime())
	if err != nil {
		return nil, err
	}
	node := &review.Node{
		Log: n.Audit, Identities: n.Identities, Policies: n.Policies.Latest(ctx), Coverage: coverage, Rows: rpc.RowsOf(ctx),
		Sources:   rpc.ConvertAll(s.features(), func(p feature.Parts) review.Source { return p.Review }),
		Namespace: rpc.AuthorizedObject[identity.Name](ctx), Since: since.AsTime(), Progress: eachSecond(report),
		Sees: func(namespace identity.Name) bool {
			return caller.Sees(namespace) || rpc.AuthorizedResource(ctx) == requests.AuditLogResource
		},
	}
	if node.Policies.Err() != nil {
		return nil, access.ErrNotReady
	}
	return coverage, work(node)
}

// eachSecond passes a scan's progress on, from its first second.
func eachSecond(report func(*warderv1.Progress) error) func(done, total uint64) error {
	last := time.Now()
	return func(done, total uint64) error {
		if time.Since(last) < time.Second {
			return nil
		}
		last = time.Now()
		return report(&warderv1.Progress{Step: "searching the audit log", Done: done, Total: total, Unit: "records"})
	}
}

func (s reviewService) coverage(ctx context.Context, since time.Time) (*warderv1.ReviewCoverage, error) {
	n, start := s.node, s.node.Audit.Start()
	c := &warderv1.ReviewCoverage{NodeId: n.Self.Node, Origin: n.Audit.Origin().String(), Since: timestamppb.New(since), Until: rpc.Timestamp(n.Clock())}
	for first, err := range n.Audit.Range(start.Index, start.Index+1) {
		if err != nil {
			return nil, err
		}
		if began := time.Unix(0, verify.LeafTime(first.Leaf)); began.After(since) {
			c.Since = rpc.Timestamp(began)
		}
	}
	if start.Until.After(since) {
		c.Gaps = append(c.Gaps, "its retention has deleted the records until "+start.Until.UTC().Format(time.RFC3339))
	}
	logs, err := n.Anchors.Latest(ctx)
	for _, a := range logs {
		if !a.Time.Before(since) {
			c.Logs = append(c.Logs, &warderv1.AuditAnchor{NodeId: a.Origin.Node, Origin: a.Origin.String(), AnchoredAt: rpc.Timestamp(a.Time)})
		}
	}
	return c, err
}

// keepGapsSince removes the gaps of a coverage that had ended before an identity was created. A lost log ends only with its
// acknowledgement, because a restore can lose both a log's last anchors and an identity that somebody then creates again.
func (s reviewService) keepGapsSince(ctx context.Context, c *warderv1.ReviewCoverage, created time.Time) error {
	if s.node.Audit.Start().Until.Before(created) {
		c.Gaps = nil // so far, it has only the records that retention has deleted
	}
	var kept []*warderv1.AuditAnchor
	for _, log := range c.GetLogs() {
		acknowledged, err := s.node.Anchors.AcknowledgedLosses(ctx, log.GetNodeId())
		if err != nil {
			return err
		}
		hasEnded := func(a verify.Acknowledgement) bool {
			return a.Origin.String() == log.GetOrigin() && a.Time.Before(created)
		}
		if !slices.ContainsFunc(acknowledged, hasEnded) {
			kept = append(kept, log)
		}
	}
	c.Logs = kept
	return nil
}
