package alerts

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"warder/daemon/alerts/notify"
	"warder/daemon/alerts/watch"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/approval"
	"warder/daemon/trading/risk"
)

const (
	// alertNews is how long after it was raised an open alert is still worth a new message.
	alertNews = 24 * time.Hour
	// outcomeWait is how long a message waits for the outcome of its alert's response.
	outcomeWait = 15 * time.Second
)

type sources struct {
	alerts    *watch.Store
	controls  *risk.Controls
	approvals *approval.Store
	clock     func() time.Time
}

func (s sources) events(ctx context.Context) (events []notify.Event, err error) {
	for _, a := range s.alerts.Open() {
		if age := s.clock().Sub(a.Raised); a.Response != watch.Record && (!a.AwaitsResponse() || age > outcomeWait) {
			a.Summary = withCurrentAdvice(a.Summary, a.HaltAdvice, s.controls.Halts.All()) // a message can be late
			event := alertEvent(&a)
			event.IsOld = age >= alertNews
			events = append(events, event)
		}
	}
	for _, h := range s.controls.Halts.All() {
		events = append(events, haltEvent(&h))
	}
	pending, err := s.approvals.Pending(ctx)
	for i := range pending {
		if !pending[i].Entry.IsQuiet() {
			events = append(events, approvalEvent(&pending[i]))
		}
	}
	return events, err
}

func alertEvent(a *watch.Alert) notify.Event {
	return notify.Event{Namespaces: []identity.Name{a.Namespace},
		ID: notify.EventID(notify.Alert, a.Namespace, a.ID), Event: notify.Alert, Time: a.Raised,
		Title: fmt.Sprintf("Warder: alert %s in %s", a.Kind, a.Namespace),
		Text:  fmt.Sprintf("%s\nwarder alert show %s/%s", strings.TrimSpace(a.Summary+" "+a.Outcome), a.Namespace, a.ID),
		Details: map[string]string{
			"namespace": a.Namespace.String(), "alert": a.ID, "kind": string(a.Kind), "identity": nameOf(a.Identity), "credential": a.Credential, "response": string(a.Response),
		},
	}
}

func haltEvent(h *risk.Halt) notify.Event {
	event, title, allowed := notify.Halt, "Warder: trading is halted", "Bots can only cancel."
	var next string
	if h.ByLossLimit {
		event, title, next = notify.LossLimit, "Warder: the daily loss limit is reached", "\nTo trade on, and count the day's loss anew: "+resumeCommand(h)
	}
	if h.ByDrawdown {
		title = "Warder: the drawdown limit is reached"
		next = "\nTo trade on from the present result: " + resumeCommand(h)
	}
	id := []any{event, h.Scope, h.At.Unix(), h.ReduceOnly}
	if h.Corrections > 0 { // that is news, and so is a real loss after it
		id = append(id, h.Corrections, h.IsFalse)
	}
	if h.IsFalse {
		title = "Warder: trading is halted for a loss that was not real"
	}
	if h.ReduceOnly {
		allowed = "Bots can cancel, and reduce positions."
	}
	return notify.Event{
		Namespaces: slices.DeleteFunc([]identity.Name{h.Scope.Namespace, h.Scope.Identity.Namespace}, identity.Name.IsZero),
		ID:         notify.EventID(id...), Event: event, Time: h.At, Title: title,
		Text:    fmt.Sprintf("Halted by %s: %s. %s\nReason: %s%s", h.Author(), h.Scope, allowed, h.Reason, next),
		Details: map[string]string{"scope": h.Scope.String(), "reduce_only": fmt.Sprint(h.ReduceOnly)},
	}
}

func approvalEvent(r *approval.Request) notify.Event {
	namespace, err := identity.ParseName(r.Resource.Namespace)
	if err != nil { // the resource is the whole cluster
		namespace = identity.MustName("system")
	}
	resource := strings.TrimRight(r.Resource.Type+":"+r.Resource.Namespace+"/"+r.Resource.Name, ":/")
	event := notify.Event{Namespaces: []identity.Name{namespace},
		ID: notify.EventID(notify.Approval, r.Hash), Event: notify.Approval, Time: r.Expires.Add(-approval.Lifetime).UTC(), Title: "Warder: a request waits for approval",
		Text:    fmt.Sprintf("%s asks for %s on %s, until %s.\nwarder approval show %s", r.Requester, r.Action, resource, r.Expires.UTC().Format(time.RFC3339), r.Hash),
		Details: map[string]string{"hash": r.Hash, "requester": r.Requester.String(), "action": string(r.Action), "resource": resource},
	}
	if e := r.Entry; e != nil {
		event.Time, event.Title, event.Details["entry"] = e.Asked, "Warder: an entry waits for your approval", e.String()
		event.Text = fmt.Sprintf("%s asks to %s with %s. Nothing was sent. The request ends at %s.\nwarder approval approve %s",
			r.Requester, e, resource, r.Expires.UTC().Format(time.RFC3339), r.Hash)
	}
	return event
}
