package daemon

import (
	"warder/daemon/core/lifecycle/upgrade"
	"warder/daemon/core/services/lifecycle"
	"warder/daemon/trading/outage"
	"warder/internal/version"
)

// describe returns what this node publishes to the other members about its program. A sealed node answers too.
func (m *member) describe() []byte {
	description := upgrade.Description{Version: m.program.Version, Features: version.Current().FeatureNames(), HasSales: outage.HasSales(m.cfg.DataDir)}
	if !m.opened.Load() { // other nodes connect before openMember returns
		return description.Encode()
	}
	_, unready := m.checkOwnHealth()
	description.Ready, description.Applied = unready == nil, m.store.Applied()
	description.WhyUnfit, description.Refusals = m.whyUnfit(), m.upgrades.OwnRefusals()
	description.Fit = description.WhyUnfit == ""
	if token, err := m.keeper.Token(); err == nil {
		description.SealType, description.RootKeyBits = lifecycle.SealType(token.Info()), token.Info().RootKeyBits()
	}
	return description.Encode()
}
