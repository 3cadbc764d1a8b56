package secrets

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/attention"
	"warder/daemon/core/base/effect"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/feature"
	"warder/daemon/core/requests/review"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/secrets/consumer"
	"warder/daemon/secrets/credential"
	"warder/daemon/secrets/group"
	"warder/daemon/secrets/rotation"
	"warder/daemon/secrets/rotation/machine"
	"warder/keystore/kv"
)

// This file has the part of ConsumerService with which the members of a group take turns.

var memberStates = rpc.Enum[warderv1.MemberState, group.State]{
	warderv1.MemberState_MEMBER_STATE_UNSPECIFIED: group.Asking,
	warderv1.MemberState_MEMBER_STATE_JOINING:     group.Joining,
	warderv1.MemberState_MEMBER_STATE_STARTING:    group.Starting,
	warderv1.MemberState_MEMBER_STATE_SWITCHING:   group.Switching,
	warderv1.MemberState_MEMBER_STATE_PASSED:      group.Passed,
	warderv1.MemberState_MEMBER_STATE_STEADY:      group.Steady,
	warderv1.MemberState_MEMBER_STATE_DOWN:        group.Down,
	warderv1.MemberState_MEMBER_STATE_CRASHED:     group.Crashed,
	warderv1.MemberState_MEMBER_STATE_FINISHED:    group.Finished,
	warderv1.MemberState_MEMBER_STATE_LEFT:        group.Left,
}

func (s consumerService) ReportMember(ctx context.Context, request *warderv1.ReportMemberRequest) (*warderv1.ReportMemberResponse, error) {
	who := rpc.CallerOf(ctx).Principal
	tags, err := s.consumers.Versions.TagsOf(who)
	if err := errors.Join(err, s.node.DB.Barrier(ctx)); err != nil {
		return nil, err
	}
	report, selecting, mayGetToken := toReport(who, request), []string{}, mayGetToken(ctx)
	for _, asked := range request.GetSecrets() {
		h, _, isValid := tags.Verify(asked.GetName(), asked.GetLatestTag())
		if !isValid {
			return nil, fmt.Errorf("%w: no read of %q has returned this tag to the caller", rpc.ErrField, asked.GetName())
		}
		if !asked.GetAdded() {
			selecting = append(selecting, h.String())
		}
		if s.readable(ctx, &heldSecret{handle: h, isValid: true}, mayGetToken).Number != 0 { // otherwise only its state counts
			addUse(&report, asked, tags)
		}
	}
	if len(report.Secrets) == 0 && len(request.GetSecrets()) > 0 { // it has lost its access, so it is no member
		return ignoreMember(request), nil
	}
	answer, err := s.consumers.ReportMember(ctx, request.GetProgram(), selecting, report)
	isIgnored := errors.Is(err, consumer.ErrNoGroup)
	if isIgnored { // the member waits only for its turn, but must still learn of ended versions
		answer = group.Answer{MaySwitch: true}
	} else if err != nil {
		return nil, err
	}
	response := &warderv1.ReportMemberResponse{
		Ignored: isIgnored, MaySwitch: answer.MaySwitch, First: answer.IsFirst, Pause: durationpb.New(answer.Pause),
	}
	return response, s.node.DB.View(ctx, func(tx *kv.Tx) error {
		for _, asked := range request.GetSecrets() {
			advice, err := s.adviceFor(tx, asked, report, answer)
			if err != nil {
				return err
			}
			response.Secrets = append(response.Secrets, advice)
		}
		return nil
	})
}

func ignoreMember(request *warderv1.ReportMemberRequest) *warderv1.ReportMemberResponse {
	response := &warderv1.ReportMemberResponse{Pause: durationpb.New(time.Second)}
	for range request.GetSecrets() {
		response.Secrets = append(response.Secrets, &warderv1.MemberAdvice{})
	}
	return response
}

func toReport(who identity.Principal, request *warderv1.ReportMemberRequest) group.Report {
	report := group.Report{
		Identity: who, ID: request.GetConsumer(), Host: request.GetHost(), Sequence: request.GetSequence(),
		OutlastsCommand: request.GetOutlastsCommand(),
		HasProbe:        request.GetHasProbe(), State: memberStates[request.GetState()], Limit: request.GetLimit().AsDuration(),
		Secrets: map[string]group.Use{},
	}
	if r := request.GetRejection(); r != nil {
		report.Rejection = &group.Rejection{
			Attempt: r.GetAttempt(), Versions: map[string]group.Version{}, Cause: effect.OneLine(r.GetCause()),
			IsOfStart: r.GetOfStart(), HasQuit: r.GetQuit(),
		}
	}
	if t := request.GetTurn(); t != nil {
		report.Turn = &group.SwitchRequest{Overdue: t.GetOverdue().AsDuration(), Spread: t.GetSpread().AsDuration(), IsUrgent: t.GetUrgent()}
	}
	return report
}

// addUse takes a tag that the caller has not got from this cluster for no version.
func addUse(report *group.Report, asked *warderv1.MemberSecret, tags consumer.Tags) {
	versionOf := func(tag []byte) group.Version {
		if _, version, isValid := tags.Verify(asked.GetName(), tag); isValid {
			return group.Version(version)
		}
		return group.Version{}
	}
	report.Secrets[asked.GetName()] = group.Use{
		Latest: versionOf(asked.GetLatestTag()), Given: versionOf(asked.GetGivenTag()), Previous: versionOf(asked.GetPreviousTag()),
		Fields: asked.GetFields(), IsWanted: asked.GetWanted(),
	}
	if report.Rejection != nil && asked.GetRejectedTag() != nil {
		report.Rejection.Versions[asked.GetName()] = versionOf(asked.GetRejectedTag())
	}
}

func (s consumerService) adviceFor(
	tx *kv.Tx, asked *warderv1.MemberSecret, report group.Report, answer group.Answer,
) (*warderv1.MemberAdvice, error) {
	use, isReadable := report.Secrets[asked.GetName()]
	if !isReadable {
		return &warderv1.MemberAdvice{}, nil
	}
	h, parseErr := credential.ParseHandle(asked.GetName())
	secret, err := s.consumers.ReadSecret(tx, h)
	hasEnded := func(v group.Version, tag []byte) bool {
		if v == (group.Version{}) { // a tag from elsewhere must not bring a value back
			return tag != nil
		}
		return secret.HasEnded(consumer.Version(v), use.Fields)
	}
	a, now := answer.Secrets[asked.GetName()], s.node.Clock()
	advice := &warderv1.MemberAdvice{
		HoldsBack: a.HoldsBack, GoodVersion: a.Good.Number, OnTrial: a.IsOnTrial, PassedElsewhere: a.HasPassed,
		GivenEnded: hasEnded(use.Given, asked.GetGivenTag()), PreviousEnded: hasEnded(use.Previous, asked.GetPreviousTag()),
	}
	if end := secret.Ends(consumer.Version(use.Given), now); !end.IsZero() {
		advice.GivenEndsIn = durationpb.New(max(end.Sub(now), 0))
	}
	return advice, errors.Join(parseErr, err)
}

// mayStillRead returns [consumer.Config].MayRead. It knows nothing of a request, so a condition on one counts as met.
func mayStillRead(n *feature.Node) func(context.Context, identity.Principal, credential.Handle) bool {
	unknown := func(identity.Principal) []map[string]any { return []map[string]any{{}} }
	return func(_ context.Context, who identity.Principal, h credential.Handle) bool {
		reviewer := review.Node{Policies: n.Policies.Current(), Sees: func(identity.Name) bool { return true }}
		if reviewer.Policies.Err() != nil || !n.Current() {
			return true
		}
		known, exists := n.Identities.Lookup(who)
		if !exists || known.State != registry.Enabled {
			return false
		}
		return len(reviewer.Readers([]registry.Identity{known}, h.Resource(), unknown)) > 0
	}
}

// factsOfSource is [consumer.Config].Source.
func factsOfSource(tx *kv.Tx, h credential.Handle) (consumer.SourceFacts, error) {
	r, exists, err := rotation.Find(tx, h)
	facts := consumer.SourceFacts{Exists: exists, AwaitsOperator: r.AwaitsOperator()}
	facts.MayHaveRevoked = func(number uint32, isUsed func(string) bool) bool {
		return r.MayHaveRevoked(number) && slices.ContainsFunc(slices.AppendSeq(slices.Clone(r.Fields), maps.Keys(r.Stale)), isUsed)
	}
	if !r.Activated.IsZero() && !r.IsInDoubt() {
		facts.Tested = r.Active.Version
	}
	if r.Step == machine.Waiting {
		facts.RevokesAt = r.Deadline(r.Settings.RevokeAfter)
	}
	return facts, err
}

// stoppedGroups tells a person of each rollout that waits for programs that are down.
func (s consumerService) stoppedGroups(ctx context.Context) (conditions []attention.Condition, _ error) {
	down, err := s.consumers.StoppedByTwo(ctx)
	isListed := map[credential.Handle]bool{}
	for _, e := range down {
		if isListed[e.Secret] {
			continue
		}
		isListed[e.Secret] = true
		conditions = append(conditions, attention.Condition{
			Problem: fmt.Sprintf("the rollout of %s has stopped, because two programs of one group are down (%s)", e.Secret, e),
			Remedy:  fmt.Sprintf("repair or stop them; if they have ended, run warder rotation forget %s down", e.Secret),
			Kind:    attention.RolloutStopped, Subject: e.Secret.String(), Title: fmt.Sprintf("the rollout of %s has stopped", e.Secret),
			Namespace: e.Secret.Namespace, IsShownTo: readsSecret(e.Secret),
		})
	}
	return conditions, err
}

// stuckPrograms names one replica of each program that cannot take the active version of a secret.
func (s consumerService) stuckPrograms(ctx context.Context) (conditions []attention.Condition, _ error) {
	stuck, err := s.consumers.Stuck(ctx)
	isListed := map[string]bool{}
	for _, e := range stuck {
		subject := fmt.Sprintln(e.Secret, e.Identity, e.Program)
		if isListed[subject] {
			continue
		}
		isListed[subject] = true
		conditions = append(conditions, attention.Condition{
			Problem:   fmt.Sprintf("a program cannot take the active version of %s (%s: %s)", e.Secret, e, e.Doubt),
			Remedy:    "correct the secret or the program's command, because it cannot start once its version has ended",
			Namespace: e.Secret.Namespace, IsShownTo: readsSecret(e.Secret),
		})
	}
	return conditions, err
}
