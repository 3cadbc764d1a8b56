//go:build e2e && root

package botproxy

import (
	"net"
	"os"
	"os/exec"
	"runtime"
	"testing"

	"golang.org/x/sys/unix"

	"warder/internal/testkit/deadline"
)

// TestUsersAreRecognisedBehindARedirect lets the firewall of a new network namespace redirect the connections of two users.
func TestUsersAreRecognisedBehindARedirect(t *testing.T) {
	if os.Getenv("WARDER_TEST_NAMESPACE") == "" {
		child := deadline.Command(t, "unshare", "--net", os.Args[0], "-test.run", t.Name())
		child.Env = append(os.Environ(), "WARDER_TEST_NAMESPACE=1")
		if output, err := child.CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, output)
		}
		return
	}
	runtime.LockOSThread() // and never unlock it: the thread keeps the user's rights, so it must end with the test
	const setup = "ip link set lo up && iptables -t nat -A OUTPUT -d 127.0.0.2 -p tcp -j REDIRECT --to-ports 8450"
	if output, err := exec.Command("sh", "-c", setup).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, output)
	}
	listener, err := net.Listen("tcp", "127.0.0.1:8450")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	for _, user := range []int{0, 65534} {
		if err := unix.Setfsuid(user); err != nil {
			t.Fatal(err)
		}
		for _, address := range []string{"127.0.0.1:8450", "127.0.0.2:443", "127.0.0.2:9443"} {
			// A bound socket has a port of its own, which the firewall need not change.
			dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)}}
			client, err := dialer.Dial("tcp", address)
			if err != nil {
				t.Fatal(err)
			}
			defer client.Close()
			server, err := listener.Accept()
			if err != nil {
				t.Fatal(err)
			}
			defer server.Close()
			if got, err := peerUID(server); err != nil || int(got) != user {
				t.Errorf("user %d connects to %s: got user %d, %v", user, address, got, err)
			}
		}
	}
}
