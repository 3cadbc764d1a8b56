package apply

import (
	"errors"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/failure"
)

// botList is a node's answer to the question which bots a namespace has.
type botList struct {
	bots []*warderv1.Bot
	err  error
}

// reasonToKeepForBot returns why a workload, a policy or a limit stays because of a bot, or "".
func (c *cluster) reasonToKeepForBot(p *plan, r ref) string {
	list := c.botsIn(r.namespace)
	if list.err != nil {
		return "it may belong to a bot: " + failure.Summary(list.err)
	}
	for _, bot := range list.bots {
		who := ref{kind: workload, namespace: r.namespace, name: bot.GetName()}
		if p.stored[who].isDisabled() { // it trades no more
			continue
		}
		isItsPolicy := r.kind == policy && r.name == bot.GetPolicy()
		isForIt := r.identity == "" || identityRef(r.principal()) == who
		isItsLimit := r.kind == limit && r.name == bot.GetCredential() && isForIt
		if r == who || isItsPolicy || isItsLimit {
			return "it belongs to a bot; use warder bot remove " + who.fullName()
		}
	}
	return ""
}

// botsIn asks the node once for each namespace. Without trading, there are no bots.
func (c *cluster) botsIn(namespace string) botList {
	list, isKnown := c.bots[namespace]
	if !isKnown {
		reply, err := c.Bots.ListBots(c.Context(), &warderv1.ListBotsRequest{Namespace: namespace})
		if !errors.Is(err, client.ErrProductOff) {
			list = botList{reply.GetBots(), err}
		}
		c.bots[namespace] = list
	}
	return list
}
