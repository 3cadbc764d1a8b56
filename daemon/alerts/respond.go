package alerts

import (
	"context"
	"errors"
	"fmt"

	"warder/daemon/alerts/watch"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/risk"
	"warder/internal/remedy"
)

// respond carries out halts and suspensions. Each is safe to repeat, because the leader may change before it has stored the outcome.
func (w *watcher) respond(ctx context.Context) (failures error) {
	for _, a := range w.alerts.Open() {
		if !a.AwaitsResponse() || !w.node.Leads() {
			continue
		}
		respond := w.halt
		if a.Response == watch.Suspend {
			respond = w.suspend
		}
		outcome, err := respond(ctx, &a)
		if err == nil {
			w.node.Logger.Warn("the cluster has responded to an alert", "alert", a.ID, "outcome", outcome)
			err = w.alerts.SetOutcome(ctx, &a, outcome)
		}
		if err != nil {
			failures = errors.Join(failures, fmt.Errorf("respond to the alert %s: %w", a.ID, err))
		}
	}
	if failures == nil {
		clear(w.audited)
	}
	return failures
}

// auditResponse records a response before it takes effect. A response that the node tries again gets no further record.
func (w *watcher) auditResponse(ctx context.Context, a *watch.Alert, action policy.Action, on policy.Resource) error {
	if w.audited[a.ID] == action {
		return nil
	}
	err := w.node.AuditOwnStep(ctx, stepFor(a, "RespondToAlert", action, on))
	if err == nil {
		w.audited[a.ID] = action
	}
	return err
}

// halt sets a.Halted if a halt is in force afterwards.
func (w *watcher) halt(ctx context.Context, a *watch.Alert) (outcome string, err error) {
	scope, on := risk.Scope{Identity: a.Identity}, policy.Resource{Type: policy.Namespace, Namespace: a.Namespace}
	if a.Identity == (identity.Principal{}) {
		of, err := credential.ParseHandle(a.Credential)
		if err != nil {
			return "", err
		}
		scope = risk.Scope{Namespace: of.Namespace, Credential: of.Name}
		on.Type, on.Name = policy.Credential, of.Name
	}
	if err := w.auditResponse(ctx, a, policy.TradingHalt, on); err != nil {
		return "", err
	}
	// Bots read the reason. It must not tell an intruder what has given it away.
	switch err := w.trading.Risk.Halts.HaltForAlert(ctx, scope, a.ID, "an operator must look at the alert, and then resume"); {
	case errors.Is(err, risk.ErrExists):
		a.Halted = &scope
		return fmt.Sprintf("Trading was halted already for %s.", scope), nil
	case errors.Is(err, risk.ErrTooMany):
		return "Nothing is halted, because the cluster has too many halts.", nil
	case err != nil:
		return "", err
	}
	a.Halted = &scope
	return fmt.Sprintf(`Trading is halted as reduce-only until "%s", except in markets where Warder recognizes no exit.`, remedy.Resume(scopeOf(scope))), nil
}

// suspend disables an identity, unless that could lock the administrators out or take a bot's exit away.
func (w *watcher) suspend(ctx context.Context, a *watch.Alert) (outcome string, err error) {
	known, exists := w.node.Identities.Lookup(a.Identity)
	if !exists {
		return "Nothing is suspended, because the identity is not registered.", nil
	}
	why := "An operator of the namespace system is never disabled. "
	if a.Identity.Kind != identity.Operator || a.Identity.Namespace.String() != policy.System {
		mayTrade, err := w.mayTrade(ctx, known)
		if err != nil {
			return "", err
		}
		if !mayTrade {
			on := policy.Resource{Type: policy.Identity, Namespace: a.Identity.Namespace, Name: a.Identity.Name}
			if err := w.auditResponse(ctx, a, policy.IdentityUpdate, on); err != nil {
				return "", err
			}
			_, err := w.node.Identities.SetState(ctx, a.Identity, registry.Disabled)
			return fmt.Sprintf(`%s is disabled; after "warder identity enable", it needs a new certificate.`, a.Identity), err
		}
		why = "An identity that may trade is never disabled. "
	}
	outcome, err = w.halt(ctx, a)
	return why + outcome + " " + watch.ThrottleOutcome, err
}

// mayTrade reports whether a policy could let an identity use the key of some exchange, with Warder or without.
func (w *watcher) mayTrade(ctx context.Context, who registry.Identity) (bool, error) {
	all, err := w.credentials.ListAll(ctx)
	if err != nil {
		return false, err
	}
	policies, static := w.node.Policies.Current(), ""
	for _, c := range all {
		if c.Profile == static {
			continue
		}
		if profile, err := w.credentials.Profile(ctx, c.Handle); err == nil && profile.AnyFields {
			static = c.Profile
			continue
		}
		if err := policies.Err(); err != nil { // they permit nothing at present, and may do so after their repair
			return false, err
		}
		for _, action := range []policy.Action{policy.CredentialUse, policy.CredentialSign, policy.CredentialReveal} {
			asked := policy.Request{
				Principal: who.Principal, Groups: who.Groups, SignIn: policy.LastSeen(who), Action: action, Resource: c.Handle.Resource(),
			}
			if policies.CouldPermit(asked) {
				return true, nil
			}
		}
	}
	return false, nil
}
