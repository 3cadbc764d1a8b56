package postgres_test

import (
	"strings"
	"testing"
	"time"

	"warder/daemon/secrets/database/engine"
	"warder/daemon/secrets/database/postgres"
	"warder/internal/testkit/memnet"
)

func TestRefusalOfHashedPasswordsIsExplained(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		// Users of Neon report this error for a hashed password.
		neon := stubServer{statementError: `Received HTTP code 400 from control plane: {"error":"Neon only supports being given plaintext passwords"}`}
		conn, err := postgres.Engine{}.Connect(t.Context(), neon.start(t), loopback(t), "password")
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		_, rotation := conn.SetPassword(t.Context(), "next")
		_, creation := conn.CreateUser(t.Context(), "user", "password", "app", time.Now())
		for _, err := range []error{creation, rotation} {
			if err == nil || !strings.Contains(engine.OneLine(err), "refuses hashed passwords") {
				t.Errorf("got %v", err)
			}
		}
	})
}
