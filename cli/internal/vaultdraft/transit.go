package vaultdraft

import (
	"slices"

	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/vaultsource"
	"warder/internal/slicesx"
)

// signingAlgorithms has Warder's algorithm for each of Vault's types. For RSA, that is the padding which Vault uses by default.
var signingAlgorithms = map[string]string{
	"ecdsa-p256": "ecdsa-p256-sha256", "ecdsa-p384": "ecdsa-p384-sha384", "ed25519": "ed25519",
	"rsa-2048": "rsa-2048-pss-sha256", "rsa-3072": "rsa-3072-pss-sha256", "rsa-4096": "rsa-4096-pss-sha256",
}

func (d *drafter) keys() (all []*object) {
	for _, key := range d.access.Keys {
		o := &object{mount: key.Mount, inVault: key.Name, kind: "Key", uses: usesOfKey(key), isForeign: d.hasOwnKey}
		o.draft = func(o *object) { d.addKey(o, key) }
		switch isForSigning := signingAlgorithms[key.Type] != ""; {
		case key.IsDerived:
			o.problem = "Warder has no derived keys"
		case key.Type != "aes256-gcm96" && !isForSigning:
			o.problem = "Warder has no keys of the type " + key.Type
		case isForSigning && key.Version > 1:
			o.problem = "it was rotated, and an imported signing key has only version 1, so Vault's signatures would not verify"
		}
		all = append(all, o)
	}
	return all
}

// usesOfKey lacks datakey, because its action key.encrypt gives more. The endpoint reads a key before it signs or verifies.
func usesOfKey(key vaultsource.Key) []use {
	at := func(verb string) string { return key.Mount + "/" + verb + "/" + key.Name }
	uses := []use{{at("keys"), "read", []string{"key.read"}}}
	if signingAlgorithms[key.Type] == "" {
		for _, verb := range []string{"encrypt", "decrypt", "rewrap"} {
			uses = append(uses, use{at(verb), "update", []string{"key." + verb}})
		}
		return uses
	}
	hashes := []string{""}
	if key.Type == "ecdsa-p256" { // Warder's key has only this hash
		hashes = append(hashes, "/sha2-256")
	}
	for _, hash := range hashes {
		uses = append(uses, use{at("sign") + hash, "update", []string{"key.read", "key.sign"}})
		uses = append(uses, use{at("verify") + hash, "update", []string{"key.read"}})
	}
	return uses
}

func (d *drafter) storedKey(name string) *warderv1.Key {
	return slicesx.First(d.target.Keys, func(key *warderv1.Key) bool { return key.GetName() == name })
}

// hasOwnKey reports whether a key was generated in Warder, and so cannot be Vault's.
func (d *drafter) hasOwnKey(name string) bool {
	key := d.storedKey(name)
	return key != nil && !slices.ContainsFunc(key.GetVersions(), (*warderv1.KeyVersion).GetImported)
}

func (d *drafter) addKey(o *object, key vaultsource.Key) {
	algorithm, isForSigning := signingAlgorithms[key.Type]
	isStored := d.storedKey(o.name) != nil
	flag := "--vault-key"
	if isForSigning {
		flag = "--vault-signing-key"
	}
	d.Flags = append(d.Flags, flag, key.Mount+"/"+key.Name+"="+d.fullName(o))
	switch {
	case isStored && isForSigning: // it has only one version
	case d.target.GetsKeys:
		d.KeysToCopy = append(d.KeysToCopy, Key{o.name, key, isStored, algorithm})
	case !isStored:
		d.leaveOutf("%s/keys/%s: the key itself; draft again with --with-keys", key.Mount, key.Name)
	}
}
