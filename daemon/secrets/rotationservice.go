package secrets

import (
	"cmp"
	"context"
	"slices"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/product"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/secrets/consumer"
	"warder/daemon/secrets/credential"
	"warder/daemon/secrets/database"
	"warder/daemon/secrets/keycheck"
	"warder/daemon/secrets/keyschedule"
	"warder/daemon/secrets/signingkey"
)

// maxEntries bounds each list of the status.
const maxEntries = 1000

type rotationService struct {
	checks    *keycheck.Checker
	schedules *keyschedule.Schedules
	consumers *consumer.Tracker
	sources   sourceService
	clock     func() time.Time
}

func newRotationService(s rotationService) *rpc.Service {
	keyTarget := func(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
		return KeyTarget(ctx, s.schedules.Keys, caller, message)
	}
	return rpc.NewService[warderv1connect.RotationServiceHandler](warderv1connect.RegisterRotationServiceHandler, s, rpc.Rows{
		"GetRotationStatus": {
			Action: policy.SystemStatus, Callers: access.Registered, Limit: ratelimit.Admin, Resolve: rpc.ClusterTarget,
			Asks: access.Asks{access.Shows: {policy.CredentialRead, policy.KeyRead, databaseRead}},
		},
		"CheckCredential": {
			Action: policy.CredentialRotate, Callers: access.Registered, Limit: ratelimit.Write, Resolve: rpc.TargetByName(policy.Credential),
			Judge: access.Neutral, JudgedFields: 2, Product: product.Trading,
		},
		"SetKeySchedule": {
			Action: policy.KeyRotate, Callers: access.Registered, Limit: ratelimit.Write, Resolve: keyTarget, Judge: setsSchedule,
			JudgedFields: 3,
		},
		"SetDatabaseSchedule": {
			Action: databaseWrite, Callers: access.Registered, Limit: ratelimit.Write, Resolve: rpc.TargetByName(policy.Database),
			Judge: access.Replacing(database.PeriodIn, changesSchedule), JudgedFields: 3,
		},
	}).ForWorkloads("CheckCredential")
}

// hides reports whether an object is outside the requested namespace, or the caller may not read it. An empty filter means all namespaces.
func hides(ctx context.Context, filter string, kind policy.ResourceType, namespace, name identity.Name) bool {
	action := policy.CredentialRead
	if kind == policy.Key {
		action = policy.KeyRead
	}
	return filter != "" && filter != namespace.String() || !rpc.Permits(ctx, action, policy.Resource{Type: kind, Namespace: namespace, Name: name})
}

func (s rotationService) visible(ctx context.Context, namespace string) ([]keycheck.KeyCheck, []keyschedule.Schedule, error) {
	checks, err := s.checks.Results(ctx)
	if err != nil {
		return nil, nil, err
	}
	schedules, err := s.schedules.List(ctx)
	checks = slices.DeleteFunc(checks, func(k keycheck.KeyCheck) bool {
		return hides(ctx, namespace, policy.Credential, k.Credential.Namespace, k.Credential.Name)
	})
	return checks, slices.DeleteFunc(schedules, func(s keyschedule.Schedule) bool {
		return hides(ctx, namespace, policy.Key, s.Namespace, s.Name)
	}), err
}

func (s rotationService) GetRotationStatus(ctx context.Context, request *warderv1.GetRotationStatusRequest) (*warderv1.GetRotationStatusResponse, error) {
	checks, schedules, err := s.visible(ctx, request.GetNamespace())
	if err != nil {
		return nil, err
	}
	now, response := s.clock(), &warderv1.GetRotationStatusResponse{}
	slices.SortFunc(checks, func(a, b keycheck.KeyCheck) int { return cmp.Compare(a.Credential.String(), b.Credential.String()) })
	slices.SortFunc(schedules, func(a, b keyschedule.Schedule) int { return a.Next().Compare(b.Next()) })
	urgentFirst(checks, func(k keycheck.KeyCheck) bool { return len(k.Concerns(now)) > 0 || !k.RefusedRotation.Time.IsZero() })
	response.ExchangeKeys = rpc.ConvertAll(checks[:min(len(checks), maxEntries)], s.fromCheck)
	response.Schedules = rpc.ConvertAll(schedules[:min(len(schedules), maxEntries)], s.fromSchedule)
	for _, count := range []int{len(checks), len(schedules)} {
		response.Omitted += uint32(max(count-maxEntries, 0)) //nolint:gosec // a count of records in memory
	}
	if err := s.addExpiring(ctx, request.GetNamespace(), response); err != nil {
		return nil, err
	}
	if err := s.addSources(ctx, request.GetNamespace(), response); err != nil {
		return nil, err
	}
	return response, s.addConsumers(ctx, request.GetNamespace(), response)
}

func (s rotationService) addExpiring(ctx context.Context, namespace string, response *warderv1.GetRotationStatusResponse) error {
	found, err := s.sources.credentials.Expiring(ctx, s.clock())
	for _, c := range found {
		if hides(ctx, namespace, policy.Credential, c.Handle.Namespace, c.Handle.Name) {
			continue
		}
		appendOrCount(&response.ExpiringSecrets, &warderv1.ExpiringSecret{
			Namespace: c.Handle.Namespace.String(), Name: c.Handle.Name.String(),
			Version: c.ActiveVersion, ExpiresAt: rpc.Timestamp(c.Expires),
		}, &response.Omitted)
	}
	return err
}

func (s rotationService) addSources(ctx context.Context, namespace string, response *warderv1.GetRotationStatusResponse) error {
	sources, listErr := s.sources.visible(ctx, namespace)
	urgentFirst(sources, func(s *warderv1.Source) bool { return s.GetRemedy() != "" || len(s.GetWaitsFor()) > 0 })
	for _, source := range sources {
		appendOrCount(&response.Sources, source, &response.Omitted)
	}
	databases, err := s.sources.store.Databases.Databases(ctx, identity.Name{})
	for _, d := range databases {
		isListed := d.Schedule.Every > 0 && (namespace == "" || namespace == d.Namespace.String())
		if isListed && rpc.Permits(ctx, databaseRead, policy.Resource{Type: policy.Namespace, Namespace: d.Namespace}) {
			appendOrCount(&response.DatabaseSchedules, s.fromDatabaseSchedule(d), &response.Omitted)
		}
	}
	if listErr != nil {
		return listErr
	}
	return err
}

func (s rotationService) SetDatabaseSchedule(
	ctx context.Context, request *warderv1.SetDatabaseScheduleRequest,
) (*warderv1.SetDatabaseScheduleResponse, error) {
	d, err := s.sources.store.Databases.SetSchedule(ctx, beginAtDatabase(ctx), request.GetEvery().AsDuration())
	return &warderv1.SetDatabaseScheduleResponse{Schedule: s.fromDatabaseSchedule(d)}, err
}

func (s rotationService) fromDatabaseSchedule(d database.Database) *warderv1.KeySchedule {
	now := s.clock()
	return &warderv1.KeySchedule{
		Namespace: d.Namespace.String(), Name: d.Name.String(), Every: optionalDuration(d.Schedule.Every),
		NextAt: rpc.Timestamp(d.NextRotation(now)), Due: d.NextRotation(now).Equal(now),
		Failure: fromFailure(keycheck.Failure{Time: d.Schedule.Failed, Message: d.Schedule.Failure}),
	}
}

func (s rotationService) addConsumers(ctx context.Context, namespace string, response *warderv1.GetRotationStatusResponse) (err error) {
	rpc.Release(ctx)
	if response.Doubts, err = s.consumers.Collect(ctx); err != nil {
		return err
	}
	entries, err := s.consumers.List(ctx, credential.Handle{})
	caller, isHidden := rpc.CallerOf(ctx), map[credential.Handle]bool{}
	type reader struct {
		secret credential.Handle
		who    identity.Principal
	}
	isListed := map[reader]bool{}
	for _, e := range entries {
		if _, isKnown := isHidden[e.Secret]; !isKnown {
			isHidden[e.Secret] = hides(ctx, namespace, policy.Credential, e.Secret.Namespace, e.Secret.Name)
		}
		isOld := e.Blocks || e.Version != e.Active
		if isHidden[e.Secret] || !seesConsumer(&caller, e) || e.ID == "" && !isOld {
			continue
		}
		c := fromConsumer(e)
		appendOrCount(&response.Consumers, c, &response.OmittedConsumers)
		if isOld && !isListed[reader{e.Secret, e.Identity}] {
			isListed[reader{e.Secret, e.Identity}] = true
			appendOrCount(&response.OldVersionReaders, &warderv1.OldVersionReader{
				Namespace: c.Namespace, Name: c.Name, Reader: c.Identity, Version: c.Version, ActiveVersion: e.Active.Number, ReadAt: c.Since,
			}, &response.Omitted)
		}
	}
	return err
}

func appendOrCount[Item any](list *[]Item, item Item, omitted *uint32) {
	if len(*list) < maxEntries {
		*list = append(*list, item)
	} else {
		*omitted++
	}
}

// urgentFirst moves the urgent items to the front, keeps their order, and returns their number.
func urgentFirst[Item any](items []Item, isUrgent func(Item) bool) int {
	urgent := slices.DeleteFunc(slices.Clone(items), func(item Item) bool { return !isUrgent(item) })
	others := slices.DeleteFunc(slices.Clone(items), isUrgent)
	copy(items, slices.Concat(urgent, others))
	return len(urgent)
}

func (s rotationService) CheckCredential(ctx context.Context, _ *warderv1.CheckCredentialRequest) (*warderv1.CheckCredentialResponse, error) {
	check, err := s.checks.Check(ctx, AuthorizedCredential(ctx))
	return &warderv1.CheckCredentialResponse{Key: s.fromCheck(check)}, err
}

func (s rotationService) SetKeySchedule(ctx context.Context, request *warderv1.SetKeyScheduleRequest) (*warderv1.SetKeyScheduleResponse, error) {
	key := rpc.AuthorizedObject[signingkey.Key](ctx)
	if request.GetEvery() == nil {
		schedule, err := s.schedules.Remove(ctx, key)
		return &warderv1.SetKeyScheduleResponse{Schedule: s.fromSchedule(schedule)}, err
	}
	schedule, err := s.schedules.Set(ctx, key, request.GetEvery().AsDuration())
	return &warderv1.SetKeyScheduleResponse{Schedule: s.fromSchedule(schedule)}, err
}

func (s rotationService) fromCheck(k keycheck.KeyCheck) *warderv1.ExchangeKey {
	message := &warderv1.ExchangeKey{
		Namespace: k.Credential.Namespace.String(), Name: k.Credential.Name.String(), Version: k.Version, AcceptedAt: rpc.Timestamp(k.Accepted),
		Environment: k.Environment, Permissions: k.Rights.Permissions, Addresses: k.Rights.Addresses, ExpiresAt: rpc.Timestamp(k.Rights.Expires),
		Due: k.IsDue(s.clock()), Failure: fromFailure(k.Failure), RefusedRotation: fromFailure(k.RefusedRotation),
	}
	if k.Rights.IsKnown {
		message.MayWithdraw = &k.Rights.MayWithdraw
	}
	return message
}

func (s rotationService) fromSchedule(schedule keyschedule.Schedule) *warderv1.KeySchedule {
	return &warderv1.KeySchedule{
		Namespace: schedule.Namespace.String(), Name: schedule.Name.String(), ActiveVersion: schedule.Active.Number,
		NextAt: rpc.Timestamp(schedule.Next()), Due: schedule.IsDue(s.clock()), Failure: fromFailure(schedule.Failure),
		Every: optionalDuration(schedule.Every),
	}
}

func fromFailure(f keycheck.Failure) *warderv1.RotationFailure {
	if f.Time.IsZero() {
		return nil
	}
	return &warderv1.RotationFailure{Time: rpc.Timestamp(f.Time), Message: f.Message, Unclear: f.IsUnclear}
}
