package apply

import (
	"slices"

	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/failure"
	"warder/internal/remedy"
)

// botList is a node's answer to the question which bots a namespace has.
type botList struct {
	bots []*warderv1.Bot
	err  error
}

// reasonToKeepForBot returns why a workload, a policy or a limit stays because of a bot, or "".
func (c *cluster) reasonToKeepForBot(p *plan, r ref) string {
	list := c.botsIn(p, r.namespace)
	if list.err != nil {
		return "it may belong to a bot: " + failure.Summary(list.err)
	}
	for _, bot := range list.bots {
		who := ref{kind: workload, namespace: r.namespace, name: bot.GetName()}
		isItsPolicy := r.kind == policy && r.name == bot.GetPolicy()
		isForIt := r.identity == "" || identityRef(r.principal()) == who
		isItsLimit := r.kind == limit && r.name == bot.GetCredential() && isForIt
		if r == who || isItsPolicy || isItsLimit {
			return "it belongs to a bot; use warder bot remove " + who.fullName()
		}
	}
	return ""
}

// botsIn asks the node once, and returns no bots if all are disabled. Trading may be switched off, so an error counts only where a
// workload looks like a bot.
func (c *cluster) botsIn(p *plan, namespace string) botList {
	if list, isKnown := c.bots[namespace]; isKnown {
		return list
	}
	reply, err := c.Bots.ListBots(c.Context(), &warderv1.ListBotsRequest{Namespace: namespace})
	c.bots[namespace] = botList{}
	for r, o := range p.stored {
		if r.kind != workload || r.namespace != namespace || o.isDisabled() {
			continue
		}
		isListed := slices.ContainsFunc(reply.GetBots(), func(bot *warderv1.Bot) bool { return bot.GetName() == r.name })
		if isListed || slices.Contains(o.groups(), remedy.BotGroup) {
			c.bots[namespace] = botList{reply.GetBots(), err}
		}
	}
	return c.bots[namespace]
}
