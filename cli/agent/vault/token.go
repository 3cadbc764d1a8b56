package vault

import (
	"cmp"
	"context"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"
)

// The agent's token never ends. Clients see a periodic token that was just renewed, because many fail if they cannot renew theirs.

const tokenAccessor = "warder-agent"

var tokenPolicies = []string{"default"}

// token is a valid token: the agent's own, or a child of it.
type token struct {
	text          string
	created, ends time.Time // ends is zero for the agent's own
}

func (s *Server) ownToken() token { return token{text: s.token, created: s.started} }

func (s *Server) handleTokens() {
	s.Handle("auth/token/lookup-self", s.aboutToken(lookUpToken))
	s.Handle("auth/token/lookup", s.aboutToken(lookUpToken))
	s.Handle("auth/token/renew-self", s.aboutToken(renewToken))
	s.Handle("auth/token/renew", s.aboutToken(renewToken))
	s.Handle("auth/token/create", s.createChild)
	s.Handle("auth/token/revoke-self", signOut)
}

// signOut refuses, because no token of the local agent can end alone. A success would tell a person that a leaked token is dead.
func signOut(_ context.Context, r *Request) (*Response, error) {
	if !r.token.ends.IsZero() {
		return nil, Unsupported("revoke a child token; it ends with its ttl")
	}
	return nil, Unsupported("revoke its token, which all its clients share; to end it, delete --vault-token-file and restart the agent")
}

// aboutToken returns a handler for a request about its own token, or about a valid one that it names.
func (s *Server) aboutToken(answer func(token) (*Response, error)) Handler {
	return func(_ context.Context, r *Request) (*Response, error) {
		var body struct{ Token string }
		if err := r.Decode(&body); err != nil {
			return nil, err
		}
		if r.Operation != Read && r.Operation != Write {
			return nil, Unsupported("change or list tokens")
		}
		named, isValid := s.findToken(cmp.Or(body.Token, r.Path, r.token.text))
		if !isValid {
			return nil, Errorf(http.StatusForbidden, "bad token")
		}
		return answer(named)
	}
}

func lookUpToken(t token) (*Response, error) {
	data := map[string]any{
		"id": t.text, "accessor": tokenAccessor, "display_name": "token", "type": "service", "path": "auth/token/create", "policies": tokenPolicies,
		"entity_id": "", "meta": nil, "num_uses": 0, "orphan": true, "renewable": true,
		"creation_time": t.created.Unix(), "issue_time": t.created.UTC(), "expire_time": time.Now().UTC().Add(defaultTTL * time.Second),
		"creation_ttl": defaultTTL, "ttl": defaultTTL, "period": defaultTTL, "explicit_max_ttl": 0,
	}
	if !t.ends.IsZero() {
		delete(data, "period")
		maps.Copy(data, map[string]any{
			"orphan": false, "renewable": false, "expire_time": t.ends.UTC(), "ttl": t.ends.Unix() - time.Now().Unix(),
			"creation_ttl": t.ends.Unix() - t.created.Unix(), "explicit_max_ttl": t.ends.Unix() - t.created.Unix(),
		})
	}
	return &Response{mountType: "token", Data: data}, nil
}

func renewToken(t token) (*Response, error) {
	if !t.ends.IsZero() {
		return nil, Errorf(http.StatusBadRequest, "lease is not renewable")
	}
	return t.issued(defaultTTL), nil
}

// issued returns the answer that hands the token to a client. ttl is in seconds.
func (t token) issued(ttl int64) *Response {
	return &Response{mountType: "token", Auth: map[string]any{
		"client_token": t.text, "accessor": tokenAccessor, "token_type": "service", "policies": tokenPolicies, "token_policies": tokenPolicies,
		"entity_id": "", "metadata": nil, "num_uses": 0, "orphan": t.ends.IsZero(), "renewable": t.ends.IsZero(), "lease_duration": ttl,
	}}
}

// isLogin reports whether a request is for auth/MOUNT/login or auth/MOUNT/login/USER.
func isLogin(r *Request) bool {
	parts := strings.Split(r.Path, "/")
	return r.Operation == Write && len(parts) > 2 && parts[0] == "auth" && slices.Contains(parts[2:], "login")
}

// sharedToken is the [Authenticator] of the local agent, whose clients all have its token.
type sharedToken struct{ *Server }

// Guard implements [Authenticator].
func (s sharedToken) Guard(ctx context.Context, r *Request, next Handler) (*Response, error) {
	var isValid bool
	if r.token, isValid = s.findToken(r.Token); !isValid {
		return nil, errDenied
	}
	return next(ctx, r)
}

// LogIn serves programs that always sign in first. Their proof must be the token itself, so nobody learns it here.
func (s sharedToken) LogIn(_ context.Context, r *Request) (*Response, error) {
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
	return renewToken(s.ownToken())
}
