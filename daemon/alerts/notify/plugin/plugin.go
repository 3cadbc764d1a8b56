// Package plugin connects notifications to a node: it finds the events, sends their messages while the node leads, and serves NotificationService.
package plugin

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/alerts/notify"
	"warder/daemon/alerts/notify/channel"
	"warder/daemon/alerts/watch"
	watching "warder/daemon/alerts/watch/plugin"
	"warder/daemon/core/feature"
	"warder/daemon/core/feature/builtin"
	"warder/daemon/core/identity"
	"warder/daemon/core/rpc"
	"warder/daemon/secrets/credential"
	"warder/keystore/keyring"
)

// Feature sends notifications. It must come after trading and watching in the node's list.
func Feature(trading *builtin.Trading, alerts *watching.Watching) feature.Feature {
	return feature.New("notifications", func(n *feature.Node) (feature.Parts, error) {
		var sender channel.Sender
		for _, network := range n.Config.Notify.PrivateNetworks {
			sender.PrivateNetworks = append(sender.PrivateNetworks, netip.MustParsePrefix(network)) // the configuration is validated
		}
		attempts := prometheus.NewCounterVec(prometheus.CounterOpts{Name: "warder_notifications_total", Help: "Attempts of this node to send a notification."}, []string{"result"})
		for _, result := range []string{"sent", "failed", "abandoned"} {
			attempts.WithLabelValues(result)
		}
		notifier := notify.New(notify.Config{
			DB: n.DB, RequireFeature: watch.RequireFeature, Send: sender.Send, Clock: n.Clock,
			Events: sources{alerts.Alerts, trading.Risk, n.Approvals, n.Clock}.events,
			Count:  func(result string) { attempts.WithLabelValues(result).Inc() },
			Reveal: func(ctx context.Context, namespace, name identity.Name) (channel.Fields, error) {
				return reveal(ctx, trading.Credentials, credential.Handle{Namespace: namespace, Name: name}, n.Clock())
			},
		})
		return feature.Parts{
			Services: []*rpc.Service{newService(notifier)},
			Loops:    []func(context.Context) error{func(ctx context.Context) error { return run(ctx, n, notifier) }},
			Metrics:  []prometheus.Collector{attempts},
			Status:   func(ctx context.Context, status *warderv1.GetStatusResponse) { addStatus(ctx, notifier, status) },
		}, nil
	}, notify.FindRevocations)
}

// reveal refuses the keys of exchanges, whose fields could have the names that a receiver needs.
func reveal(ctx context.Context, credentials *credential.Store, of credential.Handle, now time.Time) (channel.Fields, error) {
	profile, err := credentials.Profile(ctx, of)
	if err != nil {
		return nil, err
	}
	if !profile.AnyFields {
		return nil, fmt.Errorf("%w: the credential %s must have the profile static", notify.ErrInvalid, of)
	}
	values, _, err := credentials.Reveal(ctx, of, 0, now)
	defer values.Wipe()
	fields := channel.Fields{}
	for name, value := range values {
		fields[name] = string(value.Reveal())
	}
	return fields, err
}

func run(ctx context.Context, n *feature.Node, notifier *notify.Notifier) error {
	defer notifier.Wait()
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	var logged time.Time
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-tick.C:
		}
		if !n.Leads() {
			continue
		}
		if err := notifier.Step(ctx); err != nil && ctx.Err() == nil && !errors.Is(err, keyring.ErrSealed) && time.Since(logged) > time.Minute {
			logged = time.Now()
			n.Logger.Warn("notifications are interrupted; will retry", "error", err)
		}
	}
}

func addStatus(ctx context.Context, notifier *notify.Notifier, status *warderv1.GetStatusResponse) {
	receivers, _ := notifier.List(ctx, identity.Name{}) // a sealed node has other warnings
	for _, r := range receivers {
		if !mayRead(ctx, r.Namespace) {
			continue
		}
		if problem := notifier.Problem(ctx, &r); problem != "" {
			status.Warnings = append(status.Warnings, fmt.Sprintf("the receiver %s/%s misses notifications (%s): repair it, and run warder notify test %[1]s/%[2]s", r.Namespace, r.Name, problem))
		}
	}
}
