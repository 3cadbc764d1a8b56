package alerts

import (
	"context"
	"fmt"
	"math"
	"slices"

	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/daemon/alerts/watch"
	"warder/daemon/alerts/watch/detect"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/attention"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/exchangekey"
	"warder/daemon/trading/risk"
)

var (
	alertRead        = declare("alert.read", "read or list alerts, and their settings without the decoys", identity.Operator, identity.Workload)
	alertAcknowledge = policy.Declare(policy.ActionSpec{
		Name: "alert.acknowledge", Resources: []policy.ResourceType{policy.Namespace}, Principals: []identity.Kind{identity.Operator},
		ForEmergencies: true, Doc: "acknowledge an alert, which ends any throttling that it caused",
	})
	alertConfigure = declare("alert.configure",
		"mute alerts, set decoys, and set automatic responses, which can halt or disable the namespace's identities", identity.Operator)
)

func declare(name policy.Action, doc string, principals ...identity.Kind) policy.Action {
	return policy.Declare(policy.ActionSpec{Name: name, Resources: []policy.ResourceType{policy.Namespace}, Principals: principals, Doc: doc})
}

type alertService struct {
	alerts      *watch.Store
	credentials *exchangekey.Store
	identities  *registry.Registry
	halts       func() []risk.Halt
	observer    *Observer
}

func newAlertService(
	observer *Observer, credentials *exchangekey.Store, identities *registry.Registry, halts func() []risk.Halt,
) *rpc.Service {
	change := func(action policy.Action, judge access.Judge, fields int) access.Operation {
		return access.Operation{
			Action: action, Callers: access.Registered, Limit: ratelimit.Write, Resolve: rpc.NamespaceTarget, Judge: judge, JudgedFields: fields,
		}
	}
	s := alertService{observer.alerts, credentials, identities, halts, observer}
	return rpc.NewService[warderv1connect.AlertServiceHandler](warderv1connect.RegisterAlertServiceHandler, s, rpc.Rows{
		"ListAlerts": {
			Action: alertRead, Callers: access.Registered, Limit: ratelimit.Read, Resolve: rpc.NamespaceTarget,
			Asks: access.Asks{access.Shows: {alertRead}},
		},
		"GetAlert": {Action: alertRead, Callers: access.Registered, Limit: ratelimit.Read, Resolve: rpc.NamespaceTarget},
		"GetAlertSettings": {
			Action: alertRead, Callers: access.Registered, Limit: ratelimit.Read, Resolve: rpc.NamespaceTarget,
			Asks: access.Asks{access.Shows: {alertConfigure}},
		},
		"AcknowledgeAlert": change(alertAcknowledge, judgeAcknowledgement, 3),
		"MuteAlerts":       change(alertConfigure, judgeMute, 7),
		"SetAlertResponse": change(alertConfigure, judgeResponse, 7),
		"ReportAgent":      {Callers: access.Registered, Open: true, Limit: ratelimit.Read, Resolve: rpc.TargetByCaller(policy.Identity)},
		"SetDecoy":         change(alertConfigure, judgeDecoy, 3),
	})
}

var responses = rpc.Enum[warderv1.AlertResponse, watch.Response]{
	warderv1.AlertResponse_ALERT_RESPONSE_RECORD: watch.Record, warderv1.AlertResponse_ALERT_RESPONSE_NOTIFY: watch.Notify,
	warderv1.AlertResponse_ALERT_RESPONSE_THROTTLE: watch.Throttle, warderv1.AlertResponse_ALERT_RESPONSE_HALT: watch.Halt,
	warderv1.AlertResponse_ALERT_RESPONSE_SUSPEND: watch.Suspend,
}

func stateOf(a *watch.Alert) warderv1.AlertState {
	switch {
	case !a.Acknowledged.IsZero():
		return warderv1.AlertState_ALERT_STATE_ACKNOWLEDGED
	case a.Muted:
		return warderv1.AlertState_ALERT_STATE_MUTED
	}
	return warderv1.AlertState_ALERT_STATE_OPEN
}

func (s alertService) fromAlert(a *watch.Alert) *warderv1.Alert {
	message := &warderv1.Alert{
		Namespace: a.Namespace.String(), Id: a.ID, Kind: string(a.Kind), State: stateOf(a),
		Summary:    withCurrentAdvice(a.Summary, a.HaltAdvice, s.halts()),
		Identity:   rpc.FromOptionalPrincipal(a.Identity),
		Credential: a.Credential, Symbol: a.Symbol, RaisedAt: rpc.Timestamp(a.Raised), LastSeenAt: rpc.Timestamp(a.LastSeen), Count: a.Count,
		Response: responses.Wire(a.Response), Outcome: a.Outcome, AcknowledgedBy: rpc.FromOptionalPrincipal(a.AcknowledgedBy), AcknowledgedAt: rpc.Timestamp(a.Acknowledged), Note: a.Note,
	}
	for _, e := range a.Evidence {
		message.Evidence = append(message.Evidence, &warderv1.AlertEvidence{NodeId: e.Node, RequestId: e.Request, Time: rpc.Timestamp(e.Time)})
	}
	return message
}

func fromMute(m watch.Mute) *warderv1.AlertMute {
	return &warderv1.AlertMute{Kind: string(m.Kind), Identity: rpc.FromOptionalPrincipal(m.Identity), Until: rpc.Timestamp(m.Until), MutedBy: rpc.FromOptionalPrincipal(m.By)}
}

func namespaceOf(ctx context.Context) identity.Name { return rpc.AuthorizedResource(ctx).Namespace }

// readableNamespaces returns a test of whether the request's caller may read the alerts of a namespace.
func readableNamespaces(ctx context.Context) func(identity.Name) bool {
	known := map[identity.Name]bool{}
	return func(namespace identity.Name) bool {
		if _, isKnown := known[namespace]; !isKnown {
			known[namespace] = rpc.Permits(ctx, alertRead, policy.Resource{Type: policy.Namespace, Namespace: namespace})
		}
		return known[namespace]
	}
}

func (w *watcher) warnings(ctx context.Context) (warnings []attention.Condition) {
	mayRead, count := readableNamespaces(ctx), 0
	for _, a := range w.alerts.Open() {
		if a.Response != watch.Record && mayRead(a.Namespace) {
			count++
		}
	}
	if count > 0 {
		open := attention.New("read them with warder alert list, and acknowledge each with warder alert ack", "alerts are open (%d)", count)
		open.IsListed = true
		warnings = append(warnings, open)
	}
	return slices.Concat(warnings, attention.Notices(w.blockedBots(ctx)), w.unreviewedWarnings(ctx))
}

func (s alertService) ListAlerts(ctx context.Context, request *warderv1.ListAlertsRequest) (*warderv1.ListAlertsResponse, error) {
	own, mayRead := namespaceOf(ctx), readableNamespaces(ctx)
	searched := own
	if request.GetAllNamespaces() {
		searched = identity.Name{}
	}
	all, err := s.alerts.List(ctx, searched)
	if err != nil {
		return nil, err
	}
	all = slices.DeleteFunc(all, func(a watch.Alert) bool {
		return request.GetState() != warderv1.AlertState_ALERT_STATE_UNSPECIFIED && stateOf(&a) != request.GetState() || a.Namespace != own && !mayRead(a.Namespace)
	})
	newestFirst := func(a watch.Alert) string { return fmt.Sprintf("%019d %s", math.MaxInt64-a.Raised.UnixNano(), a.ID) }
	page, next, err := rpc.Paginate(all, request.GetPageSize(), request.GetPageToken(), newestFirst)
	response := &warderv1.ListAlertsResponse{NextPageToken: next}
	for i := range page {
		response.Alerts = append(response.Alerts, s.fromAlert(&page[i]))
	}
	return response, err
}

func (s alertService) GetAlert(ctx context.Context, request *warderv1.GetAlertRequest) (*warderv1.GetAlertResponse, error) {
	a, err := s.alerts.Get(ctx, namespaceOf(ctx), request.GetId())
	return &warderv1.GetAlertResponse{Alert: s.fromAlert(&a)}, err
}

func (s alertService) AcknowledgeAlert(ctx context.Context, request *warderv1.AcknowledgeAlertRequest) (*warderv1.AcknowledgeAlertResponse, error) {
	a, err := s.alerts.Acknowledge(ctx, namespaceOf(ctx), request.GetId(), rpc.CallerOf(ctx).Principal, request.GetNote())
	return &warderv1.AcknowledgeAlertResponse{Alert: s.fromAlert(&a)}, err
}

var errEmptyNamespace = problem.Public(problem.NotFound, "the namespace has no identity and no credential, so it can have no alerts",
	problem.Hint("name the namespace of your bots with --namespace"))

func (s alertService) checkNotEmpty(ctx context.Context, namespace identity.Name) error {
	for known := range s.identities.All() {
		if known.Principal.Namespace == namespace {
			return nil
		}
	}
	all, err := s.credentials.List(ctx, namespace)
	if err == nil && len(all) == 0 {
		err = fmt.Errorf("%w: %s", errEmptyNamespace, namespace)
	}
	return err
}

// toSelector refuses an empty namespace, and an identity of the namespace that does not exist, unless the request removes a setting.
func (s alertService) toSelector(ctx context.Context, kind string, who *warderv1.Principal, isRemoval bool) (selector watch.Selector, err error) {
	if selector.Kind = detect.Kind(kind); who == nil && isRemoval {
		return selector, nil
	} else if who == nil {
		return selector, s.checkNotEmpty(ctx, namespaceOf(ctx))
	}
	if selector.Identity, err = rpc.ToPrincipal(who); err == nil && !isRemoval && selector.Identity.Namespace == namespaceOf(ctx) {
		_, err = s.identities.Get(selector.Identity)
	}
	return selector, err
}

func (s alertService) MuteAlerts(ctx context.Context, request *warderv1.MuteAlertsRequest) (*warderv1.MuteAlertsResponse, error) {
	duration := request.GetDuration().AsDuration()
	selector, err := s.toSelector(ctx, request.GetKind(), request.GetIdentity(), duration == 0)
	if err != nil {
		return nil, err
	}
	mute, err := s.alerts.Mute(ctx, namespaceOf(ctx), selector, duration, rpc.CallerOf(ctx).Principal)
	if duration == 0 {
		return &warderv1.MuteAlertsResponse{}, err
	}
	return &warderv1.MuteAlertsResponse{Mute: fromMute(mute)}, err
}

func (s alertService) SetAlertResponse(ctx context.Context, request *warderv1.SetAlertResponseRequest) (_ *warderv1.SetAlertResponseResponse, err error) {
	rule := watch.Rule{Response: responses[request.GetResponse()]}
	if rule.Selector, err = s.toSelector(ctx, request.GetKind(), request.GetIdentity(), rule.Response == ""); err != nil {
		return nil, err
	}
	return &warderv1.SetAlertResponseResponse{}, s.alerts.SetRule(ctx, namespaceOf(ctx), rule)
}

func (s alertService) SetDecoy(ctx context.Context, request *warderv1.SetDecoyRequest) (*warderv1.SetDecoyResponse, error) {
	name, err := identity.ParseName(request.GetName())
	if err == nil && request.GetDecoy() {
		_, err = s.credentials.Get(ctx, credential.Handle{Namespace: namespaceOf(ctx), Name: name})
	}
	if err != nil {
		return nil, err
	}
	return &warderv1.SetDecoyResponse{}, s.alerts.SetDecoy(ctx, namespaceOf(ctx), name, request.GetDecoy())
}

func (s alertService) GetAlertSettings(ctx context.Context, _ *warderv1.GetAlertSettingsRequest) (*warderv1.GetAlertSettingsResponse, error) {
	settings, err := s.alerts.Settings(ctx, namespaceOf(ctx))
	response := &warderv1.GetAlertSettingsResponse{}
	for _, d := range detect.Kinds() {
		response.Kinds = append(response.Kinds, &warderv1.AlertKind{Name: string(d.Kind), Description: d.Text, Response: responses.Wire(settings.ResponseTo(watch.Selector{Kind: d.Kind}))})
	}
	for _, r := range settings.Rules {
		response.Rules = append(response.Rules, &warderv1.AlertRule{Kind: string(r.Kind), Identity: rpc.FromOptionalPrincipal(r.Identity), Response: responses.Wire(r.Response)})
	}
	response.Mutes = rpc.ConvertAll(settings.Mutes, fromMute)
	if rpc.Permits(ctx, alertConfigure, rpc.AuthorizedResource(ctx)) {
		response.Decoys = rpc.ConvertAll(settings.Decoys, identity.Name.String)
	}
	return response, err
}
