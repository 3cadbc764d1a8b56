package daemon

import (
	"warder/daemon/core/upgrade"
	"warder/daemon/trading/outage"
	"warder/hsm"
	"warder/internal/version"
)

// describe returns what this node publishes to the other members about its program. A sealed node answers too.
func (m *member) describe() []byte {
	description := upgrade.Description{Version: m.program.Version, Features: version.Current().FeatureNames(), HasSales: outage.HasSales(m.cfg.DataDir)}
	if !m.opened.Load() { // other nodes connect before openMember returns
		return description.Encode()
	}
	description.Ready, description.Applied = m.ready() == nil, m.store.Applied()
	if token, err := m.keeper.Token(); err == nil {
		description.SealType = sealType(token.Info())
	}
	return description.Encode()
}

// sealType returns the name of the way in which a token decrypts the keyring, or "" if it has none.
func sealType(token hsm.Info) string {
	switch {
	case token.Software:
		return version.SealSoftware
	case token.OAEP == hsm.SHA1:
		return version.SealPKCS11SHA1
	case token.OAEP == hsm.SHA256:
		return version.SealPKCS11SHA256
	}
	return ""
}
