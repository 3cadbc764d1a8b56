package mysql_test

import (
	"bytes"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"warder/daemon/secrets/database/engine"
	"warder/daemon/secrets/database/mysql"
	"warder/internal/testkit/memnet"
)

// The packets are those of MySQL's client/server protocol. The greeting offers no TLS.
const (
	greeting = "\x0a8.4.0\x00\x01\x00\x00\x0012345678\x00\x81\x82\x2d\x02\x00\x08\x00\x15\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00" +
		"123456789012\x00mysql_native_password\x00"
	accepted = "\x00\x00\x00\x02\x00\x00\x00"
)

// respond sends each packet in response to one of the client, and returns all that the client has sent.
func respond(listener net.Listener, packets []string) string {
	conn, err := listener.Accept()
	if err != nil {
		return ""
	}
	defer conn.Close()
	var received bytes.Buffer
	header := []byte{0, 0, 0, 255}
	for _, packet := range packets {
		fmt.Fprintf(conn, "%s%s", []byte{byte(len(packet) & 0xff), 0, 0, header[3] + 1}, packet)
		if _, err := io.ReadFull(conn, header); err != nil {
			break
		}
		if _, err := io.CopyN(&received, conn, int64(header[0])+256*int64(header[1])); err != nil {
			break
		}
	}
	return received.String()
}

func TestServerGetsNeitherFilesNorClearPasswords(t *testing.T) {
	const private = "only for the node"
	file := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(file, []byte(private), 0o600); err != nil {
		t.Fatal(err)
	}
	for refusal, c := range map[string]struct {
		tls     engine.TLS
		packets []string
	}{
		"does not support TLS": {engine.VerifyFull, []string{greeting}},
		"clear text":           {engine.NoTLS, []string{greeting, "\xfemysql_clear_password\x00"}},
		"old password":         {engine.NoTLS, []string{greeting, "\xfemysql_old_password\x0012345678\x00"}},
		"is not registered":    {engine.NoTLS, []string{greeting, accepted, "\xfb" + file, accepted}},
	} {
		memnet.Test(t, func(t *testing.T) {
			listener, received := memnet.Listen(t), make(chan string)
			go func() { received <- respond(listener, c.packets) }()
			server := engine.Server{Address: listener.Addr().String(), Admin: "warder", TLS: c.tls}
			network := engine.Network{Sockets: memnet.Of(t), Private: []netip.Prefix{netip.MustParsePrefix("127.0.0.1/32")}}
			_, err := mysql.Engine{}.Connect(t.Context(), server, network, private)
			if sent := <-received; !strings.Contains(fmt.Sprint(err), refusal) || strings.Contains(sent, private) {
				t.Errorf("got %v, want %q; the server has received %q", err, refusal, sent)
			}
		})
	}
}
