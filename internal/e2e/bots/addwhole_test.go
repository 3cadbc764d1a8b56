package bots_test

import (
	"context"
	"fmt"
	"io"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"warder/cli"
	"warder/internal/sockets"
	"warder/internal/testkit/memnet"
)

// dyingConn belongs to a command that dies after a number of writes. The last of them reaches the node, whose response is lost.
type dyingConn struct {
	net.Conn
	writesLeft *atomic.Int64
	die        func()
}

func (c dyingConn) Write(data []byte) (int, error) {
	switch left := c.writesLeft.Add(-1); {
	case left < 0:
		return len(data), nil
	case left == 0:
		time.AfterFunc(3*time.Second, c.die)
	}
	return c.Conn.Write(data)
}

func (c dyingConn) Read(data []byte) (int, error) {
	for {
		n, err := c.Conn.Read(data)
		if err != nil || c.writesLeft.Load() > 0 {
			return n, err
		}
	}
}

// runCutOff runs a command that dies after a number of writes to the network. It reports whether the command has needed fewer.
func (u *user) runCutOff(command string, writes int) (isComplete bool) {
	ctx, die := context.WithCancel(u.t.Context())
	defer die()
	var left atomic.Int64
	left.Store(int64(writes))
	dial := func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := memnet.Of(u.t).Dial(ctx, network, address)
		return dyingConn{conn, &left, die}, err
	}
	return cli.Run(ctx, cli.Env{
		Args: u.arguments(command), Stdin: strings.NewReader(""), Stdout: io.Discard, Stderr: io.Discard,
		Getenv: func(name string) string { return u.env[name] }, Network: sockets.Network{DialFunc: dial},
	}) == 0
}

// storedParts counts which of a bot's credential, identity, limit and policy exist.
func (u *user) storedParts(name string) (count int) {
	for _, command := range []string{"credential show ", "identity show workload:", "limit show ", "policy show bot-"} {
		if _, _, code := u.try(command + name); code == 0 {
			count++
		}
	}
	return count
}

//suite:slow
func TestBotAddLeavesAllOrNothing(t *testing.T) {
	withNode(t, func(t *testing.T, f *fixture) {
		stride, stored, lostResponses := 1, 0, 0
		if testing.Short() {
			stride = 2 // a request has two writes: its header and its body
		}
		u := f.newUserWithOrders(t)
		for writes, isComplete := 1, false; !isComplete; writes += stride {
			name := fmt.Sprint("cut", stored)
			add := "bot add " + name + " --out DIR/a --adopt BTC/USDT=0.006 --adopt-orders all" + atBinance
			isComplete = u.runCutOff(add, writes)
			switch parts := u.storedParts(name); {
			case parts == 0 && !isComplete:
				continue
			case parts != 4:
				t.Fatalf("after %d writes, %d of the bot's 4 parts are stored", writes, parts)
			}
			u.run("limit show "+name, "of which open orders sell 0.006")
			if _, _, code := u.try("bot connect DIR/a"); code != 0 {
				lostResponses++
			}
			u.run(add, "is stored already", "WARDERLEASE")
			u.run("limit show "+name, "of which open orders sell 0.006")
			if stored++; testing.Short() {
				break
			}
			u = f.newUserWithOrders(t)
		}
		if lostResponses == 0 {
			t.Error("no run has lost the response with the certificate")
		}
	})
}

//suite:slow
func TestTheNodeOwnsBots(t *testing.T) {
	withNode(t, func(t *testing.T, f *fixture) {
		step(t, "adding needs the right for each part", func() {
			u := f.newUserWithOrders(t)
			const add = "bot add part --out DIR/a --adopt BTC/USDT=0.006 --close-on-loss --context DIR/ann/context.yaml" + atBinance
			u.run("identity create operator:system/ann --group admins --out DIR/ann")
			for _, action := range []string{
				"credential.write", "identity.create", "identity.set-groups", "limit.write", "trading.close", "policy.write",
				"identity.issue-certificate",
			} {
				u.write("p.cedar", fmt.Sprintf(`forbid (principal == Operator::"system/ann", action == Action::%q, resource);`, action))
				u.run("policy put system/ann DIR/p.cedar")
				u.refuse(add + " --namespace trading")
				if parts := u.storedParts("part"); parts != 0 {
					t.Fatalf("without %s, %d parts are stored", action, parts)
				}
			}
			u.run("policy delete system/ann --yes")
			u.run(add + " --namespace trading")
		})

		step(t, "a forbid of all trading refuses the bot and fails its check", func() {
			u := f.newUserAt(t, "binance")
			u.write("some.cedar", `forbid (principal is Workload, action == Action::"credential.use", resource)
				when { context has symbol && context.symbol == "ETHUSDT" };`)
			u.write("all.cedar", `forbid (principal is Workload, action, resource) unless { principal in Group::"shut/apps" };`)
			u.run("identity create workload:shut/web --group apps")
			u.run("policy put shut/rule DIR/all.cedar")
			u.refuse("bot add shut/grid --out DIR/a"+atBinance, "a forbid would deny workload:shut/grid all requests")
			u.run("policy put shut/rule DIR/some.cedar")
			u.run("bot add shut/grid --out DIR/a" + atBinance)
			u.run("bot check shut/grid")
			u.run("policy put shut/rule DIR/all.cedar --stop-programs")
			u.refuse("bot check shut/grid", "forbids the bot all requests")
		})

		step(t, "pruning keeps a bot that has left its group", func() {
			u := f.newUserAt(t, "binance")
			u.run("identity create workload:lone/web")
			u.run("export DIR/folder lone")
			u.run("bot add lone/grid --out DIR/a" + atBinance)
			u.run("identity groups workload:lone/grid other")
			u.run("apply DIR/folder --check --prune")
		})

		step(t, "the record outlasts the group and the policy's text", func() {
			u := f.newUserAt(t, "binance")
			u.run("bot add host --out DIR/a" + atBinance)
			u.run("bot add known --out DIR/b --credential host --symbols BTC/USDT --budget 100")
			u.run("export DIR/folder trading", "workloads/known.yaml", "policies/bot-known.cedar", "limits/host.workload.trading.known.yaml")
			u.run("apply DIR/folder --check --prune")
			u.run("identity groups workload:known other")
			u.write("p.cedar", `permit (principal in Group::"trading/other", action == Action::"credential.use", resource);`)
			u.run("policy put bot-known DIR/p.cedar --stop-programs")
			u.run("bot show known", "trading/host")
			u.run("bot remove known --yes", "trading/host is kept")
			u.refuse("bot show known", "there is no bot")
		})

		step(t, "single requests make a bot, as in release 0.9.0", func() {
			u := f.newUserAt(t, "binance")
			u.run("credential put old --profile binance" + keyFlags)
			u.run("identity enable workload:known") // its record names another credential
			u.write("p.cedar", `permit (principal == Workload::"trading/known", action == Action::"credential.use",
				resource == Credential::"trading/old");`)
			u.run("policy put bot-known DIR/p.cedar --stop-programs")
			u.run("bot remove known --yes", "trading/old is kept")
		})
	})
}
