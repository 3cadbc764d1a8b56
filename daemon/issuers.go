package daemon

import (
	"net/netip"

	"warder/daemon/issuer"
)

// newIssuerStore returns the store of trusted issuers. A caller can exchange such an issuer's token or SVID for a certificate.
func (m *member) newIssuerStore(trustDomain string) *issuer.Store {
	cfg := issuer.Config{DB: m.db, Sessions: m.sessions, Audience: "https://" + trustDomain, Leeway: m.cfg.ClockSkew, Clock: m.program.Clock}
	for _, network := range m.cfg.Issuers.PrivateNetworks {
		cfg.PrivateNetworks = append(cfg.PrivateNetworks, netip.MustParsePrefix(network)) // the configuration is validated
	}
	return issuer.New(cfg)
}
