package apply

import (
	warderv1 "warder/api/warder/v1"
	"warder/internal/devicecert"
)

// normalizeServiceRules spells the rules of a profile as the nodes return them. rules may be nil.
func normalizeServiceRules(rules *warderv1.ServiceRules) error {
	if rules == nil {
		return nil
	}
	if rules.GetDefaultLifetime().AsDuration() == 0 {
		rules.DefaultLifetime = nil
	}
	networks, err := devicecert.ParseNetworks(rules.GetNetworks())
	for i, network := range networks {
		rules.Networks[i] = network.String()
	}
	return err
}
