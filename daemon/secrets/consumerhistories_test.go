package secrets_test

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/daemon"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/seedtest"
	"warder/internal/testkit/testnode"
)

// replica is a program that knows which version it really uses.
type replica struct {
	*goProgram
	name    string
	version atomic.Uint32 // 0 if it has stopped
	isStuck atomic.Bool   // its reloads fail
}

// consumerWorld is three nodes, and replicas that share one identity.
type consumerWorld struct {
	programFixture
	random   *rand.Rand
	nodes    []*testnode.Node
	runs     map[*testnode.Node]*testnode.Running
	links    map[[2]*testnode.Node]*memnet.Link
	observer *client.Client
	replicas []*replica
	// plain has the versions that programs have read without a store.
	plain      []uint32
	repairNode func() // nil while all nodes work
}

func newConsumerWorld(t *testing.T, random *rand.Rand) *consumerWorld {
	w := &consumerWorld{random: random, links: map[[2]*testnode.Node]*memnet.Link{}}
	cluster := testnode.NewClusterFixture(t, 3, func(nodes []*testnode.Node) {
		for _, from := range nodes {
			byAddress := map[string]*memnet.Link{}
			for _, to := range nodes {
				link := memnet.NewLink(t)
				w.links[[2]*testnode.Node{from, to}], byAddress[to.Config.Cluster.Advertise], byAddress[to.Config.API.Advertise] = link, link, link
			}
			from.ChangeProgram = func(p *daemon.Program) {
				p.Network.DialFunc = func(ctx context.Context, kind, address string) (net.Conn, error) {
					if link := byAddress[address]; link != nil {
						return link.Dial(ctx, kind, address)
					}
					return memnet.Of(t).Dial(ctx, kind, address)
				}
			}
		}
	})
	w.programFixture, w.nodes, w.runs = programFixture{cluster.Fixture}, cluster.Nodes, cluster.Runs
	w.Warder("identity create workload:shop/web --out $DIR/web")
	w.Warder("identity create operator:shop/observer --out $DIR/observer")
	w.Pipe(`permit (principal == Operator::"shop/observer", action, resource == Credential::"shop/app");`, "policy put shop/observer -")
	w.permit()
	w.set("put shop/app --profile static", "DB_USER", "ann")
	w.observer = w.dial("observer")
	time.Sleep(time.Second)
	return w
}

func (w *consumerWorld) anyOrder(folder string) client.Config {
	first := w.random.IntN(len(w.nodes))
	return w.configOf(folder, slices.Concat(w.nodes[first:], w.nodes[:first])...)
}

func (w *consumerWorld) dial(folder string) *client.Client {
	c, err := client.Dial(w.anyOrder(folder))
	w.Check(err)
	w.T.Cleanup(c.Close)
	return c
}

func (w *consumerWorld) startReplica() {
	r, reloadTime := &replica{name: fmt.Sprint("replica-", w.random.Uint32())}, time.Duration(w.random.IntN(3))*time.Second
	config := client.SecretStoreConfig{
		Names: []string{"shop/app"}, MaxAge: 40 * time.Second,
		Consumer: &client.ConsumerConfig{Program: r.name, Confirms: true, StopsAtMaxAge: true},
	}
	var err error
	r.goProgram, err = tryGoProgram(w.T, w.anyOrder("web"), config, func(store *client.SecretStore) {
		confirm := store.BeginSwitch()
		switch secret, err := store.Get("shop/app"); {
		case err != nil:
			r.version.Store(0)
		case !r.isStuck.Load():
			if old := r.version.Load(); old != 0 && old != secret.Version {
				time.Sleep(reloadTime)
			}
			r.version.Store(secret.Version)
			confirm()
		}
	})
	if err == nil {
		w.replicas = append(w.replicas, r)
	}
}

func (w *consumerWorld) tryRotation() {
	_, err := w.observer.Credentials.RotateCredential(w.T.Context(), &warderv1.RotateCredentialRequest{
		Namespace: "shop", Name: "app", Fields: []*warderv1.SecretField{{Name: "DB_USER", Value: fmt.Append(nil, w.random.Uint64())}},
	})
	w.T.Log("rotation:", err)
}

// breakNode crashes or partitions a node, unless one is broken.
func (w *consumerWorld) breakNode(n *testnode.Node, crashes bool) {
	if w.repairNode != nil {
		return
	}
	eachLink := func(change func(*memnet.Link)) {
		for ends, link := range w.links {
			if ends[0] == n || ends[1] == n {
				change(link)
			}
		}
	}
	eachLink((*memnet.Link).Cut) // so that a stopping node stores nothing more
	if crashes {
		_ = w.runs[n].End()
	}
	w.repairNode = func() {
		eachLink((*memnet.Link).Repair)
		if crashes {
			w.runs[n] = n.Launch(w.T)
		}
		w.repairNode = nil
	}
}

func (w *consumerWorld) step() {
	if len(w.replicas) < 2 {
		w.startReplica()
		return
	}
	i, n := w.random.IntN(len(w.replicas)), w.nodes[w.random.IntN(len(w.nodes))]
	steps := []string{"rotate", "rotate", "rotate", "start", "end", "kill", "stick", "cut", "partition", "crash", "read", "repair", "pause"}
	r, step := w.replicas[i], steps[w.random.IntN(len(steps))]
	w.T.Log(time.Since(memnet.Start), step, r.name, n.Config.Node)
	switch step {
	case "rotate":
		w.tryRotation()
	case "start":
		w.startReplica()
	case "end", "kill":
		r.halt()
		if step == "end" {
			r.Close()
		}
		w.replicas = slices.Delete(w.replicas, i, i+1)
	case "stick":
		r.isStuck.Store(true)
	case "cut":
		r.link.Block()
	case "partition", "crash":
		w.breakNode(n, step == "crash")
	case "read": // only the node's audit log has it
		if secret, err := w.dial("web").ReadCredential(client.At(w.T.Context(), "https://"+n.Config.API.Advertise), "shop/app"); err == nil {
			w.plain = append(w.plain, secret.Version)
		}
		w.breakNode(n, true)
	case "repair":
		if w.repairNode != nil {
			w.repairNode()
		}
	case "pause":
		time.Sleep([]time.Duration{time.Second, 6 * time.Second, 30 * time.Second, 3 * time.Minute}[w.random.IntN(4)])
	}
}

// check compares the status with the truth. Without a doubt, it must name each program that uses an old version.
func (w *consumerWorld) check() *warderv1.ListConsumersResponse {
	status, err := w.observer.Consumers.ListConsumers(w.T.Context(), &warderv1.ListConsumersRequest{Namespace: "shop", Name: "app"})
	if err != nil || len(status.GetDoubts()) > 0 && !status.GetAllClear() {
		return status
	}
	expect := func(name string, version uint32, isIt func(*warderv1.Consumer) bool) {
		blocks := slices.ContainsFunc(status.GetConsumers(), func(c *warderv1.Consumer) bool { return c.GetBlocks() && isIt(c) })
		if version != 0 && version < status.GetActiveVersion() && (!blocks || status.GetAllClear()) {
			w.T.Fatalf("%s uses version %d, but the status is %v", name, version, status)
		}
	}
	for _, r := range w.replicas {
		expect(r.name, r.version.Load(), func(c *warderv1.Consumer) bool {
			return c.GetProgram() == r.name || c.GetId() != "" && c.GetHost() == ""
		})
	}
	for _, version := range w.plain {
		expect("a plain reader", version, func(c *warderv1.Consumer) bool { return c.GetId() == "" })
	}
	return status
}

// settle ends all faults. No change may have been missed, and the all-clear must come once the dead are forgotten.
func (w *consumerWorld) settle() {
	if w.repairNode != nil {
		w.repairNode()
	}
	for _, r := range w.replicas {
		r.link.Repair()
		r.isStuck.Store(false)
	}
	time.Sleep(70 * time.Second)
	status := w.check()
	for _, c := range status.GetConsumers() {
		if !slices.ContainsFunc(w.replicas, func(r *replica) bool { return r.name == c.GetProgram() }) {
			w.Says("rotation forget shop/app " + cmp.Or(c.GetId(), "workload:shop/web")) // it may just have expired
		}
	}
	w.Says("rotation forget shop/app workload:shop/web")
	w.plain = nil
	for range 2 {
		status = w.check()
		if !status.GetAllClear() || int(status.GetTotal()) != len(w.replicas) {
			w.T.Fatalf("no all-clear for %d replicas at rest: %v", len(w.replicas), status)
		}
		for _, r := range w.replicas {
			if r.version.Load() != status.GetActiveVersion() {
				w.T.Fatalf("%s has version %d, and has missed version %d", r.name, r.version.Load(), status.GetActiveVersion())
			}
		}
		w.tryRotation()
		time.Sleep(3 * time.Second) // a second more than the slowest reload
	}
}

//suite:slow
func TestConsumerHistories(t *testing.T) {
	for history := range seedtest.Size[uint64](1, 40) {
		testnode.Subtest(t, fmt.Sprint(history), func(t *testing.T) {
			w := newConsumerWorld(t, rand.New(rand.NewPCG(seedtest.Seed(t), history))) //nolint:gosec // it must be repeatable
			for range 2 {
				for range 15 {
					w.step()
					if w.random.IntN(2) == 0 { // a status makes the nodes store their reads, which would hide their loss
						w.check()
					}
				}
				w.settle()
			}
		})
	}
}
