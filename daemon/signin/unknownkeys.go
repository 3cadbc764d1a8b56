package signin

import (
	"context"

	"github.com/prometheus/client_golang/prometheus"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/attention"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/signin/issuer"
)

// unknownKeyWarnings names the issuers whose keys may be out of date. Strangers can cause these warnings, so they send no message.
func unknownKeyWarnings(issuers *issuer.Store) attention.Source {
	find := func(ctx context.Context) (found []attention.Condition, _ error) {
		for _, i := range issuers.WithUnknownKeys(ctx) {
			remedy := "if workloads cannot sign in, check that its keys are still at " + i.KeysURL
			if i.Keys != "" {
				remedy = "if its keys have changed, repeat warder issuer add with the new ones, or with --keys-url"
			}
			if rpc.Permits(ctx, policy.IssuerRead, policy.Resource{Type: policy.Issuer, Namespace: i.ID.Namespace, Name: i.ID.Name}) {
				found = append(found, attention.New(remedy, "tokens for the issuer %s were refused, because an unknown key has signed them", i.ID))
			}
		}
		return found, nil
	}
	return attention.Source{For: attention.Status, Most: 3, Find: find}
}

func unknownKeyMetric(issuers *issuer.Store) prometheus.Collector {
	return prometheus.NewCounterFunc(prometheus.CounterOpts{
		Name: "warder_issuer_unknown_key_total", Help: "Tokens that were refused, because no known key of their issuer has signed them.",
	}, func() float64 { return float64(issuers.CountUnknownKeys()) })
}
