package botproxy

import (
	"net/http"
	"slices"

	warderv1 "warder/api/warder/v1"
)

// serviceHosts maps the hosts of services without orders, such as the APIs of language models, to the names of their profiles.
type serviceHosts map[string]string

// serviceHostsOf leaves out a host that an exchange has too.
func serviceHostsOf(brokers []*warderv1.Broker) serviceHosts {
	services := serviceHosts{}
	exchangeHosts, _ := brokerAddresses(slices.DeleteFunc(slices.Clone(brokers), (*warderv1.Broker).GetIsService))
	for i, broker := range brokers {
		hosts, _ := brokerAddresses(brokers[i : i+1])
		for _, host := range hosts {
			if _, isExchange := slices.BinarySearch(exchangeHosts, host); !isExchange && services[host] == "" {
				services[host] = broker.GetName()
			}
		}
	}
	return services
}

// isOwnCallToService reports whether a request goes to a service for which the bot has no lease. It notes a lease that the request has.
// It does not read the body, because a conversation with a model can quote the lease for an exchange.
func (a *Agent) isOwnCallToService(r *http.Request, wanted brokerTarget) bool {
	service := a.services[wanted.host]
	if service == "" {
		return false
	}
	if lease := findLease(wanted.url, r.Header, nil); lease != "" {
		a.leases.markUsedAt(lease, service)
		return false
	}
	return a.config.ExchangeKeys[service] == "" && !slices.ContainsFunc(a.leases.inUse(), func(l leaseRecord) bool { return l.Service == service })
}
