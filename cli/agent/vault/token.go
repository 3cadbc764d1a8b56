package vault

import (
	"context"
	"net/http"
	"slices"
	"strings"
	"time"
)

// The agent's token never ends. Clients see a periodic token that was just renewed, because many fail if they cannot renew theirs.

const tokenAccessor = "warder-agent"

var tokenPolicies = []string{"default"}

func (s *Server) handleTokens() {
	s.Handle("auth/token/lookup-self", s.aboutOwnToken(s.lookUpToken))
	s.Handle("auth/token/lookup", s.aboutOwnToken(s.lookUpToken))
	s.Handle("auth/token/renew-self", s.aboutOwnToken(s.renewToken))
	s.Handle("auth/token/renew", s.aboutOwnToken(s.renewToken))
}

// aboutOwnToken returns a handler that refuses requests about other tokens.
func (s *Server) aboutOwnToken(answer func() *Response) Handler {
	return func(_ context.Context, r *Request) (*Response, error) {
		var body struct{ Token string }
		if err := r.Decode(&body); err != nil {
			return nil, err
		}
		if r.Operation != Read && r.Operation != Write {
			return nil, Unsupported("change or list tokens")
		}
		if body.Token != "" && !s.isToken(body.Token) || r.Path != "" && !s.isToken(r.Path) {
			return nil, Errorf(http.StatusForbidden, "bad token")
		}
		return answer(), nil
	}
}

func (s *Server) lookUpToken() *Response {
	return &Response{mountType: "token", Data: map[string]any{
		"id": s.token, "accessor": tokenAccessor, "display_name": "token", "type": "service", "path": "auth/token/create", "policies": tokenPolicies,
		"entity_id": "", "meta": nil, "num_uses": 0, "orphan": true, "renewable": true,
		"creation_time": s.started.Unix(), "issue_time": s.started.UTC(), "expire_time": time.Now().UTC().Add(defaultTTL * time.Second),
		"creation_ttl": defaultTTL, "ttl": defaultTTL, "period": defaultTTL, "explicit_max_ttl": 0,
	}}
}

func (s *Server) renewToken() *Response {
	return &Response{mountType: "token", auth: map[string]any{
		"client_token": s.token, "accessor": tokenAccessor, "token_type": "service", "policies": tokenPolicies, "token_policies": tokenPolicies,
		"entity_id": "", "metadata": nil, "num_uses": 0, "orphan": true, "renewable": true, "lease_duration": defaultTTL,
	}}
}

// isLogin reports whether a request is for auth/MOUNT/login or auth/MOUNT/login/USER.
func isLogin(r *Request) bool {
	parts := strings.Split(r.Path, "/")
	return r.Operation == Write && len(parts) > 2 && parts[0] == "auth" && slices.Contains(parts[2:], "login")
}

// login serves programs that always sign in first. Their proof must be the token itself, so nobody learns it here.
func (s *Server) login(r *Request) (*Response, error) {
	var proof struct {
		SecretID      string `json:"secret_id"`
		JWT, Password string
	}
	if err := r.Decode(&proof); err != nil {
		return nil, err
	}
	if !s.isToken(strings.TrimSpace(proof.SecretID)) && !s.isToken(strings.TrimSpace(proof.JWT)) && !s.isToken(proof.Password) {
		return nil, Errorf(http.StatusForbidden, "permission denied: Warder's agent accepts only its own token as secret_id, jwt or password")
	}
	return s.renewToken(), nil
}
