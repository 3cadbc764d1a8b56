package alerts

import (
	"context"
	"slices"

	"warder/daemon/alerts/notify"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/attention"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/feature"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/trading/risk"
)

const addReceiver = "add one; see warder notify add --help"

// WarnIfUnheard implements [trading.Watcher].
func (w *Observer) WarnIfUnheard(ctx context.Context, namespace identity.Name) []attention.Condition {
	if w.isDev { // whoever tries a first bot has no receiver yet; the status warns later
		return nil
	}
	return w.warnOfNamespace(ctx, namespace)
}

func (w *Observer) warnOfNamespace(ctx context.Context, namespace identity.Name) []attention.Condition {
	if isHeard, err := notify.HasReceiver(ctx, w.db, namespace); isHeard || err != nil || !mayReadReceivers(ctx, namespace) {
		return nil // a node that cannot read its records reports that as a problem of its own
	}
	return []attention.Condition{attention.New(addReceiver, "no receiver gets the alerts of the namespace %s, so nobody learns when a bot or a node is in trouble", namespace)}
}

// unheardWarnings warns if no receiver gets the alerts of "system", and so of all namespaces. A caller of another namespace learns only whether
// that has one. ctx is a handler's context.
func unheardWarnings(ctx context.Context, n *feature.Node, w *Observer, controls *risk.Controls) (warnings []attention.Condition) {
	system := policy.SystemNamespace()
	if isHeard, err := notify.HasReceiver(ctx, n.DB, system); isHeard || err != nil {
		return nil // as in warnOfNamespace
	}
	limits, _ := controls.Limits.All(ctx) // likewise
	if n.Config.Dev && len(limits) == 0 { // nobody expects messages there
		return nil
	}
	if rpc.SeesAll(ctx) && mayReadReceivers(ctx, system) {
		return []attention.Condition{attention.New(addReceiver,
			"the namespace system has no receiver of alerts, which would learn of failed backups, ending certificates and the trouble of all bots")}
	}
	var namespaces []identity.Name
	for i := range limits {
		if namespace := limits[i].Credential.Namespace; !slices.Contains(namespaces, namespace) {
			namespaces, warnings = append(namespaces, namespace), append(warnings, w.warnOfNamespace(ctx, namespace)...)
		}
	}
	return warnings
}
