package postgres_test

import (
	"testing"

	"warder/daemon/secrets/database/postgres"
	"warder/internal/testkit/memnet"
)

func TestTransactionTimeoutDoesNotStopTheLogin(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		conn, err := postgres.Engine{}.Connect(t.Context(), stubServer{hasShortTimeout: true}.start(t), loopback(t), "password")
		if err != nil {
			t.Fatal(err)
		}
		conn.Close()
	})
}
