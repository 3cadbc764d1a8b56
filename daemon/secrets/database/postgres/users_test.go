package postgres_test

import (
	"net"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"

	"warder/daemon/secrets/database/postgres"
)

// answerLikeNeon refuses every statement with the error that users of Neon report for a hashed password. Every query returns one row.
func answerLikeNeon(conn net.Conn) {
	defer conn.Close()
	server := pgproto3.NewBackend(conn, conn)
	message, err := server.ReceiveStartupMessage()
	for ; err == nil; message, err = server.Receive() {
		switch message.(type) {
		case *pgproto3.StartupMessage:
			server.Send(&pgproto3.AuthenticationOk{})
		case *pgproto3.Query:
			server.Send(&pgproto3.ErrorResponse{
				Severity: "ERROR", Code: "XX000", Message: `Received HTTP code 400 from control plane: {"error":"Neon only supports being given plaintext passwords"}`,
			})
		case *pgproto3.Sync:
			server.Send(&pgproto3.RowDescription{Fields: make([]pgproto3.FieldDescription, 2)})
			server.Send(&pgproto3.DataRow{Values: [][]byte{[]byte("f"), []byte("1")}})
			server.Send(&pgproto3.CommandComplete{})
		default:
			continue
		}
		server.Send(&pgproto3.ReadyForQuery{TxStatus: 'I'})
		server.Flush()
	}
}

func TestRefusalOfHashedPasswordsIsExplained(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	go func() {
		if conn, err := listener.Accept(); err == nil {
			answerLikeNeon(conn)
		}
	}()
	server := postgres.Server{Address: listener.Addr().String(), DBName: "shop", Admin: "warder", TLS: postgres.NoTLS}
	conn, err := server.Connect(t.Context(), postgres.Network{Private: []netip.Prefix{netip.MustParsePrefix("127.0.0.1/32")}}, "password")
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
}
