package postgres_test

import (
	"strings"
	"testing"
	"time"

	"warder/daemon/secrets/database/postgres"
	"warder/internal/testkit/memnet"
)

func TestRefusalOfHashedPasswordsIsExplained(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		// Users of Neon report this error for a hashed password.
		neon := stubServer{statementError: `Received HTTP code 400 from control plane: {"error":"Neon only supports being given plaintext passwords"}`}
		conn, err := neon.start(t).Connect(t.Context(), loopback(t), "password")
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		_, rotation := conn.SetPassword(t.Context(), "next")
		for _, err := range []error{conn.CreateUser(t.Context(), "user", "password", "app", time.Now()), rotation} {
			if err == nil || !strings.Contains(postgres.OneLine(err), "refuses hashed passwords") {
				t.Errorf("got %v", err)
			}
		}
	})
}
