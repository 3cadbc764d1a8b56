package gateway

import (
	"context"
	"net/http"
	"testing"

	"warder/internal/testkit/memnet"
)

func TestFollowerTriesOnlyAKeyThatIsNotStored(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		n := newTestNode(t, "kraken")
		n.cfg.IsLeader = func() bool { return false }
		n.cfg.LeaderEndpoint = func(context.Context) string { return "" }
		n.answerHTTP(func(*http.Request) string { return httpResponse("", `{"error":[],"result":{}}`) })
		of := Account{Credential: n.credential, Profile: n.profile}
		if _, _, err := n.CheckKey(t.Context(), of, nil); err == nil {
			t.Error("a follower has used a nonce of the stored key")
		}
		of.Key = must(n.profile.DecodeFields(map[string][]byte{"api_key": []byte("TheNextKey"), "secret": []byte("c2VjcmV0")}))
		if _, _, err := n.CheckKey(t.Context(), of, nil); err != nil {
			t.Errorf("a follower cannot try a new key: %v", err)
		}
	})
}
