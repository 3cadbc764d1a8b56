package memnet_test

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"warder/internal/publicip"
	"warder/internal/testkit/memnet"
)

func want(t *testing.T, what string, got, wanted error) {
	t.Helper()
	if !errors.Is(got, wanted) {
		t.Fatalf("%s: got %v, want %v", what, got, wanted)
	}
}

func TestNetworkBehavesLikeTheOperatingSystems(t *testing.T) {
	for kind, whenClosed := range map[string]error{"tcp": syscall.ECONNREFUSED, "unix": syscall.ENOENT} {
		check := func(t *testing.T) {
			network, address := memnet.Of(t), "127.0.0.2:0" // no other test takes the port once it is closed
			if kind == "unix" {
				address = filepath.Join(t.TempDir(), "s")
			}
			listener, err := network.Listen(kind, address)
			want(t, "listen", err, nil)
			address = listener.Addr().String()
			_, err = network.Listen(kind, address)
			want(t, "listen twice", err, syscall.EADDRINUSE)

			client, err := network.Dial(t.Context(), kind, address)
			want(t, "dial before Accept", err, nil)
			server, err := listener.Accept()
			want(t, "accept", err, nil)
			listener.Close()
			_, err = listener.Accept()
			want(t, "accept after Close", err, net.ErrClosed)
			_, err = network.Dial(t.Context(), kind, address)
			want(t, "dial after Close", err, whenClosed)
			checkConnection(t, client, server)
		}
		t.Run("real "+kind, check)
		t.Run(kind, func(t *testing.T) { memnet.Test(t, check) })
	}
}

func checkConnection(t *testing.T, client, server net.Conn) {
	defer client.Close()
	server.SetReadDeadline(time.Now().Add(time.Millisecond))
	_, err := server.Read(make([]byte, 1))
	want(t, "read without data", err, os.ErrDeadlineExceeded)
	server.SetReadDeadline(time.Time{})

	const size = 3 << 20 // more than the buffer
	go func() {
		client.Write(make([]byte, size))
		client.(interface{ CloseWrite() error }).CloseWrite()
	}()
	if got, err := io.Copy(io.Discard, server); got != size || err != nil {
		t.Fatalf("the server has read %d bytes: %v", got, err)
	}
	io.WriteString(server, "answer")
	server.Close()
	if got, err := io.ReadAll(client); string(got) != "answer" || err != nil {
		t.Fatalf("the client has read %q: %v", got, err)
	}
	_, err = server.Write([]byte{0})
	want(t, "write after Close", err, net.ErrClosed)
}

func TestRealSocketsReachOnlyThisMachine(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel() // so nothing is sent if the check is missing
	_, err := memnet.Of(t).Dial(ctx, "tcp", "exchange.invalid:443")
	want(t, "dial", err, memnet.ErrOtherMachine)
}

func TestChecksOfAddressesApply(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		_, err := memnet.Of(t).Listen("tcp", ":443")
		want(t, "listen", err, nil)
		memnet.AddHost(t, "public.test", "203.0.113.1")
		dialer := memnet.Of(t).Dialer(net.Dialer{Control: publicip.DialControl})
		for address, wanted := range map[string]error{
			"public.test:443": nil, "localhost:443": publicip.ErrNotPublic, "127.0.0.1:443": publicip.ErrNotPublic, "127.0.0.1:1": publicip.ErrNotPublic,
		} {
			_, err := dialer.DialContext(t.Context(), "tcp", address)
			want(t, address, err, wanted)
		}
	})
}
