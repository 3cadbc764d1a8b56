package oauth

import (
	"context"
	"errors"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/token"
	"warder/daemon/core/requests/access"
)

// namedToken returns the claims of the token that a request is about, or nil if no key of this cluster has signed it.
func (s *Server) namedToken(ctx context.Context, r *request) (*token.Claims, error) {
	if r.form.Get("token") == "" {
		return nil, refuse(invalidRequest, "token is missing")
	}
	claims, err := s.cfg.Tokens.Parse(ctx, r.form.Get("token"))
	if errors.Is(err, token.ErrInvalid) || errors.Is(err, token.ErrExpired) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return &claims, nil
}

// introspectionTarget resolves a request for a token's state. Another client's token counts as unknown (RFC 7662, section 2.2).
func (s *Server) introspectionTarget(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
	claims, err := s.namedToken(ctx, message.(*request))
	if err != nil {
		return access.Target{}, err
	}
	if claims != nil && !claims.ManagedBy(caller.Principal) {
		claims = nil
	}
	return access.Target{Resource: caller.OwnResource(policy.Token), Object: claims}, nil
}

// introspection is the response of RFC 7662, section 2.2. The zero value describes every inactive token.
type introspection struct {
	Active    bool   `json:"active"`
	ClientID  string `json:"client_id,omitempty"`
	Scope     string `json:"scope,omitempty"`
	TokenType string `json:"token_type,omitempty"`
	*token.Claims
}

func (s *Server) introspect(ctx context.Context, grant *access.Grant) (any, error) {
	claims := grant.Object().(*token.Claims)
	if claims == nil {
		return introspection{}, nil
	}
	err := s.cfg.Tokens.CheckActive(ctx, *claims)
	if isTokenRefusal(err) {
		return introspection{}, nil
	}
	if err != nil {
		return nil, err
	}
	return introspection{Active: true, ClientID: claims.Subject.String(), Scope: formatScope(claims.Grants), TokenType: tokenType(*claims), Claims: claims}, nil
}

// revocationTarget resolves a request to revoke a token. It refuses another client's token (RFC 7009, section 2.1).
func (s *Server) revocationTarget(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
	claims, err := s.namedToken(ctx, message.(*request))
	if err != nil {
		return access.Target{}, err
	}
	if claims != nil && !claims.ManagedBy(caller.Principal) {
		return access.Target{}, access.ErrDenied
	}
	return access.Target{Resource: caller.OwnResource(policy.Token), Object: claims}, nil
}

// revoke revokes a token and all tokens that were derived from it. An unknown token is no error (RFC 7009, section 2.2).
func (s *Server) revoke(ctx context.Context, grant *access.Grant) (any, error) {
	if claims := grant.Object().(*token.Claims); claims != nil {
		if err := s.cfg.Tokens.Revoke(ctx, grant.Caller().Principal, claims.ID); err != nil {
			return nil, err
		}
	}
	return struct{}{}, nil
}
