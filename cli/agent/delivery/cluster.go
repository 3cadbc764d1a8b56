package delivery

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"maps"
	mathrand "math/rand/v2"
	"slices"
	"strings"
	"time"

	"connectrpc.com/connect/v2"
	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/cli/agent/delivery/rollout"
	"warder/cli/internal/output"
)

// CallTimeout bounds a call to the cluster, because a program may be waiting for its values meanwhile.
const CallTimeout = 2 * time.Second

// joinTimeout is longer, because a start without an answer gets a version that may have failed.
const joinTimeout = 5 * time.Second

// cluster sends a machine's requests. The machine has only one report on its way at a time.
type cluster struct {
	source  *Source
	options Options
	target  Target

	turnGroup, turnName string
	firstNames          []string          // they select the group
	tags                map[string][]byte // the last of each secret, which a withdrawn one still needs
}

func newCluster(s *Source, options Options, target Target) *cluster {
	names := slices.Sorted(maps.Keys(target.Secrets()))
	return &cluster{
		source: s, options: options, target: target, firstNames: names, tags: map[string][]byte{},
		// Agents take turns only with those that compute the same text, so it must not change.
		turnGroup: fmt.Sprintf("%.8x", sha256.Sum256(fmt.Append(nil, names))), turnName: rand.Text(),
	}
}

func (c *cluster) takeTurn(ctx context.Context, within time.Duration) rollout.GotTurn {
	ctx, cancel := context.WithTimeout(ctx, CallTimeout)
	defer cancel()
	request := &warderv1.TakeTurnRequest{Group: c.turnGroup, Program: c.turnName, Within: durationpb.New(within)}
	reply, err := client.Service(c.source.Client, warderv1connect.NewTurnServiceClient).TakeTurn(ctx, request)
	if err != nil {
		return rollout.GotTurn{Wait: mathrand.N(within)} //nolint:gosec // it is no secret
	}
	return rollout.GotTurn{Wait: min(reply.GetWait().AsDuration(), within)}
}

func (c *cluster) report(ctx context.Context, report *rollout.Report) rollout.Answered {
	request := c.newRequest(report)
	if len(request.GetSecrets()) == 0 { // the program has only database users
		return c.withoutGroup(ctx, report)
	}
	timeout := CallTimeout
	if report.Phase == rollout.Joining {
		timeout = joinTimeout
	}
	calling, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	response, err := c.source.Store.ReportMember(calling, request)
	switch {
	case connect.CodeOf(err) == connect.CodeInvalidArgument: // a restored cluster may not know the tags
		return c.withoutGroup(ctx, report)
	case err != nil, len(response.GetSecrets()) != len(request.GetSecrets()):
		return rollout.Answered{HasFailed: true}
	}
	answer := rollout.Answered{
		MaySwitch: response.GetMaySwitch(), IsFirst: response.GetFirst(), Pause: response.GetPause().AsDuration(),
		KeepsNoFailures: response.GetIgnored(), Secrets: map[string]rollout.Advice{},
	}
	for i, advice := range response.GetSecrets() {
		name := request.GetSecrets()[i].GetName()
		if use, isUsed := report.Secrets[name]; isUsed {
			answer.Secrets[name] = c.toAdvice(ctx, name, use, advice)
		}
	}
	return answer
}

// withoutGroup answers a report that the cluster cannot take. The program switches in its turn, or earlier if its version ends.
func (c *cluster) withoutGroup(ctx context.Context, report *rollout.Report) rollout.Answered {
	ctx, cancel := context.WithTimeout(ctx, CallTimeout)
	defer cancel()
	answer := rollout.Answered{MaySwitch: true, KeepsNoFailures: true, Secrets: map[string]rollout.Advice{}}
	for name, use := range report.Secrets {
		answer.Secrets[name] = c.adviseByReading(ctx, report, name, use)
	}
	return answer
}

// adviseByReading reads the earlier version that the program has, or would return to, to learn its end.
func (c *cluster) adviseByReading(ctx context.Context, report *rollout.Report, name string, use rollout.Use) rollout.Advice {
	if report.Phase == rollout.Failing && !rollout.Same(use.Previous, use.Latest) {
		return rollout.Advice{HasPreviousEnded: c.source.Store.UsableFor(ctx, name, use.Previous.Version) == 0}
	}
	if report.Phase == rollout.Joining || report.Turn != nil {
		return rollout.Advice{}
	}
	if rollout.Same(use.Given, use.Latest) {
		return rollout.Advice{}
	}
	return rollout.Advice{Ends: time.Now().Add(c.source.Store.UsableFor(ctx, name, use.Given.Version))}
}

var memberStates = map[rollout.Phase]warderv1.MemberState{
	rollout.Joining:   warderv1.MemberState_MEMBER_STATE_JOINING,
	rollout.Starting:  warderv1.MemberState_MEMBER_STATE_STARTING,
	rollout.Switching: warderv1.MemberState_MEMBER_STATE_SWITCHING,
	rollout.Failing:   warderv1.MemberState_MEMBER_STATE_SWITCHING,
	rollout.Returning: warderv1.MemberState_MEMBER_STATE_SWITCHING,
	rollout.Passed:    warderv1.MemberState_MEMBER_STATE_PASSED,
	rollout.Steady:    warderv1.MemberState_MEMBER_STATE_STEADY,
	rollout.Down:      warderv1.MemberState_MEMBER_STATE_DOWN,
	rollout.Crashed:   warderv1.MemberState_MEMBER_STATE_CRASHED,
	rollout.Finished:  warderv1.MemberState_MEMBER_STATE_FINISHED,
	rollout.Left:      warderv1.MemberState_MEMBER_STATE_LEFT,
}

func (c *cluster) newRequest(report *rollout.Report) *warderv1.ReportMemberRequest {
	request := &warderv1.ReportMemberRequest{
		Program: c.options.Program, Sequence: report.Sequence, HasProbe: c.options.HasProbe,
		Limit: durationpb.New(min(c.options.Limit, output.Day)),
	}
	request.OutlastsCommand = c.options.OutlastsCommand
	if c.options.LacksProbe != nil && c.options.LacksProbe() {
		request.HasProbe = false
	}
	if c.options.IsMember {
		request.State = memberStates[report.Phase]
	}
	var rejected rollout.Values
	if r := report.Rejection; r != nil {
		rejected = r.Values
		request.Rejection = &warderv1.MemberRejection{Attempt: r.Attempt, Cause: Shorten(r.Cause), OfStart: r.IsOfStart, Quit: r.HasQuit}
	}
	if t := report.Turn; t != nil {
		request.Turn = &warderv1.MemberTurn{Overdue: durationpb.New(t.Overdue), Spread: durationpb.New(c.options.Spread), Urgent: t.IsUrgent}
	}
	for name, use := range report.Secrets {
		if use.Latest.Tag != nil {
			c.tags[name] = use.Latest.Tag
		}
	}
	fields := c.target.Secrets()
	for _, name := range slices.Sorted(maps.Keys(c.tags)) {
		use := report.Secrets[name]
		request.Secrets = append(request.Secrets, &warderv1.MemberSecret{
			Name: name, LatestTag: c.tags[name], GivenTag: use.Given.Tag, PreviousTag: use.Previous.Tag, RejectedTag: rejected[name].Tag,
			Fields: fields[name], Wanted: use.IsWanted, Added: !slices.Contains(c.firstNames, name),
		})
	}
	return request
}

// toAdvice also reads the group's last good version, if the program needs that.
func (c *cluster) toAdvice(ctx context.Context, name string, use rollout.Use, from *warderv1.MemberAdvice) rollout.Advice {
	advice := rollout.Advice{
		HoldsBack: from.GetHoldsBack(), IsOnTrial: from.GetOnTrial(), HasPassed: from.GetPassedElsewhere(),
		HasEnded: from.GetGivenEnded(), HasPreviousEnded: from.GetPreviousEnded(),
	}
	if left := from.GetGivenEndsIn(); left != nil {
		advice.Ends = time.Now().Add(left.AsDuration())
	}
	isOther := from.GetGoodVersion() != 0 && from.GetGoodVersion() != use.Given.Version
	avoidsLatest := advice.HoldsBack || use.IsUnusable
	if use.NeedsGood && avoidsLatest && isOther {
		ctx, cancel := context.WithTimeout(ctx, joinTimeout)
		defer cancel()
		var err error
		if advice.Good, err = c.source.Store.ReadEarlier(ctx, name, from.GetGoodVersion()); err != nil {
			c.source.Noticef("the program cannot have its last good values: %s", Describe(err))
		}
	}
	return advice
}

// Shorten cuts a text for people to the length that a report allows.
func Shorten(text string) string {
	const maxBytes = 255
	return strings.ToValidUTF8(text[:min(len(text), maxBytes)], "")
}
