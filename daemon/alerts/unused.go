package alerts

import (
	"context"

	"warder/daemon/alerts/notify"
	"warder/daemon/alerts/watch"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/review"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/core/storage/kvread"
	"warder/keystore/kv"
)

// reviewSource tells "warder policy review" about the credentials that are rightly unused: those of receivers, and decoys.
func reviewSource(db *kv.DB, notifier *notify.Notifier) review.Source {
	return review.Source{List: func(ctx context.Context, namespace identity.Name) (all []review.Secret, _ error) {
		keep := func(name identity.Name, because string) {
			all = append(all, review.Secret{Resource: policy.Resource{Type: policy.Credential, Namespace: namespace, Name: name}, KeepBecause: because})
		}
		receivers, err := notifier.List(ctx, namespace)
		for _, r := range receivers {
			keep(r.Credential, "the nodes send notifications with it")
		}
		if err != nil || !rpc.Permits(ctx, alertConfigure, policy.Resource{Type: policy.Namespace, Namespace: namespace}) { // others must not learn the decoys
			return all, err
		}
		settings, err := kvread.View(ctx, db, func(tx *kv.Tx) (watch.Settings, error) { return watch.ReadSettings(tx, namespace) })
		for _, name := range settings.Decoys {
			keep(name, "it is a decoy")
		}
		return all, err
	}}
}
