package catalog

import (
	"slices"
	"strings"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/exchange/broker"
)

// Describe returns a profile as clients see it.
func Describe(profile *broker.Profile) *warderv1.Broker {
	listed := &warderv1.Broker{Name: profile.Name, Version: profile.Version, Title: profile.Title, KeyFields: keyFieldsOf(profile), LeaseKeyTypes: profile.LeaseKeyTypes()}
	listed.Hosts = slices.Concat(profile.Hosts, profile.PublicHosts)
	listed.KeylessUrls, listed.Websockets = profile.KeylessURLs(), profile.SocketAddresses()
	listed.SignaturePlaces, listed.IsService = profile.SignaturePlaces(), profile.IsService()
	listed.FixGateways, listed.OnlyFix = profile.FIXAddresses(), len(profile.FIX) > 0 && len(profile.Endpoints) == 0
	listed.ExperimentalNote, listed.TakesStakes, listed.SampleUrl = profile.ExperimentalNote(), profile.TakesStakes(), profile.SampleURL
	if len(profile.Logins) > 0 {
		listed.LoginGrant = string(profile.Logins[0].Grant)
	}
	for _, e := range profile.Environments {
		listed.Environments = append(listed.Environments, &warderv1.BrokerEnvironment{Name: e.Name, Hosts: e.Hosts, Headers: e.HeaderLines()})
	}
	if form := profile.UnknownOutcome; form != nil {
		listed.UnknownOutcome = &warderv1.UnknownOutcome{Hosts: form.Hosts, Status: form.Status, Body: form.Body}
	}
	return listed
}

// keyFieldsOf returns the fields of a broker's credentials, as in Broker.key_fields. The API key comes first, and then its secret.
func keyFieldsOf(p *broker.Profile) (fields []string) {
	for _, group := range p.OneOf {
		fields = append(fields, strings.Join(group, "|"))
	}
	for name := range p.SecretFields {
		if !slices.Contains(slices.Concat(p.OneOf...), name) {
			fields = append(fields, name)
		}
	}
	slices.Sort(fields)
	slices.SortStableFunc(fields, func(a, b string) int { return strings.Index(a, "passphrase") - strings.Index(b, "passphrase") })
	return fields
}
