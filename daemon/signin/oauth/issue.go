package oauth

import (
	"context"
	"slices"
	"strconv"
	"time"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/token"
	"warder/daemon/core/requests/access"
	"warder/daemon/signin/proof"
)

// issueTarget resolves a request to the token endpoint. The target's object is the [token.Request].
func (s *Server) issueTarget(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
	r := message.(*request)
	for _, audience := range slices.Concat(r.form["audience"], r.form["resource"]) {
		if audience != "" && !proof.SameURL(audience, s.cfg.NodeURL) && !proof.SameURL(audience, s.cfg.Tokens.Issuer()) {
			return access.Target{}, refuse(invalidTarget, "this cluster issues tokens only for its own API, "+s.cfg.Tokens.Issuer())
		}
	}
	wanted := r.client.TokenRequest()
	var err error
	if wanted.TTL, err = parseTTL(r.form.Get("ttl")); err != nil {
		return access.Target{}, err
	}
	scope := r.form.Get("scope")
	exchangesOwnToken := r.form.Get("grant_type") == grantTokenExchange && r.client.IssuerToken == ""
	if scope != "" || !exchangesOwnToken {
		if wanted.Grants, err = parseScope(scope); err != nil {
			return access.Target{}, err
		}
	}
	if exchangesOwnToken {
		if wanted, err = s.cfg.Tokens.Derive(ctx, r.form.Get("subject_token"), wanted); err != nil {
			return access.Target{}, err
		}
	}
	return access.Target{
		Resource: caller.OwnResource(policy.Token), Object: wanted,
		Context: map[string]any{"bound": true, "ttl": int64(wanted.TTL / time.Second)},
		Wanted:  func() []access.Permission { return permissionsOf(wanted.Grants) },
	}, nil
}

func permissionsOf(grants []token.Grant) (all []access.Permission) {
	for _, grant := range grants {
		on := access.ParseResource(grant.Resource.Type, grant.Resource.Namespace, grant.Resource.Name)
		for _, action := range grant.Actions {
			all = append(all, access.Permission{Action: policy.Action(action), Resource: on})
		}
	}
	return all
}

// parseTTL parses Warder's own parameter ttl, in seconds. Clients need it if a policy demands shorter tokens than the default.
func parseTTL(text string) (time.Duration, error) {
	if text == "" {
		return token.DefaultTTL, nil
	}
	seconds, err := strconv.ParseUint(text, 10, 16)
	ttl := time.Duration(seconds) * time.Second
	if err != nil || ttl < token.MinTTL || ttl > token.MaxTTL {
		return 0, refuse(invalidRequest, "ttl must be a number of seconds from 5 to 3600")
	}
	return ttl, nil
}

// tokenResponse is the response of RFC 6749, section 5.1 and RFC 8693, section 2.2.1.
type tokenResponse struct {
	AccessToken     string `json:"access_token"`
	TokenType       string `json:"token_type"`
	ExpiresIn       int64  `json:"expires_in"`
	Scope           string `json:"scope"`
	IssuedTokenType string `json:"issued_token_type"`
}

func (s *Server) issue(_ context.Context, grant *access.Grant) (any, error) {
	text, claims, err := s.cfg.Tokens.Issue(grant.Object().(token.Request))
	if err != nil {
		return nil, err
	}
	return tokenResponse{
		AccessToken: text, TokenType: tokenType(claims), ExpiresIn: claims.Expires - claims.IssuedAt, Scope: formatScope(claims.Grants),
		IssuedTokenType: typeAccessToken,
	}, nil
}

// tokenType returns the token's scheme in the Authorization header. RFC 8705 keeps the name Bearer for tokens that are bound to a certificate.
func tokenType(claims token.Claims) string {
	if claims.Binding.Key != "" {
		return "DPoP"
	}
	return "Bearer"
}
