package simulation_test

import (
	"math/rand/v2"
	"time"
)

// The actors that only futures have.

func (g *generator) liquidation() {
	at := g.place()
	if g.chance(0.5) {
		g.send(oneOf(g, "buy", "sell"), at, step{Size: g.value()})
	}
	g.add("liquidate", at, step{Slip: 0.05})
	g.pause()
}

// bothSides alternates long and short entries.
func (g *generator) bothSides() {
	g.add("lag", step{}, step{Part: "positions", For: rarely(g, 0.5, 20*time.Second)})
	at, size, from := g.place(), g.value(), len(g.steps)
	g.send("buy", at, step{Size: size})
	g.send("sell", at, step{Size: size})
	g.maybeWait(0.5)
	g.repeat(from)
	g.flatten(at)
	g.flatten(at)
	g.add("lag", step{}, step{Part: "positions"})
}

// misstating lets a part of the API be wrong for a few seconds.
func (g *generator) misstating() {
	part := oneOf(g, "balances", "balances", "positions", "open", "flows", "history")
	g.add(oneOf(g, "empty", "stale"), step{}, step{Part: part, For: oneOf(g, 3*time.Second, 8*time.Second)})
	g.maybeWait(0.7)
}

// stalling enters slowly while the positions stand still.
func (g *generator) stalling() {
	at := g.place()
	g.flatten(at)
	g.add("wait", step{}, step{For: 4 * time.Minute})
	g.add("stall", step{}, step{For: 4 * time.Minute})
	for range 2 {
		g.send("buy", at, step{Size: g.value()})
		g.add("wait", step{}, step{For: 150 * time.Second})
	}
}

func (g *generator) paying() { g.add("funding", g.place(), step{Size: oneOf(g, -0.001, 0.001)}) }

// lateTransfer lets the equity and the list show a transfer at different times. A count can begin in between.
func (g *generator) lateTransfer() {
	part := oneOf(g, "flows", "flows", "balances")
	g.add("wait", step{}, step{For: oneOf(g, 0, 7*time.Minute)})
	g.send("buy", g.place(), step{Size: 20})
	g.add("lag", step{}, step{Part: part, For: 20 * time.Second})
	g.transfer()
	g.add("wait", step{}, step{For: 8 * time.Second})
	g.resuming()
	g.add("wait", step{}, step{For: oneOf(g, 20*time.Second, 7*time.Minute)})
	g.add("lag", step{}, step{Part: part})
}

// blindSqueeze lets the price jump while one list fails.
func (g *generator) blindSqueeze() {
	at := g.place()
	g.send("sell", at, step{Size: g.value()})
	g.add("fail", step{}, step{Part: oneOf(g, parts...), For: 140 * time.Second})
	g.add("price", at, step{Size: oneOf(g, 0.7, 1.4)})
	g.add("wait", step{}, step{For: 150 * time.Second})
}

// withLatePositions returns a history in which one bot trades quickly on both sides, while the positions lag all the time.
func withLatePositions(seed, number uint64) history {
	g := &generator{Rand: rand.New(rand.NewPCG(seed, number)), bots: 1, symbols: 1, names: []string{""}}
	g.setup = setup{Account: "futures", Hedged: g.chance(0.3), Peers: oneOf(g, 0, 0, 1), Loss: 100_000}
	g.answers = append(someOf(g, 0.2, "id", "batch", "lost", "cut", "dropped", "delayed", "late", "unclear"), "", "", "")
	g.types = append(someOf(g, 0.5, "limit", "stop"), "")
	g.add("lag", step{}, step{Part: "positions", For: oneOf(g, 8*time.Second, 20*time.Second, 40*time.Second, 70*time.Second)})
	for len(g.steps) < 40 {
		verb, size := oneOf(g, "buy", "buy", "buy", "sell", "exit", "exit", "fill"), oneOf(g, 250., 450, 900)
		switch verb {
		case "fill":
			g.add(oneOf(g, "fill", "fill", "cancel"), g.place(), step{})
		case "exit":
			g.send(verb, g.place(), g.anyKind(oneOf(g, 1, 1, 0.5)))
		default:
			g.send(verb, g.place(), g.anyKind(size))
		}
		g.maybeWait(0.8)
	}
	return g.history
}
