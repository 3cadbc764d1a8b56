package bots_test

import (
	"bytes"
	"context"
	"crypto/rsa"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sys/unix"
	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/daemon"
	"warder/daemon/core/custody/backup"
	"warder/daemon/core/custody/inventory"
	"warder/daemon/core/feature"
	"warder/daemon/exchange/wire"
	"warder/internal/sockets"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/testnode"
	"warder/keystore/kv"
)

// virtualNode is the first member of a cluster in virtual time. It leads, and all clients use it. A test can break its clock, its disk
// and its connections.
type virtualNode struct {
	*testnode.Node
	t       *testing.T
	members []*member

	// A policy permits the owner and the bot everything in their namespace. root uses the local socket.
	owner, bot, root                 *client.Client
	ownerCertificate, botCertificate *tls.Certificate

	toExchange *memnet.Link
	clockError atomic.Int64 // in nanoseconds
	freeDisk   atomic.Int64 // in bytes
}

type member struct {
	*testnode.Node
	run   *testnode.Running // nil while it is stopped
	core  atomic.Pointer[feature.Node]
	peers *memnet.Link // has its connections to and from the earlier members
	// storesNothing makes all its transactions fail.
	storesNothing atomic.Bool
}

// memberLog is the replicated log as one member can use it.
type memberLog struct {
	kv.Log
	of *member
}

func (l memberLog) Propose(ctx context.Context, entry []byte) ([]byte, error) {
	if l.of.storesNothing.Load() {
		return nil, errors.New("the member stores nothing")
	}
	return l.Log.Propose(ctx, entry)
}

// exchangeProxy leads to simulated exchanges.
type exchangeProxy interface {
	http.Handler
	CA() []byte
}

// The disk of a virtual node.
const diskSize, diskBlock = 100 << 30, 4096

// startVirtualNode starts a cluster of one to three members.
func startVirtualNode(t *testing.T, members int, exchanges exchangeProxy) *virtualNode {
	v := &virtualNode{t: t, toExchange: memnet.NewLink(t)}
	v.freeDisk.Store(diskSize / 2)
	proxy, caFile := memnet.NewServer(t, exchanges), filepath.Join(t.TempDir(), "exchanges.pem")
	must(t, os.WriteFile(caFile, exchanges.CA(), 0o600))
	for _, name := range []string{"one", "two", "three"}[:members] {
		m := v.addMember(name)
		m.Config.Brokers.Proxy, m.Config.Brokers.CAFile = proxy.Listener.Addr().String(), caFile
	}
	v.Node = v.members[0].Node
	v.launch(v.members)
	v.InitCluster(t)
	for _, m := range v.members[1:] {
		must(t, m.Join(t, v.Node))
	}
	if members > 1 {
		v.AwaitVoters(t, members)
	}
	v.putPolicy(namespace, "all", `permit (principal, action, resource);`)
	v.ownerCertificate, v.botCertificate = v.certify(operatorNamed(namespace, "owner")), v.certify(botIdentity())
	v.owner, v.bot = v.dial(v.configFor(v.ownerCertificate)), v.dial(v.configFor(v.botCertificate))
	v.root = v.dial(client.Config{Endpoints: []string{"unix://" + filepath.Join(v.Config.DataDir, "warder.sock")}, Dial: memnet.Of(t).Dial})
	v.Client.Close() // an idle connection costs pings
	return v
}

func (v *virtualNode) addMember(name string) *member {
	m, index := &member{Node: testnode.New(v.t, name), peers: memnet.NewLink(v.t)}, len(v.members)
	m.Config.Staleness = 5 * time.Second                // the default
	m.Config.Cluster.RoundTrip = 150 * time.Millisecond // saves heartbeats
	m.Config.Audit.AnchorInterval = time.Minute
	m.Config.Notify.PrivateNetworks, m.Config.Issuers.PrivateNetworks = []string{"127.0.0.0/8"}, []string{"127.0.0.0/8"}
	m.Features = []daemon.Feature{{
		Name: "test", Keys: inventory.None, Restore: []backup.RevocationFinder{feature.NothingToList},
		New: func(n *feature.Node) feature.Parts { m.core.Store(n); return feature.Parts{} },
	}}
	m.WrapLog = func(log kv.Log) kv.Log { return memberLog{log, m} }
	m.ChangeProgram = func(p *daemon.Program) {
		saveWork(name, p)
		p.Network.DialFunc, p.Statfs = v.dialerOf(index), v.statfs
		if index == 0 {
			p.LimiterClock = time.Now
			p.Clock = func() time.Time { return time.Now().Add(time.Duration(v.clockError.Load())) }
		}
	}
	logAfterFailure(v.t, m.Node)
	v.members = append(v.members, m)
	return m
}

// saveWork slows down periodic work that would cost more than the rest of a test. Nodes with the same name get the same RSA keys.
func saveWork(node string, p *daemon.Program) {
	newKey, count := p.NewRSAKey, 0
	p.NewRSAKey = func() (*rsa.PrivateKey, error) {
		count++
		return loadOnce(fmt.Sprint("RSA key ", node, count), func() func() (*rsa.PrivateKey, error) { return sync.OnceValues(newKey) })()
	}
	p.ClusterTiming.CommitDelay, p.MaintenanceInterval = time.Second, time.Minute
	if testing.Short() {
		// RoundTrip does not change these. After a second without contact, trading takes the node for separated,
		// so FreshnessInterval stays well below that.
		p.ClusterTiming.FreshnessInterval, p.ClusterTiming.ReconcileInterval = 700*time.Millisecond, time.Second
	}
}

// dialerOf returns the dialer of a member, which chooses the link for each address.
func (v *virtualNode) dialerOf(from int) sockets.DialFunc {
	direct := memnet.Of(v.t)
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		to := slices.IndexFunc(v.members, func(m *member) bool {
			return address == m.Config.Cluster.Advertise || address == m.Config.API.Advertise
		})
		switch {
		case to >= 0 && to != from:
			return v.members[max(from, to)].peers.Dial(ctx, network, address)
		case address == v.Config.Brokers.Proxy:
			return v.toExchange.Dial(ctx, network, address)
		}
		return direct.Dial(ctx, network, address)
	}
}

func (v *virtualNode) statfs(_ string, stat *unix.Statfs_t) error {
	free := uint64(v.freeDisk.Load() / diskBlock)
	stat.Bsize, stat.Blocks, stat.Bavail, stat.Bfree = diskBlock, diskSize/diskBlock, free, free
	return nil
}

// connectOnly connects the first members, and separates each further one from all others.
func (v *virtualNode) connectOnly(count int) {
	for i, m := range v.members {
		if i < count {
			m.peers.Repair()
		} else {
			m.peers.Block()
		}
	}
}

func (v *virtualNode) isolate()   { v.connectOnly(1) }
func (v *virtualNode) loseThird() { v.connectOnly(2) }
func (v *virtualNode) heal()      { v.connectOnly(len(v.members)) }

func (v *virtualNode) launch(members []*member) {
	for _, m := range members {
		m.core.Store(nil)
		m.run = m.Launch(v.t)
	}
}

// stop stops all members for at least a minute.
func (v *virtualNode) stop() {
	v.end(v.members)
	time.Sleep(time.Minute)
}

func (v *virtualNode) end(members []*member) {
	v.t.Helper()
	for _, m := range members {
		if m.run != nil {
			must(v.t, m.run.End())
			m.run = nil
		}
	}
}

// start starts all members with what they have stored. Their disks have room, and they reach each other.
func (v *virtualNode) start() { v.startFirst(len(v.members)) }

func (v *virtualNode) startFirst(count int) {
	v.freeDisk.Store(diskSize / 2)
	v.heal()
	v.launch(v.members[:count])
	time.Sleep(5 * time.Second) // for the election
	retry(v.t, "the first member leads", func() error {
		for i, m := range v.members[:count] {
			switch core := m.core.Load(); {
			case core == nil || !core.Cluster.IsLeader():
			case i == 0, v.clockError.Load() != 0: // no leader hands over to a node with a wrong clock
				return nil
			default:
				return errors.Join(fmt.Errorf("%s leads", m.Config.Node), core.Cluster.StepDown(v.t.Context()))
			}
		}
		return errors.New("no member leads")
	})
}

// remove takes a member out of Raft. Unlike the RPC, it leaves the member its keys.
func (v *virtualNode) remove(name string) {
	v.t.Helper()
	must(v.t, v.members[0].core.Load().Cluster.Remove(v.t.Context(), name))
}

func (v *virtualNode) putPolicy(namespace, name, text string) {
	v.t.Helper()
	_, err := v.Client.Policies.PutPolicy(v.t.Context(), &warderv1.PutPolicyRequest{Namespace: namespace, Name: name, Text: text})
	must(v.t, err)
}

func operatorNamed(namespace, name string) *warderv1.Principal {
	return &warderv1.Principal{Kind: warderv1.PrincipalKind_PRINCIPAL_KIND_OPERATOR, Namespace: namespace, Name: name}
}

// certify creates an identity, and returns its certificate.
func (v *virtualNode) certify(who *warderv1.Principal) *tls.Certificate {
	v.t.Helper()
	key, csr := testnode.NewCSR(v.t)
	created, err := v.Client.Identities.CreateIdentity(v.t.Context(), &warderv1.CreateIdentityRequest{
		Principal: who, Csr: csr, Ttl: durationpb.New(testnode.Year),
	})
	must(v.t, err)
	return testnode.CertificateOf(v.t, created.GetCertificate().GetChainPem(), key)
}

// register creates an identity, and returns its client.
func (v *virtualNode) register(who *warderv1.Principal) *client.Client {
	v.t.Helper()
	return v.dial(v.configFor(v.certify(who)))
}

// ownerWithToken returns a client with a token for one action on a credential.
func (v *virtualNode) ownerWithToken(action, name string) *client.Client {
	cfg := v.configFor(v.ownerCertificate)
	grant := &warderv1.Grant{Actions: []string{action}, Resource: &warderv1.Resource{Type: "credential", Namespace: namespace, Name: name}}
	cfg.Token = client.NewTokenSource(v.owner, []*warderv1.Grant{grant}, time.Minute).Token
	return v.dial(cfg)
}

func (v *virtualNode) configFor(certificate *tls.Certificate) client.Config {
	return client.Config{
		Endpoints: []string{"https://" + v.Config.API.Advertise}, CA: v.Roots, TrustDomain: testnode.TrustDomain,
		Certificate: client.StaticCertificate(*certificate), Dial: memnet.Of(v.t).Dial,
	}
}

// dial returns a client that repeats no call, so that a test sees each refusal.
func (v *virtualNode) dial(cfg client.Config) *client.Client {
	cfg.Timeout, cfg.AttemptTimeout, cfg.Retry.Attempts = patience, patience, 1
	c, err := client.Dial(cfg)
	must(v.t, err)
	v.t.Cleanup(c.Close)
	return c
}

// addBot makes the calls of "warder bot add", with a dedicated account if that is demanded, and returns the fields of the bot's lease.
func (v *virtualNode) addBot(request *warderv1.PlanBotRequest) map[string][]byte {
	t, ctx := v.t, v.t.Context()
	bots := client.Service(v.owner, warderv1connect.NewBotServiceClient)
	plan, err := bots.PlanBot(ctx, request)
	if err != nil && strings.Contains(err.Error(), "add --dedicated-account") {
		request.DedicatedAccount = true
		plan, err = bots.PlanBot(ctx, request)
	}
	must(t, err)
	_, err = v.owner.Credentials.PutCredential(ctx, &warderv1.PutCredentialRequest{
		Namespace: namespace, Name: request.GetName(), Profile: request.GetProfile(), Environment: plan.GetEnvironment(), Fields: request.GetFields(),
	})
	must(t, err)
	_, err = v.owner.Risk.SetLimit(ctx, &warderv1.SetLimitRequest{Limit: plan.GetLimit(), ExpectedRevision: new(uint64)})
	must(t, err)
	return v.createLease(request.GetName())
}

// createLease returns the fields of the bot's new lease for a credential.
func (v *virtualNode) createLease(name string) map[string][]byte {
	lease, err := v.bot.Leases.CreateLease(v.t.Context(), &warderv1.CreateLeaseRequest{
		Namespace: namespace, Name: name, Ttl: durationpb.New(30 * testnode.Day),
	})
	must(v.t, err)
	fields := map[string][]byte{}
	for _, field := range lease.GetFields() {
		fields[field.GetName()] = field.GetValue()
	}
	return fields
}

// forward passes a bot's request to the node, as an agent does. The response's body is in memory.
func (v *virtualNode) forward(r wire.Request, lease string) (*http.Response, error) {
	response, err := v.bot.SendToBroker(v.t.Context(), client.BrokerRequest{Method: r.Method, URL: r.URL, Header: r.Header, Body: r.Body, Lease: lease})
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	response.Body = io.NopCloser(bytes.NewReader(body))
	return response, err
}
