package alerts

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"warder/daemon/alerts/notify"
	"warder/daemon/alerts/notify/channel"
	"warder/daemon/core/base/attention"
	"warder/daemon/core/base/config"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/feature"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/product"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading"
	"warder/daemon/trading/exchangekey"
	"warder/internal/wait"
	"warder/keystore/keyring"
)

// notifyParts sends messages about alerts, troubles, halts and pending approvals while the node leads.
func notifyParts(n *feature.Node, observer *Observer, credentials *exchangekey.Store, trade *trading.Trading, member Member) feature.Parts {
	sender := channel.Sender{Network: n.Network, PrivateNetworks: config.ParseNetworks(n.Config.Notify.PrivateNetworks)}
	attempts := prometheus.NewCounterVec(prometheus.CounterOpts{Name: "warder_notifications_total", Help: "Attempts of this node to send a notification."}, []string{"result"})
	for _, result := range []string{"sent", "failed", "abandoned"} {
		attempts.WithLabelValues(result)
	}
	notifier := notify.New(notify.Config{
		DB: n.DB, Send: sender.Send, Clock: n.Clock,
		Events: sources{observer.alerts, trade.Risk, n.Approvals, n.Clock}.events,
		Count:  func(result string) { attempts.WithLabelValues(result).Inc() },
		Reveal: func(ctx context.Context, namespace, name identity.Name) (channel.Fields, error) {
			return reveal(ctx, credentials, credential.Handle{Namespace: namespace, Name: name}, n.Clock())
		},
	})
	changes := newChangeAnnouncer(n, notifier, credentials)
	troubles := &troubleReporter{node: n, member: member, notifier: notifier}
	const shown = attention.Status | attention.Diagnosis
	return feature.Parts{
		Name:     "notifications",
		Services: []*rpc.Service{newNotificationService(notifier, sender, credentials)},
		Loops: []func(context.Context) error{
			func(ctx context.Context) error { return sendNotifications(ctx, n, notifier) },
			changes.run, newChatListener(n, member, notifier, sender).Run,
		},
		LocalLoops:     []func(context.Context) error{troubles.trackUptime},
		Judges:         credentialJudges(n.Clock),
		Review:         reviewSource(n.DB, notifier),
		Announce:       changes.prepare,
		Authenticators: []access.Authenticator{newChatAuthenticator(n.Identities)},
		Jobs: []feature.Job{
			{
				Every: time.Second, When: n.WhileOn(product.Trading, nil), Slow: true,
				Run: (&outageReporter{node: n, trading: trade, notifier: notifier}).step,
			},
			{Every: troubleInterval, Slow: true, Run: troubles.step},
			{Every: troubleInterval, When: n.Leads, Run: notifier.PinBots},
			{Every: notify.PingInterval, When: func() bool { return n.Leads() && member.Ready() == nil }, Slow: true, Run: notifier.Ping},
		},
		Metrics: []prometheus.Collector{attempts},
		Attention: attention.Sources{
			{For: shown | attention.Messages, Find: func(ctx context.Context) ([]attention.Condition, error) { return receiverTroubles(ctx, notifier) }},
			attention.From(shown, func(ctx context.Context) []attention.Condition { return unheardWarnings(ctx, n, observer, trade.Risk) }),
		},
	}
}

// reveal refuses the keys of exchanges, whose fields could have the names that a receiver needs.
func reveal(ctx context.Context, credentials *exchangekey.Store, of credential.Handle, now time.Time) (channel.Fields, error) {
	profile, err := credentials.Profile(ctx, of)
	if err != nil {
		return nil, err
	}
	if !profile.AnyFields {
		return nil, fmt.Errorf("%w: the credential %s must have the profile static", notify.ErrInvalid, of)
	}
	values, _, err := credentials.Reveal(ctx, of, 0, now)
	defer values.Wipe()
	return toFields(values), err
}

func toFields(values credential.Values) channel.Fields {
	fields := channel.Fields{}
	for name, value := range values {
		fields[name] = string(value.Reveal())
	}
	return fields
}

func sendNotifications(ctx context.Context, n *feature.Node, notifier *notify.Notifier) error {
	defer notifier.Wait()
	var logged time.Time
	wait.OnEach(ctx, time.Tick(time.Second), func() {
		notifier.AwaitReceiver(ctx)
		if !n.Leads() {
			return
		}
		if err := notifier.Step(ctx); err != nil && ctx.Err() == nil && !errors.Is(err, keyring.ErrSealed) && time.Since(logged) > time.Minute {
			logged = time.Now()
			n.Logger.Warn("notifications are interrupted; will retry", "error", err)
		}
	})
	return nil
}

// receiverPatience is how long a heartbeat or the polling for commands may fail before a message.
const receiverPatience = 5 * time.Minute

// receiverTroubles returns the receivers that miss messages or commands. A failing heartbeat causes a message, because a service that has
// lost a check raises no alarm for it.
func receiverTroubles(ctx context.Context, notifier *notify.Notifier) (troubles []attention.Condition, err error) {
	receivers, err := notifier.List(ctx, identity.Name{})
	for _, r := range receivers {
		name := r.Namespace.String() + "/" + r.Name.String()
		add := func(t attention.Condition) {
			t.Subject, t.Namespace, t.IsShownTo = name, r.Namespace, func(ctx context.Context) bool { return mayReadReceivers(ctx, r.Namespace) }
			troubles = append(troubles, t)
		}
		if problem := notifier.Problem(ctx, &r); problem != "" {
			t := attention.Condition{Problem: fmt.Sprintf("the receiver %s misses notifications (%s)", name, problem), Remedy: "repair it, and run warder notify test " + name}
			t.IsFault = notifier.IsUnusable(ctx, &r)
			if r.Type == channel.Heartbeat && r.Failure != "" {
				t.Kind, t.Title, t.Patience = attention.HeartbeatFailing, "the heartbeat "+name+" fails", receiverPatience
			}
			add(t)
		}
		if t := r.CommandsTrouble(); t.Problem != "" {
			t.Kind, t.Title, t.Patience = attention.CommandsFailing, name+" gets no commands", receiverPatience
			if r.Commands.IsStopped {
				t.Kind, t.Patience = attention.CommandsStopped, 0
			}
			add(t)
		}
	}
	return troubles, err
}
