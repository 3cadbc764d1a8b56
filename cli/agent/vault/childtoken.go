package vault

import (
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"
)

// A child token has the rights of the agent's token until it ends. The agent stores nothing about it, so it outlasts a restart:
//
//	wvc.CREATED.ENDS.RANDOM.MAC   times in seconds since 1970; the HMAC-SHA256 of the rest under the agent's token, in hexadecimal

func (s *Server) signChild(claims string) string {
	mac := hmac.New(sha256.New, []byte(s.token))
	mac.Write([]byte(claims))
	return fmt.Sprintf("%s.%x", claims, mac.Sum(nil))
}

// findToken reports whether a text is the agent's token, or a child that has not ended.
func (s *Server) findToken(text string) (_ token, isValid bool) {
	parts := strings.Split(text, ".")
	if len(parts) != 5 || !hmac.Equal([]byte(text), []byte(s.signChild(strings.Join(parts[:4], ".")))) {
		return s.ownToken(), s.isToken(text)
	}
	created, _ := strconv.ParseInt(parts[1], 10, 64) // the agent has written both
	ends, _ := strconv.ParseInt(parts[2], 10, 64)
	return token{text, time.Unix(created, 0), time.Unix(ends, 0)}, time.Now().Unix() < ends
}

// ChildTTL returns the longest lifetime that a request to auth/token/create asks for. It refuses the restrictions that Warder cannot keep.
func ChildTTL(r *Request) (time.Duration, error) {
	var body struct {
		ID          string
		Policies    []string
		TTL, Period seconds
		Lease       seconds // the former name of TTL
		MaxTTL      seconds `json:"explicit_max_ttl"`
		Uses        int     `json:"num_uses"`
		NoParent    bool    `json:"no_parent"`
	}
	if err := r.Decode(&body); err != nil {
		return 0, err
	}
	switch {
	case body.ID != "", body.Period != 0, body.NoParent:
		return 0, Errorf(http.StatusBadRequest, "root or sudo privileges required to create a token with id, period or no_parent")
	case r.Operation != Write, r.Path != "", len(body.Policies) > 0, body.Uses != 0:
		return 0, Unsupported("create tokens with a role, policies or num_uses; a child has all rights of its parent")
	}
	ttl := seconds(defaultTTL)
	for _, limit := range []seconds{body.TTL, body.Lease, body.MaxTTL} {
		if limit > 0 {
			ttl = min(ttl, limit)
		}
	}
	return ttl.duration(), nil
}

// createChild serves clients that work with a short-lived token, such as OpenTofu's provider.
func (s *Server) createChild(_ context.Context, r *Request) (*Response, error) {
	longest, err := ChildTTL(r)
	if err != nil {
		return nil, err
	}
	now, ttl := time.Now().Unix(), int64(longest/time.Second)
	if parent := r.token.ends; !parent.IsZero() {
		ttl = min(ttl, parent.Unix()-now)
	}
	child, _ := s.findToken(s.signChild(fmt.Sprintf("wvc.%d.%d.%s", now, now+ttl, rand.Text())))
	return child.issued(ttl), nil
}
