package alerts

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"warder/daemon/alerts/notify"
	"warder/daemon/alerts/notify/channel"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/effect"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/feature"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/trading/exchangekey"
	"warder/internal/wait"
)

const (
	// A node keeps trying to store a message, and to send a last one, with this pause and at most this often.
	announcePause    = 10 * time.Second
	announceAttempts = 360
	// maxUnfinished is how many messages can wait for that.
	maxUnfinished = 256
	// maxChangeText is where a message stops listing effects, in bytes. Channels cut it at 2,000.
	maxChangeText = 1600
)

// changeAnnouncer tells receivers about the changes that loosen trading or watching.
type changeAnnouncer struct {
	node        *feature.Node
	notifier    *notify.Notifier
	credentials *exchangekey.Store
	unfinished  chan func(context.Context) error
}

func newChangeAnnouncer(n *feature.Node, notifier *notify.Notifier, credentials *exchangekey.Store) *changeAnnouncer {
	return &changeAnnouncer{n, notifier, credentials, make(chan func(context.Context) error, maxUnfinished)}
}

// prepare implements [rpc.Announcer]. It stores the messages before the change, so that a crash cannot lose them.
func (a *changeAnnouncer) prepare(ctx context.Context, change *access.Change) (done func(rpc.ChangeOutcome)) {
	trading := a.tradingNamespaces(ctx)
	effects := slices.DeleteFunc(change.Effects.Loosening(), func(e effect.Effect) bool {
		canReach := slices.Contains(trading, e.Namespace) || slices.Contains(trading, policy.SystemNamespace()) ||
			e.Namespace == policy.SystemNamespace() && len(trading) > 0
		return !e.Announced && (!e.GivesAccess || !canReach)
	})
	if len(effects) == 0 {
		return func(rpc.ChangeOutcome) {}
	}
	lastWords := a.notifier.OpenOldAddresses(ctx, change.Target.Resource.Namespace, change.Silences)
	news := changeNews{id: rpc.GrantOf(ctx).RequestID(), at: a.node.Clock().UTC(), by: describeCaller(&change.Caller)}
	// Root can resume without quorum, and must not wait for writes that cannot succeed.
	canStore := a.node.Access.CheckNodeCurrent() == nil && a.notifier.ExpectChange(ctx, news.byNamespace(effects, trading)) == nil
	return func(outcome rpc.ChangeOutcome) {
		news.at, news.isCertain = a.node.Clock().UTC(), outcome == rpc.ChangeMade
		messages := news.byNamespace(effects, trading)
		store := func(ctx context.Context) error { return a.notifier.AnnounceChange(ctx, messages, lastWords) }
		if outcome == rpc.ChangeRefused {
			store, lastWords = func(ctx context.Context) error { return a.notifier.WithdrawChange(ctx, messages) }, nil
		}
		if !canStore || store(ctx) != nil {
			a.finishLater(store)
		}
		for _, old := range lastWords {
			message := messages[old.Namespace]
			message.Text += "\nThis may be the last message at this address."
			a.finishLater(func(ctx context.Context) error { return old.Send(ctx, message) })
		}
	}
}

// tradingNamespaces returns those with a credential of an exchange. After an error, all can reach one.
func (a *changeAnnouncer) tradingNamespaces(ctx context.Context) (namespaces []identity.Name) {
	all, err := a.credentials.ListWithHosts(ctx)
	if err != nil {
		return []identity.Name{policy.SystemNamespace()}
	}
	for _, c := range all {
		if c.Profile.SupportsTrading() {
			namespaces = append(namespaces, c.Handle.Namespace)
		}
	}
	return slices.Compact(namespaces)
}

func describeCaller(caller *access.Caller) string {
	if caller.Local() {
		return "root on a node"
	}
	return caller.Principal.String()
}

// changeNews is what all messages about one change share.
type changeNews struct {
	id, by    string
	at        time.Time
	isCertain bool
}

// byNamespace returns the message for the receivers of each namespace. Those of system get all effects, and the others their own. Of
// a change in system, a namespace that trades learns only that it has happened.
func (n changeNews) byNamespace(effects effect.List, trading []identity.Name) map[identity.Name]channel.Message {
	system := policy.SystemNamespace()
	lines := map[identity.Name][]string{}
	for _, e := range effects {
		for _, namespace := range slices.Compact([]identity.Name{system, e.Namespace}) {
			lines[namespace] = append(lines[namespace], e.Subject+": "+e.Text)
		}
	}
	isInSystem := slices.ContainsFunc(effects, func(e effect.Effect) bool {
		return e.Namespace == system && (e.GivesAccess || e.Subject == "the cluster")
	})
	for _, namespace := range trading {
		if isInSystem && namespace != system {
			lines[namespace] = append(lines[namespace], "the cluster: ends a halt or changes a right that can apply to this namespace too")
		}
	}
	messages := map[identity.Name]channel.Message{}
	for namespace, own := range lines {
		messages[namespace] = n.message(namespace, own)
	}
	return messages
}

func (n changeNews) message(namespace identity.Name, lines []string) channel.Message {
	text := n.by + " has made this change:"
	if !n.isCertain {
		text = n.by + " has asked for this change, and it may have been made:"
	}
	for i, line := range lines {
		if i > 0 && len(text)+len(line) > maxChangeText {
			text += fmt.Sprintf("\n... and %d more, which the audit log has", len(lines)-i)
			break
		}
		text += "\n" + line
	}
	return channel.Message{
		ID: notify.EventID(notify.Change, n.id, namespace), Event: notify.Change, Time: n.at, Title: "Warder: a change raises risk", Text: text,
		Details: map[string]string{"by": n.by, "request": n.id},
	}
}

func (a *changeAnnouncer) finishLater(step func(context.Context) error) {
	select {
	case a.unfinished <- step:
	default:
		a.node.Logger.Error("too many messages about changes wait, so one is lost")
	}
}

// run repeats the unfinished steps until they succeed.
func (a *changeAnnouncer) run(ctx context.Context) error {
	var steps sync.WaitGroup
	defer steps.Wait()
	for {
		select {
		case <-ctx.Done():
			return nil
		case step := <-a.unfinished:
			steps.Go(func() {
				err := step(ctx)
				for attempt := 1; err != nil && attempt < announceAttempts && wait.Sleep(ctx, announcePause) == nil; attempt++ {
					err = step(ctx)
				}
				if err != nil {
					a.node.Logger.Error("a message about a change is lost", "error", err)
				}
			})
		}
	}
}
