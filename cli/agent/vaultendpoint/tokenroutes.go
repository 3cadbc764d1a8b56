package vaultendpoint

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/agent/vault"
	"warder/cli/agent/vaulttoken"
)

// maxIncrement is the longest renewal that a node accepts.
const maxIncrement = 10 * 365 * 24 * time.Hour

// tokenPolicies is what clients see as a token's policies. Warder's policies have no such names.
var tokenPolicies = []string{"default"}

func (a *authenticator) handleTokens(routes *vault.Server) {
	routes.Handle("auth/token/lookup-self", a.lookUpSelf)
	routes.Handle("auth/token/renew-self", onlyWrite(a.renewSelf))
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

func seconds(d time.Duration) int64 { return int64(d.Round(time.Second) / time.Second) }

// firstTTL returns how long a token had when it was created, in seconds. A token from release 0.9.0 has no TTL.
func firstTTL(t vaulttoken.Token) int64 { return cmp.Or(t.TTL, seconds(t.Ends.Sub(t.Created))) }

// authResponse returns the response that hands a token's text to a client. ttl is in seconds.
func authResponse(t vaulttoken.Token, text string, ttl int64) *vault.Response {
	return &vault.Response{Auth: map[string]any{
		"client_token": text, "accessor": t.Accessor(), "token_type": "service", "policies": tokenPolicies, "token_policies": tokenPolicies,
		"entity_id": "", "metadata": metadataOf(t), "num_uses": 0, "orphan": !t.IsChild, "renewable": true,
		"lease_duration": ttl, "mfa_requirement": nil,
	}}
}

// timeLeft asks a node how long the caller's token lasts, because another replica may have renewed it.
func (a *authenticator) timeLeft(ctx context.Context) (time.Duration, error) {
	reply, err := a.endpoints.CheckSession(client.Linearizable(ctx), &warderv1.CheckSessionRequest{})
	left := time.Until(callerOf(ctx).Ends)
	if reply.GetTtl() == nil { // a node of release 0.9.0 renews no session
		return left, err
	}
	return min(reply.GetTtl().AsDuration(), left), err
}

func (a *authenticator) lookUpSelf(ctx context.Context, _ *vault.Request) (*vault.Response, error) {
	c := callerOf(ctx)
	left, err := a.timeLeft(ctx)
	if err != nil {
		return nil, err
	}
	data := map[string]any{
		"id": c.text, "accessor": c.Accessor(), "display_name": c.Mount + "-" + c.Workload, "type": "service", "policies": tokenPolicies,
		"path": "auth/" + c.Mount + "/login", "entity_id": "", "meta": metadataOf(c.Token), "num_uses": 0, "orphan": !c.IsChild,
		"renewable": true, "creation_time": c.Created.Unix(), "issue_time": c.Created, "expire_time": time.Now().UTC().Add(left),
		"creation_ttl": firstTTL(c.Token), "explicit_max_ttl": 0, "ttl": seconds(left),
	}
	if c.IsChild {
		data["explicit_max_ttl"] = firstTTL(c.Token)
	}
	if c.Period != 0 {
		data["period"] = c.Period
	}
	return &vault.Response{Data: data}, nil
}

// renewSelf returns less than the client has asked for when the token nears its maximum. Clients then log in again before the end.
func (a *authenticator) renewSelf(ctx context.Context, r *vault.Request) (*vault.Response, error) {
	c := callerOf(ctx)
	increment, err := vault.Increment(r)
	if err != nil {
		return nil, err
	}
	left, err := a.renew(ctx, increment)
	if err != nil {
		return nil, err
	}
	response := authResponse(c.Token, c.text, seconds(left))
	if wanted := cmp.Or(c.Period, seconds(increment), firstTTL(c.Token)); seconds(left) < wanted {
		const warning = "TTL of %ds exceeded the effective max_ttl of %ds; TTL value is capped accordingly"
		response.Warnings = []string{fmt.Sprintf(warning, wanted, seconds(left))}
	}
	return response, nil
}

// renew returns how long the caller's token lasts after a renewal. An increment of 0 asks for the issuer's ttl.
func (a *authenticator) renew(ctx context.Context, increment time.Duration) (time.Duration, error) {
	c := callerOf(ctx)
	if c.IsChild { // its session is that of its parent, which it must neither extend nor shorten
		return a.timeLeft(ctx)
	}
	request := &warderv1.RenewSessionRequest{}
	if increment > 0 {
		request.Ttl = durationpb.New(min(increment, maxIncrement))
	}
	reply, err := a.endpoints.RenewSession(client.Linearizable(ctx), request)
	if vault.IsFromOlderNode(err) {
		return a.timeLeft(ctx)
	}
	return reply.GetTtl().AsDuration(), err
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
	if child.NoChildren {
		return nil, vault.Errorf(http.StatusForbidden, "permission denied: the token's issuer has the setting no_child_tokens")
	}
	ttl, err := vault.ChildTTL(r)
	if err != nil {
		return nil, err
	}
	left, err := a.timeLeft(ctx)
	if err != nil {
		return nil, err
	}
	child.IsChild, child.Created, child.Period = true, time.Now().UTC(), 0
	ttl = min(ttl, child.Ends.Sub(child.Created))
	child.Ends, child.TTL = child.Created.Add(ttl), seconds(ttl)
	return authResponse(child, a.sealer.Load().Seal(child), seconds(min(ttl, left))), nil
}
