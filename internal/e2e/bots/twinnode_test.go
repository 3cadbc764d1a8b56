package bots_test

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"connectrpc.com/connect"
	"golang.org/x/sys/unix"
	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/gateway"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/cluster"
	"warder/cluster/clustertest"
	"warder/daemon/alerts"
	"warder/daemon/core"
	"warder/daemon/core/access"
	"warder/daemon/core/access/accesstest"
	"warder/daemon/core/approval"
	"warder/daemon/core/audit"
	"warder/daemon/core/config"
	"warder/daemon/core/feature"
	"warder/daemon/core/identity"
	"warder/daemon/core/identity/registry"
	"warder/daemon/core/listener"
	"warder/daemon/core/policy"
	"warder/daemon/core/ratelimit"
	"warder/daemon/core/rpc"
	"warder/daemon/core/seal"
	"warder/daemon/core/socket"
	"warder/daemon/core/token"
	"warder/daemon/core/upgrade"
	"warder/daemon/exchange/wire"
	"warder/daemon/secrets"
	"warder/daemon/signin"
	"warder/daemon/trading"
	"warder/internal/http1"
	"warder/internal/version"
	"warder/keystore/keyring"
	"warder/keystore/keystoretest"
	"warder/keystore/kv"
)

// virtualNode runs the products secrets, trading and alerts on a real cluster, without sockets, so it works in virtual time. It has no
// listener and no HSM, and takes every connection for the bot's. Further members only vote and store.
type virtualNode struct {
	t        *testing.T
	network  *clustertest.Network
	raft     *cluster.Node
	routes   *http.ServeMux
	rpcs     *rpc.Server
	bot      access.Caller
	policies *policy.Store

	identities *registry.Registry
	approvals  *approval.Store

	clockError atomic.Int64 // in nanoseconds
	freeDisk   atomic.Int64 // in bytes
	stopped    atomic.Pointer[error]
	// thirdHasSales makes the member "three" say that it has not merged its sales.
	thirdHasSales atomic.Bool

	records      atomic.Pointer[audit.Log]
	inCluster    context.Context // ends when the disk is full
	leaveCluster context.CancelFunc

	// What remains while the node is stopped.
	members int
	dial    dialFunc
	root    string
	ring    *keyring.Keyring // nil before the first start
	closers []func()
}

// The disk of a virtual node.
const diskSize, diskBlock = 100 << 30, 4096

// dialFunc connects to an exchange.
type dialFunc = func(ctx context.Context, address string) (net.Conn, error)

// startVirtualNode starts a cluster, whose first member leads and has the products.
func startVirtualNode(t *testing.T, members int, dial dialFunc) *virtualNode {
	v := &virtualNode{t: t, members: members, dial: dial, root: keystoretest.TempDir(t)}
	t.Cleanup(v.stop)
	v.start()
	return v
}

// stop stops all members, in the reverse order of their start.
func (v *virtualNode) stop() {
	for _, closer := range slices.Backward(v.closers) {
		closer()
	}
	v.closers = nil
	time.Sleep(time.Minute) // the last goroutines of Raft and of connections end
}

func (v *virtualNode) onStop(closer func()) { v.closers = append(v.closers, closer) }

// dir returns the same folder after each start.
func (v *virtualNode) dir(name string) string {
	path := filepath.Join(v.root, name)
	must(v.t, os.MkdirAll(path, 0o700))
	return path
}

// start starts all members without faults, and with what they have stored.
func (v *virtualNode) start() {
	t, dial := v.t, v.dial
	v.network, v.routes = clustertest.NewNetwork(), http.NewServeMux()
	v.freeDisk.Store(diskSize / 2)
	v.inCluster, v.leaveCluster = context.WithCancel(context.Background())
	n := v.openCore(v.members)
	v.raft = n.Cluster
	stores, err := secrets.Open(n)
	must(t, err)
	observer := n.Access.Watcher.(*alerts.Observer)
	trade, err := trading.New(n, stores.Credentials, botConnections{v}, observer)
	must(t, err)
	// A node dials only TCP, on which virtual time would stand still. No setting changes that.
	transport := (*http1.Transport)(reflect.ValueOf(trade).Elem().FieldByName("connections").Elem().FieldByName("transport").UnsafePointer())
	transport.Dial = func(ctx context.Context, address string) (net.Conn, error) {
		conn, err := dial(ctx, address)
		return quietSocket{conn}, err
	}

	services := []*rpc.Service{core.NewPolicyService(n.Policies, n.Identities, nil)} // commands read a bot's policy
	v.approvals, services = n.Approvals, append(services, core.NewApprovalService(n.Approvals))
	var features []feature.Parts
	member := alerts.Member{Ready: n.Access.CheckNodeHealthy, Features: func() []feature.Parts { return features }}
	ofSecrets := secrets.New(n, stores, trade.Risk, trade.Orders)
	rotation := feature.Parts{Name: "rotation", Attention: ofSecrets[2].Attention}
	features = slices.Concat(trade.Parts, []feature.Parts{ofSecrets[0], rotation}, alerts.New(n, observer, stores.Credentials, trade, member))
	for _, parts := range features {
		services = append(services, parts.Services...)
		v.startParts(n, parts)
	}
	v.rpcs, err = rpc.New(rpc.Config{Services: services, Access: n.Access, Approvals: n.Approvals, Observe: n.Observe, Logger: n.Logger})
	must(t, err)
}

func (v *virtualNode) now() time.Time { return time.Now().Add(time.Duration(v.clockError.Load())) }

func (v *virtualNode) statfs(_ string, stat *unix.Statfs_t) error {
	stat.Bsize, stat.Blocks, stat.Bavail = diskBlock, diskSize/diskBlock, uint64(v.freeDisk.Load()/diskBlock)
	return nil
}

// run runs a loop until the node stops. Loops end in the reverse order of their start. An error stops the node.
func (v *virtualNode) run(loop func(context.Context) error) {
	ctx, stop := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() {
		if err := loop(ctx); err != nil && !errors.Is(err, context.Canceled) {
			v.stopped.CompareAndSwap(nil, &err)
		}
	})
	v.onStop(func() { stop(); running.Wait() })
}

// outlastsFullDisk does what daemon/fulldisk.go does with a loop's error, apart from the restart.
func (v *virtualNode) outlastsFullDisk(loop func(context.Context) error) func(context.Context) error {
	return func(ctx context.Context) error {
		err := loop(ctx)
		if !errors.Is(err, syscall.ENOSPC) || !v.records.Load().HasReserve() {
			return err
		}
		v.leaveCluster()
		return nil
	}
}

// storeMachine adapts a store to package cluster.
type storeMachine struct{ *kv.Store }

func (m storeMachine) Snapshot() (cluster.Snapshot, error) { return m.Store.Snapshot() }

// startMember starts a member of the cluster. A long round trip saves heartbeats.
func (v *virtualNode) startMember(id string, machine storeMachine, isFirst bool) *cluster.Node {
	cfg := cluster.Config{
		ID: id, Dir: v.dir(id + "-raft"), Advertise: id + ".test:7000", Machine: machine, Network: v.network.Connect(id), Bootstrap: isFirst,
		Timing: cluster.Timing{RoundTrip: 150 * time.Millisecond, CommitDelay: time.Second},
		Describe: func() []byte {
			return upgrade.Description{Applied: machine.Applied(), HasSales: id == "three" && v.thirdHasSales.Load()}.Encode()
		},
	}
	if isFirst {
		cfg.Clock = v.now
	}
	member, err := cluster.Open(cfg)
	must(v.t, err)
	v.run(v.outlastsFullDisk(func(ctx context.Context) error {
		ctx, stop := context.WithCancel(ctx)
		defer stop()
		defer context.AfterFunc(v.inCluster, stop)()
		return member.Run(ctx)
	}))
	return member
}

func (v *virtualNode) openStore(id string) *kv.Store {
	store, err := kv.OpenStore(kv.StoreConfig{Dir: v.dir(id + "-store"), Free: func(string) (uint64, error) { return uint64(v.freeDisk.Load()), nil }})
	must(v.t, err)
	v.onStop(func() { _ = store.Close() }) // the disk may be full
	v.run(v.outlastsFullDisk(store.Run))
	return store
}

// openCore returns what daemon/products.go gives to the products.
func (v *virtualNode) openCore(members int) *feature.Node {
	t, ctx, logger := v.t, v.t.Context(), slog.New(slog.DiscardHandler)
	isNew := v.ring == nil
	cfg, err := config.Config{Node: "one", DataDir: v.dir("data"), TrustDomain: "twin.test", Dev: true}.ValidateWithDefaults()
	must(t, err)
	cfg.Brokers.Proxy = "no port" // so that the node could reach nothing with its own dialer
	cfg.Notify.PrivateNetworks = []string{"127.0.0.0/8"}
	store := v.openStore(cfg.Node)
	raft := v.startMember(cfg.Node, storeMachine{store}, true)
	var others []*cluster.Node
	for _, id := range []string{"two", "three"}[:members-1] {
		if others = append(others, v.startMember(id, storeMachine{v.openStore(id)}, false)); isNew {
			must(t, raft.Admit(ctx, id, id+".test:7000"))
		}
	}
	time.Sleep(5 * time.Second) // for the election, and until all members vote
	for !raft.IsLeader() {
		for _, other := range others {
			if other.IsLeader() {
				_ = other.StepDown(ctx) // after a restart, any member can win; the loop tries again
			}
		}
		time.Sleep(time.Second)
	}

	if isNew {
		v.ring, err = keyring.New(rand.Reader)
		must(t, err)
	}
	holder := &keyring.Holder{}
	holder.Set(v.ring)
	db := kv.New(store, raft, holder)
	if isNew {
		must(t, db.Update(ctx, func(tx *kv.Tx) error {
			return errors.Join(upgrade.InitCluster(tx, version.Current()), token.CreateKeys(tx, v.now()))
		}))
	}
	identities, policies := registry.New(db, raft.Now, nil), policy.New(db, logger)
	v.policies, v.identities = policies, identities
	tokens, err := token.New(token.Config{DB: db, Identities: identities, Issuer: "https://" + cfg.TrustDomain, Leeway: cfg.ClockSkew, Clock: raft.Now})
	must(t, err)
	records, err := audit.Open(audit.Config{
		Dir: filepath.Join(cfg.DataDir, "audit"), Node: cfg.Node, Key: ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)),
		Inputs: access.AuditAttributeKinds(), Clock: v.now, Statfs: v.statfs,
	})
	must(t, err)
	v.records.Store(records)
	v.onStop(func() { must(t, records.Close()) })
	// The limiter gets the true time, because a real node measures its intervals with the monotonic clock.
	pipeline := access.New(access.Config{
		Registry: identities, Policies: policies, Tokens: tokens, Audit: records, DB: db, Watcher: alerts.NewObserver(db, cfg.Node, raft.Now),
		Limiter: ratelimit.New(ratelimit.DefaultRates(), time.Now), Lanes: ratelimit.NewLanes(ratelimit.DefaultLanes()),
		Seal: &accesstest.NodeState{}, Cluster: raft, Barrier: db.Barrier, StalenessBound: cfg.Staleness, Reason: rpc.ReasonText, Clock: raft.Now, Logger: logger,
	})
	must(t, pipeline.Register(accesstest.FakeAuthenticator{}))
	must(t, pipeline.Register(socket.NewAuthenticator()))
	if isNew {
		_, err = policies.Put(ctx, policy.Document{Namespace: identity.MustName(namespace), ID: identity.MustName("all"), Text: `permit (principal, action, resource);`}, nil)
		must(t, err)
		v.bot.Identity, err = identities.Create(ctx, accesstest.CallerNamed(identity.Workload, namespace, "bot").Principal, nil)
		must(t, err)
	}
	must(t, pipeline.Reload(ctx))
	return &feature.Node{
		Config: cfg, Settings: func() config.Config { return cfg }, Self: seal.NodeIdentity{Node: cfg.Node}, Clock: raft.Now, Logger: logger,
		Observe: func(string, string, time.Duration) {}, Cluster: raft, DB: db, Holder: holder, Audit: records,
		Access: pipeline, Identities: identities, Tokens: tokens, Policies: policies,
		Approvals: approval.New(approval.Config{DB: db, Registry: identities, Policies: policies, Clock: raft.Now, Logger: logger}),
	}
}

// startParts does with a feature what a member does.
func (v *virtualNode) startParts(n *feature.Node, parts feature.Parts) {
	if parts.Close != nil {
		v.onStop(parts.Close)
	}
	for _, authenticator := range parts.Authenticators {
		must(v.t, n.Access.Register(authenticator))
	}
	for _, route := range parts.Routes {
		v.routes.Handle(route.Path, route.Handler)
	}
	for _, loop := range parts.Loops {
		v.run(loop)
	}
	for _, job := range parts.Jobs {
		v.run(func(ctx context.Context) error {
			tick := time.NewTicker(job.Every)
			defer tick.Stop()
			for {
				select {
				case <-ctx.Done():
					return nil
				case <-tick.C:
				}
				if job.When == nil || job.When() {
					_ = job.Run(ctx) // a member only logs the error
				}
			}
		})
	}
}

// botConnections authenticates every connection as the bot's.
type botConnections struct{ node *virtualNode }

func (botConnections) Method() string            { return "mtls" }
func (botConnections) Proves() access.CallerKind { return access.Registered }
func (c botConnections) Authenticate(context.Context, access.Evidence) (access.Caller, error) {
	return c.node.bot, nil
}

// handlerClient passes requests to a handler.
type handlerClient struct{ http.Handler }

func (c handlerClient) Do(r *http.Request) (*http.Response, error) {
	ctx, cancel := context.WithTimeout(listener.WithRequestID(r.Context(), rand.Text()), 30*time.Second)
	defer cancel()
	r, recorder := r.WithContext(ctx), httptest.NewRecorder()
	r.RemoteAddr = "127.0.0.1:1000"
	c.ServeHTTP(recorder, r)
	return recorder.Result(), nil
}

func (v *virtualNode) clientOf(caller access.Caller) connect.HTTPClient {
	return handlerClient{v.rpcs.Handler(func(*http.Request) access.Evidence { return &accesstest.FakeEvidence{Caller: caller} })}
}

// addBot makes the calls of "warder bot add", and returns the fields of the bot's lease.
func (v *virtualNode) addBot(request *warderv1.PlanBotRequest) map[string][]byte {
	const url = "https://node.invalid"
	t, ctx, operator := v.t, v.t.Context(), v.clientOf(accesstest.CallerNamed(identity.Operator, namespace, "owner").Caller)
	plan, err := warderv1connect.NewBotServiceClient(operator, url).PlanBot(ctx, request)
	must(t, err)
	_, err = warderv1connect.NewCredentialServiceClient(operator, url).PutCredential(ctx, &warderv1.PutCredentialRequest{
		Namespace: namespace, Name: request.GetName(), Profile: request.GetProfile(), Environment: plan.GetEnvironment(), Fields: request.GetFields(),
	})
	must(t, err)
	_, err = warderv1connect.NewRiskServiceClient(operator, url).SetLimit(ctx, &warderv1.SetLimitRequest{Limit: plan.GetLimit(), ExpectedRevision: new(uint64)})
	must(t, err)
	lease, err := warderv1connect.NewLeaseServiceClient(v.clientOf(v.bot), url).CreateLease(ctx, &warderv1.CreateLeaseRequest{
		Namespace: namespace, Name: request.GetName(), Ttl: durationpb.New(30 * 24 * time.Hour),
	})
	must(t, err)
	fields := map[string][]byte{}
	for _, field := range lease.GetFields() {
		fields[field.GetName()] = field.GetValue()
	}
	return fields
}

// forward passes a bot's request to the node, as an agent does.
func (v *virtualNode) forward(r wire.Request, lease string) (*http.Response, error) {
	if err := v.stopped.Load(); err != nil {
		return nil, fmt.Errorf("the node has stopped: %w", *err)
	}
	request := httptest.NewRequestWithContext(signin.ConnContext(v.t.Context(), &tls.Conn{}), http.MethodPost, gateway.Path, bytes.NewReader(r.Body))
	request.Header = r.Header.Clone()
	request.Header.Set(gateway.MethodHeader, r.Method)
	request.Header.Set(gateway.URLHeader, r.URL)
	request.Header.Set(gateway.LeaseHeader, lease)
	return handlerClient{v.routes}.Do(request)
}

// quietSocket looks like a socket on which nothing has arrived. Before it reuses any other connection, a node listens for a moment. Virtual
// time cannot pass that moment if another request waits behind a mutex.
type quietSocket struct{ net.Conn }

func (quietSocket) SyscallConn() (syscall.RawConn, error) { return quietDescriptor{}, nil }

type quietDescriptor struct{ syscall.RawConn }

func (quietDescriptor) Control(func(fd uintptr)) error { return nil }
