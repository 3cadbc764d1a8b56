package apply

import (
	"slices"

	"go.yaml.in/yaml/v3"

	warderv1 "warder/api/warder/v1"
)

// This file has the one setting of an issuer that keeps its stored value if a file leaves it out.

const providerOnlyKey = "provider_only"

func hasKey(mapping *yaml.Node, key string) bool {
	for pair := range slices.Chunk(mapping.Content, 2) {
		if pair[0].Value == key {
			return true
		}
	}
	return false
}

// isForPeople reports whether an object is an issuer with the preset oidc.
func (o *object) isForPeople() bool {
	return settingsOf[*warderv1.IssuerSettings](o).GetPreset() == "oidc"
}

// resolveProviderOnly fills in the setting if a file leaves it out: a stored issuer keeps its own, and a new one has it on.
func resolveProviderOnly(file, stored *object) {
	if !file.omitsProviderOnly {
		return
	}
	isOn := !stored.isForPeople() || settingsOf[*warderv1.IssuerSettings](stored).GetProviderOnly()
	settingsOf[*warderv1.IssuerSettings](file).ProviderOnly = isOn
}

// spareOwnCertificate leaves the default off for a new issuer to which the folder links the user, who would lose the certificate of
// this run.
func (c *cluster) spareOwnCertificate(p *plan, r ref) {
	if !p.files[r].omitsProviderOnly || p.stored[r] != nil {
		return
	}
	ownLink := ref{kind: link, namespace: r.namespace, name: r.name, identity: string(c.user.kind) + ":" + c.user.fullName()}
	if p.files[ownLink] != nil {
		settingsOf[*warderv1.IssuerSettings](p.files[r]).ProviderOnly = false
		p.skip(r, providerOnlyKey+" stays off, because it would end your own certificate; set it in the file")
	}
}
