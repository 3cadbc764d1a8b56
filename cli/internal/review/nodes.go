// Package review has "policy replay", "policy review" and "identity exposure", and a replay's summary for other commands and the console.
// Each node answers for its own audit log. This package adds the answers up, and says what they do not cover.
package review

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/cli/internal/failure"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
)

// Coverage says for which time and nodes an answer holds.
type Coverage struct {
	Since    time.Time `json:"since"`
	Until    time.Time `json:"until"`
	Requests uint64    `json:"requests"`
	Nodes    []string  `json:"nodes"`
	Missing  []string  `json:"missingNodes"` // that have not answered
	Gaps     []string  `json:"gaps"`         // all that is not covered, as sentences

	UsesLastMappedGroups bool `json:"usesLastMappedGroups,omitempty"`
}

// LastSeenNotice says on what an answer about people from an identity provider depends.
const LastSeenNotice = "people from an identity provider count with the groups that were last seen, at their latest sign-in"

const withTodaysGroups = ", with today's groups"

func (c Coverage) lines() []Line {
	covers := fmt.Sprintf("covers %s from %s to %s on %s (%s)"+withTodaysGroups, output.Count(c.Requests, "request"),
		c.Since.Format(time.RFC3339), c.Until.Format(time.RFC3339), output.Count(len(c.Nodes), "node"), strings.Join(c.Nodes, ", "))
	lines := []Line{{Text: covers}}
	if c.UsesLastMappedGroups {
		lines = append(lines, Line{Text: LastSeenNotice})
	}
	for _, gap := range c.Gaps {
		lines = append(lines, Line{Text: "not covered: " + gap, IsWarning: true})
	}
	return lines
}

// check returns an error unless all nodes have answered.
func (c Coverage) check() error {
	if len(c.Missing) == 0 {
		return nil
	}
	return failure.Refusal("repeat the command when all nodes answer", "the answer lacks the requests to %s", strings.Join(c.Missing, ", "))
}

func service(c *session.Client) warderv1connect.ReviewServiceClient {
	return client.Service(c.Client, warderv1connect.NewReviewServiceClient)
}

func membersOf(listed *warderv1.ListReviewNodesResponse) (members []*warderv1.Member) {
	for _, n := range listed.GetNodes() {
		members = append(members, &warderv1.Member{Id: n.GetId(), ApiAddress: n.GetApiAddress()})
	}
	return members
}

// answer is a message of a node's stream.
type answer[Message any] interface {
	*Message
	GetCoverage() *warderv1.ReviewCoverage
	GetProgress() *warderv1.Progress
}

// opener opens the stream of one node.
type opener[Message any] func(context.Context, warderv1connect.ReviewServiceClient) (session.Stream[Message], error)

// askCluster is askNodes for all members.
func askCluster[Message any, A answer[Message]](ctx context.Context, c *session.Client, namespace string, open opener[Message]) ([]A, Coverage, error) {
	if c.Cmd.Flags().Changed("timeout") { // the default is too short for a long log
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, c.Flags.Timeout)
		defer cancel()
	}
	listed, err := service(c).ListReviewNodes(ctx, &warderv1.ListReviewNodesRequest{Namespace: namespace})
	members := membersOf(listed)
	switch {
	case client.Reason(err) == warderv1.Reason_REASON_TOKEN_SCOPE:
		var all *warderv1.ListMembersResponse
		all, err = c.Cluster.ListMembers(ctx, &warderv1.ListMembersRequest{})
		members = all.GetMembers()
	case err == nil && len(members) == 0: // the request itself gets the refusal, with its audit record
		stream, refusal := open(ctx, service(c))
		if refusal = session.ReceiveAll(stream, refusal, func(*Message) error { return nil }); refusal == nil {
			refusal = errors.New("your rights have just changed")
		}
		err = fmt.Errorf("this needs audit.read, or policy.review in a namespace other than system: %w", refusal)
	}
	if err != nil {
		return nil, Coverage{}, err
	}
	return askNodes[Message, A](ctx, c, members, listed.GetNeedsFurtherSteps(), open)
}

// askNodes returns the messages of the members that answer completely. It fails if none does. With inTurn, it asks one after the other,
// because a node will demand something of the person.
func askNodes[Message any, A answer[Message]](ctx context.Context, first *session.Client, members []*warderv1.Member, inTurn bool,
	open opener[Message],
) ([]A, Coverage, error) {
	nodes, config := first.FindNodes(ctx, members), first.Config
	slices.SortFunc(nodes, func(a, b session.Node) int { return cmp.Compare(a.ID, b.ID) })
	config.Endpoints = slices.Concat(config.Endpoints, session.NamesOf(nodes, func(n session.Node) string { return n.Endpoint }))
	c, err := first.NewClient(first.Settings, config)
	if err != nil {
		return nil, Coverage{}, err
	}
	defer c.Close()
	messages, covered, turn := make([][]A, len(nodes)), make([]*warderv1.ReviewCoverage, len(nodes)), make(chan struct{}, 1)
	progress := first.SearchProgress()
	errs := session.Concurrently(len(nodes), func(i int) error {
		ctx := client.At(ctx, nodes[i].Endpoint)
		if inTurn {
			turn <- struct{}{}
			defer func() { <-turn }()
			ctx = client.Linearizable(ctx) // another node may just have accepted the factor
		}
		stream, err := open(ctx, service(c))
		err = session.ReceiveAll(stream, err, func(m *Message) error {
			if p := A(m).GetProgress(); p != nil {
				progress.Note(nodes[i].ID, p.GetDone(), p.GetTotal())
				return nil
			}
			messages[i], covered[i] = append(messages[i], m), A(m).GetCoverage()
			return nil
		})
		if err == nil && covered[i] == nil {
			err = errors.New("its answer is incomplete")
		}
		if err != nil {
			messages[i], covered[i] = nil, nil
		}
		return err
	})
	if len(errs) == 0 {
		return nil, Coverage{}, errors.New("the cluster lists no node")
	}
	if !slices.Contains(errs, nil) {
		return nil, Coverage{}, errs[0]
	}
	return slices.Concat(messages...), addCoverage(nodes, covered, errs), nil
}

func addCoverage(nodes []session.Node, covered []*warderv1.ReviewCoverage, errs []error) Coverage {
	sum := Coverage{Missing: []string{}, Gaps: []string{}}
	var logs []*warderv1.AuditAnchor
	isKnown := map[string]bool{}
	for i, one := range covered {
		gaps := one.GetGaps()
		if errs[i] != nil {
			gaps = []string{failure.Summary(errs[i])}
		}
		for _, gap := range gaps {
			sum.Gaps = append(sum.Gaps, "node "+nodes[i].ID+": "+gap)
		}
		if one == nil {
			sum.Missing = append(sum.Missing, nodes[i].ID)
			continue
		}
		if since := one.GetSince().AsTime(); sum.Since.IsZero() || since.Before(sum.Since) {
			sum.Since = since
		}
		sum.UsesLastMappedGroups = sum.UsesLastMappedGroups || one.GetUsesLastMappedGroups()
		sum.Until, sum.Requests = later(sum.Until, one.GetUntil()), sum.Requests+one.GetRequests()
		sum.Nodes, logs, isKnown[one.GetOrigin()] = append(sum.Nodes, nodes[i].ID), append(logs, one.GetLogs()...), true
	}
	for _, log := range logs {
		if !isKnown[log.GetOrigin()] && !slices.Contains(sum.Missing, log.GetNodeId()) {
			isKnown[log.GetOrigin()] = true
			sum.Gaps = append(sum.Gaps, fmt.Sprintf("a log that node %s wrote until %s, and that no node has", log.GetNodeId(), output.Time(log.GetAnchoredAt())))
		}
	}
	return sum
}

func later(a time.Time, b *timestamppb.Timestamp) time.Time {
	if b != nil && b.AsTime().After(a) {
		return b.AsTime()
	}
	return a
}

// ago returns a time as an age, by the nodes' clocks.
func (c Coverage) ago(t time.Time) string {
	switch age := c.Until.Sub(t); {
	case t.IsZero():
		return ""
	case age >= 2*output.Day:
		return output.Count(int(age/output.Day), "day") + " ago"
	case age >= time.Hour:
		return output.Count(int(age/time.Hour), "hour") + " ago"
	case age >= time.Minute:
		return output.Count(int(age/time.Minute), "minute") + " ago"
	}
	return "just now"
}
