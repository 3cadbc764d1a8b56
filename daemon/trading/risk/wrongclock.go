package risk

import (
	"slices"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/trade"
)

// checkOwnClock lets a node with a wrong clock admit only what a bot needs to get out: exits, harmless settings, and logins for sockets.
func (a *admission) checkOwnClock() error {
	if a.admitter.checkClock == nil || a.request.Class == broker.ClassToken {
		return nil
	}
	isEntry := func(o order) bool {
		mayBeExit := len(a.limits) == 0 && (o.Side == "sell" || o.ReducesInMode != "") // without a limit, nothing has proved its effect
		return o.Effect != trade.Stops && o.addsRisk() && !mayBeExit && !o.mayBeUnrecognizedExit(&a.request)
	}
	if a.request.Class == broker.ClassTrade && !slices.ContainsFunc(a.orders, isEntry) {
		return nil
	}
	return a.admitter.checkClock()
}
