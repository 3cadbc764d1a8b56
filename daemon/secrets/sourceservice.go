package secrets

import (
	"context"
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/effect"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/secrets/consumer"
	"warder/daemon/secrets/credential"
	"warder/daemon/secrets/rotation"
	"warder/daemon/secrets/rotation/machine"
	"warder/internal/hours"
	"warder/keystore/kv"
)

type sourceService struct {
	store       *rotation.Store
	credentials *credential.Store
	policies    *policy.Store
}

func newSourceService(s sourceService) *rpc.Service {
	secret := rpc.TargetByName(policy.Credential)
	change := func(action policy.Action, judge access.Judge, fields int) access.Operation {
		return access.Operation{
			Action: action, Callers: access.Registered, Limit: ratelimit.Write, Resolve: secret,
			Judge: access.Replacing(sourceSettings, judge), JudgedFields: fields,
		}
	}
	put := change(rotationConfigure, access.Both(judgeSource, judgeNewSecret), 12)
	put.Resolve = newSourceTarget
	put.Asks = access.Asks{
		access.MayNeedElsewhere: {databaseWrite, roleWrite}, access.MayNeed: {policy.CredentialRotate, policy.CredentialWrite},
	}
	return rpc.NewService[warderv1connect.SourceServiceHandler](warderv1connect.RegisterSourceServiceHandler, s, rpc.Rows{
		"PutSource":         put,
		"DeleteSource":      change(rotationConfigure, access.Always(endsSource), 2),
		"SetSecretSchedule": change(policy.CredentialRotate, changesSchedule, 4),
		"StartRotation":     change(policy.CredentialRotate, judgeRotation, 8),
		"ChangeRotation":    change(policy.CredentialRotate, access.Replacing(credentialSettings, judgeRotation), 3),
		"GetSource":         {Action: policy.CredentialRead, Callers: access.Registered, Limit: ratelimit.Read, Resolve: secret},
		"ListSources": {
			Action: policy.CredentialRead, Callers: access.Registered, Limit: ratelimit.Read, Resolve: rpc.NamespaceTarget,
			Asks: access.Asks{access.Shows: {policy.CredentialRead}},
		},
		"WaitForRotationStep": {Action: rotationRun, Callers: access.Registered, Limit: ratelimit.Read, Resolve: secret, IsLongPoll: true},
		"ReportRotationStep":  {Action: rotationRun, Callers: access.Registered, Limit: ratelimit.Write, Resolve: secret},
		"ClaimRotationStep": {
			Action: rotationRun, Callers: access.Registered, Limit: ratelimit.Write, Resolve: s.claimTarget,
			Asks: access.Asks{access.MayNeed: {policy.CredentialReveal}},
		},
	}).WithSteps(rpc.NewStep(s.putInPlan)).ForWorkloads("SetSecretSchedule", "StartRotation", "ChangeRotation")
}

func sourceSettings(tx *kv.Tx, namespace, name identity.Name) (rotation.Settings, error) {
	r, _, err := rotation.Find(tx, credential.Handle{Namespace: namespace, Name: name})
	return r.Settings, err
}

// judgeRotation lets a cancellation pass as a rollback does, because the way back must be quick.
func judgeRotation(_ context.Context, _ *kv.Tx, change *access.Change) error {
	start, _ := change.Message.(*warderv1.StartRotationRequest)
	request, _ := change.Message.(*warderv1.ChangeRotationRequest)
	switch asked := request.GetChange(); {
	case start.GetRevokeAfter() != nil, start.GetExposedTo() != nil, asked == warderv1.RotationChange_ROTATION_CHANGE_FINISH:
		change.Add(effect.Interrupts("revokes a value that running programs may still use"))
	case start.GetAcceptLosses():
		change.Add(effect.Interrupts("gives running programs a login that may lack rights"))
	case asked == warderv1.RotationChange_ROTATION_CHANGE_CONFIRM:
		change.Add(effect.Interrupts("gives running programs a value that may be revoked"))
	}
	return nil
}

// judgeSource also asks for the right to the database role, because the secret's readers get the role's rights. A workload
// may change a source that keeps its role with the right to set a schedule, which includes an operator's approval.
func judgeSource(_ context.Context, tx *kv.Tx, change *access.Change) error {
	change.AddQuoting("", setsSource)
	secret, name := change.Target.Resource, change.Target.Object.(rotation.Settings).Role
	stored, _ := sourceSettings(tx, secret.Namespace, secret.Name) // the handler reports a damaged record
	switch {
	case name.IsZero():
	case name == stored.Role && change.Caller.Principal.Kind == identity.Workload:
		change.Needs = append(change.Needs, access.Permission{Action: policy.CredentialRotate, Resource: secret})
	default:
		needRole(change, name)
	}
	return nil
}

func newSourceTarget(_ context.Context, _ access.Caller, message any) (target access.Target, err error) {
	given := message.(*warderv1.PutSourceRequest).GetSettings()
	settings := rotation.Settings{
		Fields: given.GetFields(), Every: given.GetEvery().AsDuration(), Overlap: given.GetOverlap().AsDuration(),
		RevokeAfter: given.GetRevokeAfter().AsDuration(), URLParameters: given.GetUrlParameters(),
		IgnoreSilentAfter: given.GetIgnoreSilentAfter().AsDuration(),
	}
	target.Resource, err = rpc.NamedResource(policy.Credential, message)
	if err == nil && given.GetDatabaseRole() != "" {
		settings.Role, err = identity.ParseName(given.GetDatabaseRole())
	}
	if err == nil {
		settings.Window, err = rotation.ParseWindow(given.GetWindow())
	}
	target.Object = settings
	return target, err
}

func (s sourceService) PutSource(ctx context.Context, request *warderv1.PutSourceRequest) (*warderv1.PutSourceResponse, error) {
	rpc.Release(ctx) // a server can be slow
	return s.put(ctx, !request.GetNoCheck(), s.store.FieldNotes)
}

// putInPlan makes no trial, because all steps of a plan share one deadline. Each rotation makes its own.
func (s sourceService) putInPlan(ctx context.Context, _ *warderv1.PutSourceRequest) (*warderv1.PutSourceResponse, error) {
	return s.put(ctx, false, func(ctx context.Context, r *rotation.Record) []string {
		if r.Active.IsManaged || r.IsRunning() {
			return nil
		}
		return rpc.ConvertAll(s.store.CheckFields(ctx, r), rotation.FieldProblem.String)
	})
}

func (s sourceService) put(
	ctx context.Context, triesFirst bool, fieldNotes func(context.Context, *rotation.Record) []string,
) (*warderv1.PutSourceResponse, error) {
	settings := rpc.AuthorizedObject[rotation.Settings](ctx)
	r, warnings, err := s.store.Put(ctx, AuthorizedCredential(ctx), settings, s.createMissing(ctx), triesFirst)
	if err != nil {
		return nil, err
	}
	warnings = slices.Concat(warnings, s.scheduleWarnings(ctx, r), fieldNotes(ctx, r))
	return &warderv1.PutSourceResponse{Source: s.fromSource(ctx, r), Warnings: warnings, ReplacedFields: r.ExistingFields()}, nil
}

func (s sourceService) SetSecretSchedule(
	ctx context.Context, request *warderv1.SetSecretScheduleRequest,
) (*warderv1.SetSecretScheduleResponse, error) {
	var window *hours.Hours
	if request.Window != nil {
		parsed, err := rotation.ParseWindow(request.GetWindow())
		if err != nil {
			return nil, err
		}
		window = &parsed
	}
	if request.GetEvery() != nil {
		if err := s.store.Losses(ctx, AuthorizedCredential(ctx)); err != nil {
			return nil, err
		}
	}
	r, err := s.store.SetSchedule(ctx, AuthorizedCredential(ctx), request.GetEvery().AsDuration(), window)
	if err != nil {
		return nil, err
	}
	return &warderv1.SetSecretScheduleResponse{Source: s.fromSource(ctx, r), Warnings: s.scheduleWarnings(ctx, r)}, nil
}

func (s sourceService) scheduleWarnings(ctx context.Context, r *rotation.Record) (warnings []string) {
	if r.Settings.Every == 0 {
		return nil
	}
	warnings = s.probeWarnings(ctx, r)
	if r.Settings.RevokeAfter > 0 || r.Settings.IgnoreSilentAfter > 0 {
		return warnings
	}
	status, _ := s.store.Consumers.Status(ctx, r.Secret) // the schedule is stored, and a rotation that waits gets an alert
	cannotReport := func(e consumer.Entry) bool { return e.ID == "" && !e.IsPersonal && !r.HasRevoked(e.Version.Number) }
	if at := slices.IndexFunc(status.Entries, cannotReport); at >= 0 {
		warnings = append(warnings, fmt.Sprintf("readers such as %s cannot report their switch, so each rotation waits for "+
			"warder rotation forget; for pods, run warder agent kubernetes with --restart; for programs that reread the secret, run "+
			"warder rotation source %s --ignore-silent-after 1d, which breaks a program that reads it only once",
			status.Entries[at].Identity, r.Secret))
	}
	return warnings
}

func (s sourceService) DeleteSource(ctx context.Context, _ *warderv1.DeleteSourceRequest) (*warderv1.DeleteSourceResponse, error) {
	r, err := s.store.Delete(ctx, AuthorizedCredential(ctx))
	if err != nil {
		return nil, err
	}
	return &warderv1.DeleteSourceResponse{Warnings: r.Unrevoked()}, nil
}

func (s sourceService) GetSource(ctx context.Context, _ *warderv1.GetSourceRequest) (*warderv1.GetSourceResponse, error) {
	r, err := s.store.Get(ctx, AuthorizedCredential(ctx))
	return &warderv1.GetSourceResponse{Source: s.fromSource(ctx, r)}, err
}

func (s sourceService) ListSources(ctx context.Context, request *warderv1.ListSourcesRequest) (*warderv1.ListSourcesResponse, error) {
	all, err := s.visible(ctx, request.GetNamespace())
	if err != nil {
		return nil, err
	}
	page, next, err := rpc.Paginate(all, request.GetPageSize(), request.GetPageToken(), (*warderv1.Source).GetName)
	return &warderv1.ListSourcesResponse{Sources: page, NextPageToken: next}, err
}

func (s sourceService) visible(ctx context.Context, namespace string) (sources []*warderv1.Source, _ error) {
	all, err := s.store.List(ctx)
	for _, r := range all {
		if !hides(ctx, namespace, policy.Credential, r.Secret.Namespace, r.Secret.Name) {
			sources = append(sources, s.fromSource(ctx, r))
		}
	}
	return sources, err
}

func (s sourceService) StartRotation(ctx context.Context, request *warderv1.StartRotationRequest) (*warderv1.StartRotationResponse, error) {
	exposedTo, err := rpc.ToOptionalPrincipal(request.GetExposedTo())
	if request.GetExposedTo().GetKind() == warderv1.PrincipalKind_PRINCIPAL_KIND_NODE {
		exposedTo, err = removedNode(request.GetExposedTo().GetName())
	}
	if err != nil {
		return nil, err
	}
	r, err := s.store.Start(ctx, AuthorizedCredential(ctx), rotation.Request{
		ExposedTo: exposedTo, RevokeAfter: request.GetRevokeAfter().AsDuration(), AcceptsLosses: request.GetAcceptLosses(),
	})
	return &warderv1.StartRotationResponse{Source: s.fromSource(ctx, r)}, err
}

// probeWarnings names no program, because the caller may lack the right to list them.
func (s sourceService) probeWarnings(ctx context.Context, r *rotation.Record) []string {
	entries, _ := s.store.Consumers.List(ctx, r.Secret) // it is only advice
	if r.Settings.Role.IsZero() || !slices.ContainsFunc(entries, func(e consumer.Entry) bool { return e.IsUntested }) {
		return nil
	}
	return []string{"a program has no probe, so it loses its login if it ignores a reload and rarely connects; give its agent --ready"}
}

func (s sourceService) ChangeRotation(
	ctx context.Context, request *warderv1.ChangeRotationRequest,
) (*warderv1.ChangeRotationResponse, error) {
	change := map[warderv1.RotationChange]func(context.Context, credential.Handle) (*rotation.Record, error){
		warderv1.RotationChange_ROTATION_CHANGE_FINISH: s.store.Finish, warderv1.RotationChange_ROTATION_CHANGE_CANCEL: s.store.Cancel,
		warderv1.RotationChange_ROTATION_CHANGE_CONFIRM: s.store.Confirm,
	}[request.GetChange()]
	r, err := change(ctx, AuthorizedCredential(ctx))
	return &warderv1.ChangeRotationResponse{Source: s.fromSource(ctx, r)}, err
}

var (
	rotationSteps = rpc.Enum[warderv1.RotationStep, machine.Step]{
		warderv1.RotationStep_ROTATION_STEP_CREATING: machine.Creating, warderv1.RotationStep_ROTATION_STEP_TESTING: machine.Testing,
		warderv1.RotationStep_ROTATION_STEP_WAITING: machine.Waiting, warderv1.RotationStep_ROTATION_STEP_RETESTING: machine.Retesting,
		warderv1.RotationStep_ROTATION_STEP_REVOKING: machine.Revoking, warderv1.RotationStep_ROTATION_STEP_CONFIRMING: machine.Confirming,
		warderv1.RotationStep_ROTATION_STEP_VERIFYING_REVOKED: machine.VerifyingRevoked,
		warderv1.RotationStep_ROTATION_STEP_VERIFYING_ACTIVE:  machine.VerifyingActive,
		warderv1.RotationStep_ROTATION_STEP_RETURNING:         machine.Returning,
		warderv1.RotationStep_ROTATION_STEP_PROBING:           machine.Probing,
		warderv1.RotationStep_ROTATION_STEP_TESTING_OLD:       machine.TestingOld,
		warderv1.RotationStep_ROTATION_STEP_LOCKING:           machine.Locking,
		warderv1.RotationStep_ROTATION_STEP_PROBING_LOCKED:    machine.ProbingLocked,
		warderv1.RotationStep_ROTATION_STEP_UNLOCKING:         machine.Unlocking,
		warderv1.RotationStep_ROTATION_STEP_PROBING_UNLOCKED:  machine.ProbingUnlocked,
	}
	rotationOutcomes = rpc.Enum[warderv1.RotationOutcome, machine.Outcome]{
		warderv1.RotationOutcome_ROTATION_OUTCOME_DONE: machine.Done, warderv1.RotationOutcome_ROTATION_OUTCOME_CANCELLED: machine.Cancelled,
		warderv1.RotationOutcome_ROTATION_OUTCOME_FAILED: machine.Failed, warderv1.RotationOutcome_ROTATION_OUTCOME_RESTORED: machine.Restored,
	}
)

// fromSource returns nil for nil.
func (s sourceService) fromSource(ctx context.Context, r *rotation.Record) *warderv1.Source {
	if r == nil {
		return nil
	}
	now := s.store.Clock()
	message := &warderv1.Source{
		Namespace: r.Secret.Namespace.String(), Name: r.Secret.Name.String(), Summary: r.Summary(now), Remedy: r.Remedy(now),
		Step: rotationSteps.Wire(r.Step), Outcome: rotationOutcomes.Wire(r.Outcome), FormerLogin: r.Former,
		EndedAt: rpc.Timestamp(r.Ended), NextAt: rpc.Timestamp(r.Next(now)), Late: r.IsLate(now),
		Settings: &warderv1.SourceSettings{
			DatabaseRole: r.Settings.Role.String(), Fields: r.Settings.Fields, Every: optionalDuration(r.Settings.Every),
			Overlap: optionalDuration(r.Settings.Overlap), RevokeAfter: optionalDuration(r.Settings.RevokeAfter),
			UrlParameters: r.Settings.URLParameters, Window: r.Settings.Window.String(),
			IgnoreSilentAfter: optionalDuration(r.Settings.IgnoreSilentAfter),
		},
	}
	message.FormerLoginStatement, message.FormerLoginHolders = s.endOfFormer(ctx, r)
	if obstacle := s.store.Obstacle(ctx, r); obstacle != nil {
		message.Summary, message.Remedy, message.NextAt = "no rotation can start: "+obstacle.Problem, obstacle.Remedy, nil
	}
	failures, _ := s.store.Consumers.Failures(ctx, r.Secret) // the waiting step reports the error
	facts := rotation.Facts{Entries: failures, Rotation: r, Needing: r.LockTest.Needing, Now: now}
	if verdict := rotation.Judge(facts); verdict.HasFailedProgram {
		message.Failure, message.Remedy = verdict.Failure, verdict.Remedy
	}
	if rpc.Sees(ctx, r.Secret.Namespace) { // see [seesConsumer]
		if message.GetFailure() != "" && r.NeededBy() != "" {
			message.Failure += "; the old login is used by " + r.NeededBy()
		}
		message.Warnings = slices.Concat(r.Warnings(), brokenCopies(ctx, r), s.store.SettingNotices(ctx, r))
		message.WaitsFor = waitsFor(ctx, r)
	}
	return message
}

func optionalDuration(d time.Duration) *durationpb.Duration {
	if d == 0 {
		return nil
	}
	return durationpb.New(d)
}
