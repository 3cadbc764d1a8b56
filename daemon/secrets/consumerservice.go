package secrets

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/attention"
	"warder/daemon/core/base/effect"
	"warder/daemon/core/feature"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/secrets/consumer"
	"warder/daemon/secrets/credential"
)

type consumerService struct {
	*longPolls
	consumers *consumer.Tracker
	sources   sourceService
}

// consumerParts tells programs of changes, and follows which versions they use.
func consumerParts(n *feature.Node, credentials *credential.Store, consumers *consumer.Tracker, sources sourceService) feature.Parts {
	s := consumerService{newLongPolls(n, credentials, consumers), consumers, sources}
	self, secret := rpc.TargetByCaller(policy.Identity), rpc.TargetByName(policy.Credential)
	service := rpc.NewService[warderv1connect.ConsumerServiceHandler](warderv1connect.RegisterConsumerServiceHandler, s, rpc.Rows{
		"WaitForSecrets": {Callers: access.Registered, Open: true, Limit: ratelimit.Read, Resolve: self, IsLongPoll: true},
		"ReportUse":      {Callers: access.Registered, Open: true, Limit: ratelimit.Write, Resolve: self},
		"ReportMember":   {Callers: access.Registered, Open: true, Limit: ratelimit.Write, Resolve: self},
		"ReportTrial":    {Callers: access.Registered, Open: true, Limit: ratelimit.Write, Resolve: self},
		"ListConsumers":  {Action: policy.CredentialRead, Callers: access.Registered, Limit: ratelimit.Admin, NeedsToken: true, Resolve: secret},
		"ForgetConsumers": {
			Action: policy.CredentialRotate, Callers: access.Registered, Limit: ratelimit.Write, Resolve: secret,
			Judge: access.Neutral, JudgedFields: 3,
		},
		"ForgetMissingReads": {
			Action: policy.ClusterRemove, Callers: access.Registered, Limit: ratelimit.Write, Resolve: rpc.ClusterTarget,
			Judge: access.Neutral, JudgedFields: 1,
		},
	}).ForWorkloads("ForgetConsumers")
	return feature.Parts{
		Name: consumer.Feature, Services: []*rpc.Service{service}, HandleQuery: consumers.HandleQuery, Close: s.changes.Close,
		Loops: []func(context.Context) error{consumers.RunReports, consumers.RunReads},
		Jobs: []feature.Job{
			{Every: time.Second, Run: s.wakeIfStale},
			{Every: time.Second, Run: s.wakeIfPermitEnded},
			{Every: 5 * time.Second, Run: func(context.Context) error {
				consumers.NoteAvailability(n.Current())
				return nil
			}},
			{Every: 5 * time.Second, When: n.Current, Slow: true, Run: consumers.StoreReads},
			{Every: 5 * time.Second, When: n.Current, Slow: true, Run: consumers.Unreported.Store},
			n.CleanUp(time.Hour, consumers.Unreported.Sweep),
			{Every: 5 * time.Second, When: n.Leads, Slow: true, Run: consumers.MarkSilent},
			n.CleanUp(time.Minute, consumers.SweepConsumers).Slowly(),
			n.CleanUp(24*time.Hour, consumers.SweepReaders),
			{Every: time.Hour, When: n.Leads, Run: consumers.SweepTrials},
			{Every: 10 * time.Minute, When: n.Leads, Run: consumers.SweepGroups},
		},
		Attention: attention.Sources{
			{For: attention.Status | attention.Diagnosis | attention.Messages, Most: maxConcerns, Find: s.stoppedGroups},
			{For: attention.Status | attention.Diagnosis, Most: maxConcerns, Find: s.stuckPrograms},
		},
	}
}

func (s consumerService) ReportUse(ctx context.Context, request *warderv1.ReportUseRequest) (*warderv1.ReportUseResponse, error) {
	caller := rpc.CallerOf(ctx)
	report := consumer.Report{
		Identity: caller.Principal, ID: request.GetConsumer(), Sequence: request.GetSequence(),
		Host: request.GetHost(), Program: request.GetProgram(), Destination: request.GetDestination(),
		MaxAge: request.GetMaxAge().AsDuration(), Expires: request.GetExpires(), HasEnded: request.GetEnded(),
		SignIn: caller.SignIn.Source(caller.NotAfter()),
	}
	tags, err := s.consumers.Versions.TagsOf(report.Identity)
	if err != nil {
		return nil, err
	}
	for _, held := range request.GetSecrets() {
		secret, version, isValid := tags.Verify(held.GetName(), held.GetTag())
		if !isValid {
			return nil, fmt.Errorf("%w: no read of %q has returned this tag to the caller", rpc.ErrField, held.GetName())
		}
		handover := consumer.Handover{Copies: held.GetCopies(), Dependents: rpc.ConvertAll(held.GetDependents(), toDependent)}
		if len(handover.Dependents) > 0 && s.readable(ctx, &heldSecret{handle: secret, isValid: true}, mayGetToken(ctx)).Number == 0 {
			handover = handover.WithoutFailures()
		}
		report.Uses = append(report.Uses, consumer.Use{
			Secret: secret, Version: version, IsPending: held.GetPending(), Doubt: effect.OneLine(held.GetDetail()), Handover: handover,
			Fields: held.GetFields(),
		})
	}
	rpc.Release(ctx) // reports have a queue of their own
	if err := s.consumers.Report(ctx, report); err != nil {
		return nil, err
	}
	if report.HasEnded && len(request.GetGone()) == 0 { // it will not look at its neighbours any more
		return &warderv1.ReportUseResponse{}, nil
	}
	neighbours, err := s.consumers.Neighbours(ctx, report, request.GetGone())
	return &warderv1.ReportUseResponse{Neighbours: neighbours}, err
}

func (s consumerService) ListConsumers(ctx context.Context, _ *warderv1.ListConsumersRequest) (*warderv1.ListConsumersResponse, error) {
	secret, caller := AuthorizedCredential(ctx), rpc.CallerOf(ctx)
	rpc.Release(ctx)
	status, err := s.consumers.Status(ctx, secret)
	if err != nil {
		return nil, err
	}
	verdict, rotation := s.sources.store.Verdict(ctx, secret, status)
	expired, err := s.consumers.Expired(ctx, secret)
	if err != nil {
		return nil, err
	}
	latest, err := s.consumers.Versions.Active(ctx, secret)
	if err != nil {
		return nil, err
	}
	if latest.Version != status.Active {
		return s.ListConsumers(ctx, nil) // the source's step must belong to the same version as the consumers
	}
	response := &warderv1.ListConsumersResponse{
		Doubts: status.Doubts, ActiveVersion: status.Active.Number, AllClear: verdict.IsClear(), Source: s.sources.fromSource(ctx, rotation),
		Failure: verdict.Failure, Remedy: verdict.Remedy,
	}
	if status.Active.Number != 0 {
		response.ActiveCreatedAt = rpc.Timestamp(time.Unix(0, status.Active.Stored))
	}
	for _, e := range status.Entries {
		response.Total++
		if e.Blocks {
			response.Blocking++
		}
		if e.IsUntested {
			response.Untested++
		}
		if len(response.Consumers) < maxEntries && seesConsumer(&caller, e) {
			response.Consumers = append(response.Consumers, fromConsumer(e))
		}
	}
	if response.Blocking == 0 && len(status.Doubts) == 0 { // without an all-clear, callers expect a consumer or a doubt
		response.Doubts = verdict.Doubts()
	}
	for _, e := range expired {
		if len(response.Warnings) < maxConcerns && seesConsumer(&caller, e) {
			response.Warnings = append(response.Warnings, onlyExpired(e).Warning())
		}
	}
	return response, nil
}

// seesConsumer keeps the namespaces that share a secret from learning each other's programs.
func seesConsumer(caller *access.Caller, e consumer.Entry) bool {
	return caller.Sees(e.Secret.Namespace) || caller.Sees(e.Identity.Namespace)
}

func (s consumerService) ForgetConsumers(
	ctx context.Context, request *warderv1.ForgetConsumersRequest,
) (*warderv1.ForgetConsumersResponse, error) {
	secret, which := AuthorizedCredential(ctx), request.GetConsumer()
	isState := slices.Contains([]consumer.State{consumer.Silent, consumer.Unknown, consumer.Failed, consumer.Down}, consumer.State(which))
	entries, err := s.consumers.Forget(ctx, secret, func(e consumer.Entry) bool {
		if isState {
			return string(e.State) == which && (e.Blocks || e.State == consumer.Down) // it may stop its group
		}
		return e.ID == which || e.ID == "" && e.Identity.String() == which
	})
	if err == nil && len(entries) == 0 && !isState {
		err = fmt.Errorf("%w: %s has no consumer %q", consumer.ErrNothingToForget, secret, which)
	}
	if err == nil && len(entries) > 0 {
		err = s.sources.store.RenewPatience(ctx, secret)
	}
	response := &warderv1.ForgetConsumersResponse{}
	for _, e := range entries {
		response.Forgotten++
		if e.IsRunning {
			response.Running++
		}
	}
	return response, err
}

func (s consumerService) ForgetMissingReads(
	ctx context.Context, request *warderv1.ForgetMissingReadsRequest,
) (*warderv1.ForgetMissingReadsResponse, error) {
	return &warderv1.ForgetMissingReadsResponse{}, s.consumers.ForgetMissingReads(ctx, request.GetNode())
}

var consumerStates = rpc.Enum[warderv1.ConsumerState, consumer.State]{
	warderv1.ConsumerState_CONSUMER_STATE_CURRENT: consumer.Current, warderv1.ConsumerState_CONSUMER_STATE_OLD: consumer.Old,
	warderv1.ConsumerState_CONSUMER_STATE_SILENT: consumer.Silent, warderv1.ConsumerState_CONSUMER_STATE_UNKNOWN: consumer.Unknown,
	warderv1.ConsumerState_CONSUMER_STATE_FAILED: consumer.Failed, warderv1.ConsumerState_CONSUMER_STATE_DOWN: consumer.Down,
}

func toDependent(d *warderv1.Dependent) consumer.Dependent {
	return consumer.Dependent{
		Program: d.GetProgram(), Host: d.GetHost(), State: cmp.Or(consumerStates[d.GetState()], consumer.Unknown),
		Version: d.GetVersion(), Detail: effect.OneLine(d.GetDetail()),
	}
}

func fromConsumer(e consumer.Entry) *warderv1.Consumer {
	return &warderv1.Consumer{
		Namespace: e.Secret.Namespace.String(), Name: e.Secret.Name.String(), Identity: rpc.FromPrincipal(e.Identity), Id: e.ID,
		Host: e.Host, Program: e.Program, State: consumerStates.Wire(e.State), Version: e.Version.Number, Since: rpc.Timestamp(e.Since),
		Blocks: e.Blocks, Detail: e.Detail, Untested: e.IsUntested,
	}
}
