package review

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/cli/internal/failure"
	"warder/cli/internal/input"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
)

// NewReplayCmd returns "warder policy replay".
func NewReplayCmd(sess *session.Session) *cobra.Command {
	var since, approval string
	var deleted []string
	cmd := &cobra.Command{
		Use:   "replay [NAME] [FILE] […]",
		Short: "Show which recorded requests a changed policy would decide differently",
		Long: `Evaluate the requests in all nodes' audit logs twice: under the stored policies, and with FILE as the policy NAME. Both use
today's groups. The command prints the differences, and what it could not replay. It changes nothing.
To change several policies together, give more pairs of NAME and FILE.

You need audit.read, or policy.review in the policy's namespace. The exit code is 2 if a node does not answer.`,
		Example: `  warder policy replay shop/readers readers.cedar
  warder policy replay --delete shop/readers --since 30d`,
		RunE: sess.Call(func(c *session.Client) (err error) {
			request := &warderv1.ReplayPoliciesRequest{}
			if request.Since, err = input.ParseTime("--since", since); err != nil {
				return err
			}
			if request.Changes, err = readChanges(c, deleted, approval); err != nil {
				return err
			}
			messages, coverage, err := askCluster(c.Context(), c, namespaceOf(request.GetChanges()), replayer(request))
			if err != nil {
				return err
			}
			r := addDifferences(messages, coverage)
			return errors.Join(c.Show(r, func(t *output.Table) {
				for _, line := range r.lines(len(r.Differences)) {
					t.Row(line.Text)
				}
			}), coverage.check())
		}),
	}
	cmd.Flags().StringVar(&since, "since", "", "replay the requests since this time, given as an age or a date in UTC (default 7d)")
	cmd.Flags().StringArrayVar(&deleted, "delete", nil, "replay without the policy of this name; may be repeated")
	cmd.Flags().StringVar(&approval, "approval", "", "replay the policies in the request for approval with this hash")
	return cmd
}

func readChanges(c *session.Client, deleted []string, approval string) (changes []*warderv1.PolicyChange, _ error) {
	if approval != "" {
		reply, err := c.Approvals.GetApproval(c.Context(), &warderv1.GetApprovalRequest{Hash: approval})
		if err != nil {
			return nil, err
		}
		changes = reply.GetPolicyChanges()
	}
	add := func(fullName, text string) {
		namespace, name := input.SplitName(fullName, c.Settings.Namespace)
		changes = append(changes, &warderv1.PolicyChange{Namespace: namespace, Name: name, Text: text})
	}
	for _, name := range deleted {
		add(name, "")
	}
	const usage = "give NAME FILE, --delete NAME, or --approval with a request that changes a policy"
	for pair := range slices.Chunk(c.Args, 2) {
		if len(pair) == 1 {
			return nil, failure.New(usage, "the policy %s has no file", pair[0])
		}
		text, err := c.ReadLongText("policy", strings.TrimPrefix(pair[1], "@"), input.MaxPolicy)
		if err != nil {
			return nil, err
		}
		if len(text) == 0 {
			return nil, failure.New(usage, "the file of the policy %s is empty", pair[0])
		}
		add(pair[0], string(text))
		last := changes[len(changes)-1]
		_, err = c.Policies.GetPolicy(c.Context(), &warderv1.GetPolicyRequest{Namespace: last.GetNamespace(), Name: last.GetName()})
		if errors.Is(err, client.ErrNotFound) {
			c.Noticef("there is no policy %s, so the replay adds it, and replaces none", output.FullName(last.GetNamespace(), last.GetName()))
		}
	}
	if len(changes) == 0 {
		return nil, failure.New(usage, "there is no change to replay")
	}
	return changes, nil
}

func namespaceOf(changes []*warderv1.PolicyChange) string {
	if all := slices.Compact(session.NamesOf(changes, (*warderv1.PolicyChange).GetNamespace)); len(all) == 1 {
		return all[0]
	}
	return "system"
}

func replayer(request *warderv1.ReplayPoliciesRequest) opener[warderv1.ReplayPoliciesResponse] {
	return func(ctx context.Context, node warderv1connect.ReviewServiceClient) (session.Stream[warderv1.ReplayPoliciesResponse], error) {
		return node.ReplayPolicies(ctx, request)
	}
}

type replay struct {
	Differences []difference `json:"differences"`
	Coverage    Coverage     `json:"coverage"`
}

// difference is a [warderv1.ReplayDifference] for all nodes.
type difference struct {
	Outcome  string    `json:"outcome"`
	Identity string    `json:"identity"`
	Action   string    `json:"action"`
	Resource string    `json:"resource"`
	Detail   string    `json:"detail"`
	Requests uint64    `json:"requests"` // 0 for a read before the covered time
	LastAt   time.Time `json:"lastAt"`

	outcome warderv1.ReplayOutcome
}

func addDifferences(messages []*warderv1.ReplayPoliciesResponse, coverage Coverage) replay {
	sums := map[string]difference{}
	for _, m := range messages {
		for _, d := range m.GetDifferences() {
			key := fmt.Sprintln(d.GetIdentity(), d.GetAction(), d.GetResource(), d.GetOutcome(), d.GetDetail())
			sums[key] = difference{
				Outcome: output.Enum(d.GetOutcome()), Identity: d.GetIdentity(), Action: d.GetAction(), Resource: d.GetResource(), Detail: d.GetDetail(),
				Requests: sums[key].Requests + d.GetRequests(), LastAt: later(sums[key].LastAt, d.GetLastAt()), outcome: d.GetOutcome(),
			}
		}
	}
	all := valuesByKey(sums)
	slices.SortStableFunc(all, func(a, b difference) int {
		return cmp.Or(cmp.Compare(a.outcome, b.outcome), cmp.Compare(b.Requests, a.Requests))
	})
	return replay{all, coverage}
}

// valuesByKey never returns nil, so that JSON has a list.
func valuesByKey[Value any](m map[string]Value) []Value {
	values := make([]Value, 0, len(m))
	for _, key := range slices.Sorted(maps.Keys(m)) {
		values = append(values, m[key])
	}
	return values
}

var verbs = map[warderv1.ReplayOutcome]string{
	warderv1.ReplayOutcome_REPLAY_OUTCOME_REFUSED:      "would have refused",
	warderv1.ReplayOutcome_REPLAY_OUTCOME_MORE_STEPS:   "would have added a factor or approval to",
	warderv1.ReplayOutcome_REPLAY_OUTCOME_NOT_REPLAYED: "not replayed:",
	warderv1.ReplayOutcome_REPLAY_OUTCOME_PERMITTED:    "would have permitted",
	warderv1.ReplayOutcome_REPLAY_OUTCOME_FEWER_STEPS:  "would have dropped a factor or approval from",
}

// Line is one sentence about a replay.
type Line struct {
	Text string `json:"text"`
	// IsWarning is set for a difference, and for what the replay does not cover.
	IsWarning bool `json:"isWarning"`

	isRefusal bool
}

// lines returns the replay as sentences, with at most limit differences of each outcome.
func (r replay) lines(limit int) (lines []Line) {
	seen := map[warderv1.ReplayOutcome]int{}
	for _, d := range r.Differences {
		seen[d.outcome]++
		if seen[d.outcome] > limit {
			continue
		}
		what := fmt.Sprintf("for %s by %s", strings.TrimSuffix(d.Action+" on "+d.Resource, " on "), d.Identity)
		line := fmt.Sprintf("%s %s, the last %s", output.Count(d.Requests, "request"), what, r.Coverage.ago(d.LastAt))
		if d.Requests == 0 {
			line = fmt.Sprintf("a request %s %s, whose program may still run", what, r.Coverage.ago(d.LastAt))
		}
		text := strings.TrimSuffix(cmp.Or(verbs[d.outcome], d.Outcome)+" "+line+": "+d.Detail, ": ")
		lines = append(lines, Line{Text: text, IsWarning: true, isRefusal: d.outcome == warderv1.ReplayOutcome_REPLAY_OUTCOME_REFUSED})
	}
	if more := len(r.Differences) - len(lines); more > 0 {
		lines = append(lines, Line{Text: fmt.Sprintf("and %d more, which warder policy replay lists", more)})
	} else if len(lines) == 0 {
		lines = append(lines, Line{Text: "no difference in the covered requests"})
	}
	return append(lines, r.Coverage.lines()...)
}

const (
	summaryTime  = 2 * time.Second
	summaryLines = 5 // of each outcome
)

// Summary replays changes for somebody who is about to make or approve them. It is only advice: it takes at most two seconds, asks the
// person nothing, and cannot fail. It is empty for a caller who lacks the right. arguments are those of "warder policy replay", for a hint.
func Summary(ctx context.Context, c *session.Client, arguments string, changes ...*warderv1.PolicyChange) []Line {
	if len(changes) == 0 || c.Config.Certificate == nil || c.Config.Token != nil { // a node would record a refusal
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, summaryTime)
	defer cancel()
	deadline, _ := ctx.Deadline()
	isLate := func() bool { return time.Until(deadline) < summaryTime/100 } // a node rounds the time limit down
	leftOut := func(why string) []Line {
		return []Line{{Text: "left out, because " + why + "; see warder policy replay " + arguments}}
	}
	listed, err := service(c).ListReviewNodes(ctx, &warderv1.ListReviewNodesRequest{Namespace: namespaceOf(changes)})
	switch {
	case err != nil || len(listed.GetNodes()) == 0: // the change itself shows the cause
		return nil
	case listed.GetNeedsFurtherSteps():
		return leftOut("it needs a second factor or an approval")
	}
	quiet := *c
	quiet.Config.ProveSecondFactor, quiet.Config.WaitForApproval = nil, nil
	messages, coverage, err := askNodes(ctx, &quiet, membersOf(listed), false, replayer(&warderv1.ReplayPoliciesRequest{Changes: changes}))
	switch reason := client.Reason(err); {
	case reason == warderv1.Reason_REASON_INVALID_ARGUMENT || reason == warderv1.Reason_REASON_NOT_FOUND: // the change fails in the same way
		return nil
	case err != nil && isLate():
		return leftOut("it takes longer than two seconds")
	case err != nil:
		return leftOut("it has failed: " + failure.Summary(err))
	case len(coverage.Missing) > 0 && isLate():
		coverage.Gaps = append(coverage.Gaps, "what takes longer than two seconds; see warder policy replay "+arguments)
	}
	return addDifferences(messages, coverage).summary()
}

// summary has details only if there is a difference or a gap. It is empty if there was nothing to replay.
func (r replay) summary() []Line {
	switch covered := r.Coverage; {
	case len(r.Differences) > 0 || len(covered.Gaps) > 0 || covered.UsesLastMappedGroups:
		return r.lines(summaryLines)
	case covered.Requests == 0:
		return nil
	default:
		requests := output.Count(covered.Requests, "request")
		return []Line{{Text: "no difference in " + requests + " since " + covered.Since.Format(time.RFC3339)}}
	}
}

// PrintForApprover prints a [Summary] on stderr, because it is no part of a command's result. With --format json, it prints none: scripts
// parse stderr as one error.
func PrintForApprover(c *session.Client, arguments string, changes ...*warderv1.PolicyChange) {
	if c.JSON() {
		return
	}
	for _, line := range Summary(c.Context(), c, arguments, changes...) {
		c.Notice("replay: " + line.Text)
	}
}

// PrintSummary is [PrintForApprover] for the author of a change. It prints one line, and only if the change would have refused requests.
func PrintSummary(c *session.Client, arguments string, changes ...*warderv1.PolicyChange) {
	if c.JSON() {
		return
	}
	lines := slices.DeleteFunc(Summary(c.Context(), c, arguments, changes...), func(line Line) bool { return !line.isRefusal })
	if len(lines) == 1 {
		c.Notice("replay: " + lines[0].Text)
	} else if len(lines) > 1 {
		c.Notice("replay: " + lines[0].Text + "; warder policy replay lists further requests")
	}
}
