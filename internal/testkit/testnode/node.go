package testnode

import (
	"bytes"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"warder/api/archive/storage"
	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/daemon"
	"warder/daemon/core/audit"
	"warder/daemon/core/base/config"
	"warder/daemon/core/requests/rpc"
	"warder/hsm/hsmtest"
	"warder/internal/testkit/memnet"
	"warder/keystore/keystoretest"
	"warder/keystore/kv"
)

// Eventually repeats ask until it returns nil.
func Eventually(t testing.TB, what string, ask func() error) {
	t.Helper()
	for start := time.Now(); ; {
		err := ask()
		if err == nil {
			return
		}
		waited := time.Since(start)
		if waited > Timeout {
			t.Fatalf("%s: %v", what, err)
		}
		time.Sleep(min(20*time.Millisecond+waited/2, 500*time.Millisecond))
	}
}

const TrustDomain = "test.warder.internal"

// Node is a complete node with a software token. It runs in the test's process, and its API is reached over TLS.
type Node struct {
	Config    config.Config
	Roots     *x509.CertPool
	Authority string // the cluster's CA certificate in PEM
	Output    *LockedBuffer
	Operator  Caller
	Client    *client.Client
	WrapLog   func(kv.Log) kv.Log // may be nil
	Clock     func() time.Time    // may be nil

	wrapDestination func(storage.Store) storage.Store // may be nil
	Features        []daemon.Feature                  // in addition to the real ones
	Hangups         chan os.Signal                    // makes the node read its configuration again

	ChangeProgram func(*daemon.Program) // is called before each start; may be nil

	audit atomic.Pointer[audit.Log]
}

type LockedBuffer struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (b *LockedBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.Write(p)
}

func (b *LockedBuffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.String()
}

// usedAddresses counts the addresses that NewAddress has returned in this process.
var usedAddresses atomic.Int32

// NewAddress returns an address whose port and the three after it are free. The IP address depends on the process ID, so that the
// nodes of other test processes cannot take the port. Outgoing connections cannot take it either: they use 127.0.0.1.
func NewAddress() string {
	const first, blocks, block = 10_000, 13_000, 4
	pid := os.Getpid()
	ip := net.IPv4(127, byte(1+pid>>16), byte(pid>>8), byte(pid))
	return fmt.Sprintf("%s:%d", ip, first+block*(int(usedAddresses.Add(1))%blocks))
}

// Start starts a node that is the only member of a new cluster. The test stops it at its end.
func Start(t testing.TB) *Node {
	t.Helper()
	return New(t, "one").StartCluster(t)
}

// StartCluster starts the node and lets it create a cluster. The test stops it at its end.
func (n *Node) StartCluster(t testing.TB) *Node {
	t.Helper()
	run := n.Launch(t)
	t.Cleanup(func() {
		if err := run.End(); err != nil {
			t.Errorf("the node ended with %v\n%s", err, n.Output)
		}
	})
	n.InitCluster(t)
	return n
}

// New returns a node that does not run yet, and belongs to no cluster.
func New(t testing.TB, name string) *Node {
	t.Helper()
	cfg, err := config.Config{
		Node: name, DataDir: newDataDir(t), TrustDomain: TrustDomain, Dev: true, API: config.API{Listen: []string{NewAddress()}},
		Cluster: config.Cluster{Listen: NewAddress()}, Metrics: config.Metrics{Listen: NewAddress()},
		Limits: config.Limits{ConnectionsPerAddress: 1024, HeaderTimeout: Timeout}, Staleness: Timeout,
		Brokers: config.Brokers{Proxy: NewAddress()}, // nothing listens there, so no request reaches a real broker
	}.ValidateWithDefaults()
	if err != nil {
		t.Fatal(err)
	}
	return &Node{Config: cfg, Output: &LockedBuffer{}, Roots: x509.NewCertPool(), Hangups: make(chan os.Signal)}
}

// newDataDir returns a directory in which the node's ballast exists as a sparse file, because 64 MiB take long to allocate.
func newDataDir(t testing.TB) string {
	if !memnet.IsVirtual(t) {
		return t.TempDir() // benchmarks include the disk
	}
	dir := keystoretest.TempDir(t)
	ballast, err := os.OpenFile(filepath.Join(dir, "spare-start"), os.O_WRONLY|os.O_CREATE, 0o600)
	FailOn(t, err)
	FailOn(t, errors.Join(ballast.Truncate(kv.DefaultReserve), ballast.Close()))
	return dir
}

// Running is a daemon that launch has started.
type Running struct {
	Stop  context.CancelFunc
	Ended chan error
}

// Launch starts the node's daemon. The caller calls end, or waits for ended.
func (n *Node) Launch(t testing.TB) *Running {
	t.Helper()
	ctx, stop := context.WithCancel(context.Background())
	run, finished := &Running{Stop: stop, Ended: make(chan error, 1)}, make(chan struct{})
	cfg := n.Config
	program := daemon.Program{
		Stdout: n.Output, Stderr: n.Output, Clock: n.Clock, Version: "test", ConfigFile: filepath.Join(cfg.DataDir, "warder.yaml"), Hangups: n.Hangups,
		Network: memnet.Of(t), Features: append([]daemon.Feature{n.auditProbe()}, n.Features...),
		WrapLog: n.WrapLog, WrapDestination: n.wrapDestination,
		NewRSAKey: hsmtest.NewRSAKey, // generating a key takes longer than most tests
	}
	if memnet.IsVirtual(t) { // benchmarks keep the defaults
		program.NoCompaction, program.ClusterTiming.SegmentBytes = true, 1<<20
	}
	if cfg.Cluster.RoundTrip == memberRoundTrip {
		program.ClusterTiming.CommitDelay = memberRoundTrip / 4
	}
	if n.Clock != nil { // the test advances the clocks of all nodes together
		program.MemberClockSkew, program.RunningClock = 100*Year, n.Clock
	}
	if n.ChangeProgram != nil {
		n.ChangeProgram(&program)
	}
	go func() {
		defer close(finished)
		run.Ended <- daemon.Run(ctx, cfg, program)
	}()
	t.Cleanup(func() { // a failed test must not remove the files of a running node
		stop()
		<-finished
		if _, rest, isLogged := strings.Cut(n.Output.String(), rpc.UnlistedAsk); isLogged {
			t.Errorf("%s; add it to Asks: %s", rpc.UnlistedAsk, strings.SplitN(rest, "\n", 2)[0])
		}
	})
	return run
}

// End stops the daemon and returns its error. It may be called again.
func (r *Running) End() error {
	r.Stop()
	err := <-r.Ended
	r.Ended <- nil
	return err
}

// Timeout bounds everything that a test waits for.
const Timeout = time.Minute

// SocketClient returns a client of the node's local socket.
func (n *Node) SocketClient(t testing.TB) *client.Client {
	t.Helper()
	socket := filepath.Join(n.Config.DataDir, "warder.sock")
	for deadline := time.Now().Add(Timeout); ; {
		if _, err := os.Stat(socket); err == nil {
			break
		} else if time.Now().After(deadline) {
			t.Fatalf("no socket: %v\n%s", err, n.Output)
		}
		time.Sleep(time.Millisecond) // the daemon signals this to nobody
	}
	return Dial(t, client.Config{Endpoints: []string{"unix://" + socket}})
}

// Dial returns a client whose time limits are all [Timeout]. The test closes it at its end.
func Dial(t testing.TB, cfg client.Config) *client.Client {
	t.Helper()
	cfg.Timeout, cfg.AttemptTimeout, cfg.DialTimeout = Timeout, Timeout, Timeout
	cfg.Dial = memnet.Of(t).DialFunc
	c, err := client.Dial(cfg)
	FailOn(t, err)
	t.Cleanup(c.Close)
	return c
}

func (n *Node) InitCluster(t testing.TB) {
	t.Helper()
	if err := n.TryInitCluster(t); err != nil {
		t.Fatalf("init: %v\n%s", err, n.Output)
	}
}

// TryInitCluster lets the node create a cluster.
func (n *Node) TryInitCluster(t testing.TB) error {
	t.Helper()
	key, request := NewCSR(t)
	answer, err := n.SocketClient(t).System.InitCluster(t.Context(), &warderv1.InitClusterRequest{
		ClusterName: "test", TrustDomain: TrustDomain, OperatorNamespace: "system", OperatorName: "admin", OperatorCsr: request,
	})
	if err != nil {
		return err
	}
	n.Authority = answer.GetCaCertificatePem()
	if !n.Roots.AppendCertsFromPEM([]byte(answer.GetCaCertificatePem())) {
		t.Fatal("the CA certificate does not parse")
	}
	n.Operator = n.Caller(t, CertificateOf(t, answer.GetOperatorCertificatePem(), key))
	n.Client = n.Dial(t, n.Operator)
	return nil
}

func RunTar(t *testing.T, args ...string) {
	t.Helper()
	if out, err := exec.CommandContext(t.Context(), "tar", args...).CombinedOutput(); err != nil {
		t.Fatalf("tar: %v\n%s", err, out)
	}
}

// sourcePath returns the absolute path of a file in the repository.
func sourcePath(t testing.TB, name string) string {
	t.Helper()
	dir, err := os.Getwd()
	FailOn(t, err)
	for ; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
			return filepath.Join(dir, name)
		}
	}
	t.Fatal("the test does not run in the repository")
	return ""
}

func FailOn(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

const (
	Day  = 24 * time.Hour
	Year = 365 * Day
)
