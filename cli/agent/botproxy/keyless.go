package botproxy

import (
	"bytes"
	"fmt"
	"maps"
	"net/url"
	"slices"

	warderv1 "warder/api/warder/v1"
)

// keylessURLs maps the addresses at which requests have a signature but no API key to their exchange. An address is a host and a path.
// Such a request does not show its lease, so the agent adds its own lease for the exchange. The node checks that this lease has signed it.
type keylessURLs map[string]string

func keylessURLsOf(brokers []*warderv1.Broker) keylessURLs {
	exchanges := keylessURLs{}
	for _, broker := range brokers {
		for _, address := range broker.GetKeylessUrls() {
			exchanges[address] = broker.GetName()
		}
	}
	return exchanges
}

// useExchangeLeases sets the lease for each keyless address, and keeps these leases valid.
func (a *Agent) useExchangeLeases(exchanges keylessURLs) error {
	a.keyless = map[string]string{}
	for exchange, key := range a.config.ExchangeKeys {
		lease := findLease(key, nil, nil)
		if lease == "" {
			return fmt.Errorf("the lease for %s is not valid; give its field api_key, which begins with %s", exchange, leasePrefix)
		}
		if key != a.config.KeptKey && !slices.Contains(slices.Collect(maps.Values(exchanges)), exchange) {
			return fmt.Errorf("%s is no exchange whose requests lack an API key; check the name, or give the lease to the bot instead", exchange)
		}
		a.leases.keep(lease)
		for address, name := range exchanges {
			if name == exchange {
				a.keyless[address] = lease
			}
		}
	}
	return nil
}

// keylessLease returns the lease for a request that names none, or "" if the request needs none.
func (a *Agent) keylessLease(address string) string {
	if len(a.keyless) == 0 {
		return ""
	}
	parsed, err := url.Parse(address)
	if err != nil {
		return ""
	}
	return a.keyless[hostOf(parsed.Host)+parsed.Path]
}

// leaseOf returns the lease with which a bot's message is signed, or "".
func (s *botSocket) leaseOf(message []byte) string {
	lease := findLease("", nil, message)
	if lease == "" && bytes.Contains(message, []byte(`"signature"`)) {
		return s.keylessLease(s.request.URL)
	}
	return lease
}
