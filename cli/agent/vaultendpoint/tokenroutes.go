package vaultendpoint

import (
	"context"
	"time"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/agent/vault"
	"warder/cli/agent/vaulttoken"
)

// tokenPolicies is what clients see as a token's policies. Warder's policies have no such names.
var tokenPolicies = []string{"default"}

func (a *authenticator) handleTokens(routes *vault.Server) {
	routes.Handle("auth/token/lookup-self", lookUpSelf)
	routes.Handle("auth/token/renew-self", onlyWrite(renewSelf))
	routes.Handle("auth/token/revoke-self", onlyWrite(a.revokeSelf))
	routes.Handle("auth/token/create", onlyWrite(a.createChild))
}

func onlyWrite(handler vault.Handler) vault.Handler {
	return func(ctx context.Context, r *vault.Request) (*vault.Response, error) {
		if r.Operation != vault.Write || r.Path != "" {
			return nil, vault.Unsupported("serve more of this path than a write")
		}
		return handler(ctx, r)
	}
}

func metadataOf(t vaulttoken.Token) map[string]string {
	return map[string]string{"role": t.Role, "role_name": t.Role, "identity": "workload:" + t.Namespace + "/" + t.Workload}
}

// authResponse returns the response that hands a token's text to a client.
func authResponse(t vaulttoken.Token, text string) *vault.Response {
	return &vault.Response{Auth: map[string]any{
		"client_token": text, "accessor": t.Accessor(), "token_type": "service", "policies": tokenPolicies, "token_policies": tokenPolicies,
		"entity_id": "", "metadata": metadataOf(t), "num_uses": 0, "orphan": !t.IsChild, "renewable": true,
		"lease_duration": t.SecondsLeft(), "mfa_requirement": nil,
	}}
}

func lookUpSelf(ctx context.Context, _ *vault.Request) (*vault.Response, error) {
	c := callerOf(ctx)
	lifetime := int64(c.Ends.Sub(c.Created) / time.Second)
	return &vault.Response{Data: map[string]any{
		"id": c.text, "accessor": c.Accessor(), "display_name": c.Mount + "-" + c.Workload, "type": "service", "policies": tokenPolicies,
		"path": "auth/" + c.Mount + "/login", "entity_id": "", "meta": metadataOf(c.Token), "num_uses": 0, "orphan": !c.IsChild,
		"renewable": true, "creation_time": c.Created.Unix(), "issue_time": c.Created, "expire_time": c.Ends,
		"creation_ttl": lifetime, "explicit_max_ttl": lifetime, "ttl": c.SecondsLeft(),
	}}, nil
}

// renewSelf returns the time that is left, as Vault does for a token at its max_ttl. Clients then log in again before the end.
func renewSelf(ctx context.Context, _ *vault.Request) (*vault.Response, error) {
	c := callerOf(ctx)
	return authResponse(c.Token, c.text), nil
}

func (a *authenticator) revokeSelf(ctx context.Context, _ *vault.Request) (*vault.Response, error) {
	if callerOf(ctx).IsChild { // that would end its parent too
		return nil, vault.Unsupported("revoke a child token alone; it ends with its ttl, or with its parent")
	}
	_, err := a.cluster.Identities.EndSession(client.Linearizable(ctx), &warderv1.EndSessionRequest{})
	return nil, err
}

// createChild returns a token for the same session, which may end earlier. OpenTofu's provider works with one.
func (a *authenticator) createChild(ctx context.Context, r *vault.Request) (*vault.Response, error) {
	child := callerOf(ctx).Token
	ttl, err := vault.ChildTTL(r)
	if err != nil {
		return nil, err
	}
	child.IsChild, child.Created = true, time.Now().UTC()
	if ends := child.Created.Add(ttl); ends.Before(child.Ends) {
		child.Ends = ends
	}
	return authResponse(child, a.sealer.Load().Seal(child)), nil
}
