package builtin

import (
	"context"

	"warder/daemon/core/feature"
	"warder/daemon/core/policy"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/brokerlogin"
)

// newLogins returns the keeper of the logins at brokers. The order path needs it, so it exists before its own feature opens.
func (t *Trading) newLogins(n *feature.Node) *brokerlogin.Keeper {
	return brokerlogin.New(brokerlogin.Config{
		DB: n.DB, Credentials: t.Credentials, Node: n.Self.Node, Send: t.connections.SendForTokens, IsCurrent: n.Current, Clock: n.Clock, Logger: n.Logger,
		LeadsOthers: func(ctx context.Context) bool {
			members, _ := n.Cluster.Members(ctx) // a node that cannot list them cannot store a claim either
			return n.Cluster.IsLeader() && len(members) > 1
		},
		DeriveKey: func() (key [32]byte, err error) {
			ring, err := n.Holder.Keyring()
			if err != nil {
				return key, err
			}
			return ring.Derive("broker logins"), nil
		},
		Audit: func(ctx context.Context, of credential.Handle, step string, facts map[string]any) error {
			on := policy.Resource{Type: policy.Credential, Namespace: of.Namespace, Name: of.Name}
			return n.AuditOwnStep(ctx, feature.OwnStep{Name: step, Action: policy.CredentialRotate, Resource: on, Facts: facts})
		},
	})
}
