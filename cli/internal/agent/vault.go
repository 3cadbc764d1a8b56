package agent

import (
	"slices"
	"time"

	"github.com/spf13/cobra"

	"warder/cli/agent/vault"
	"warder/cli/internal/failure"
	"warder/internal/lazy"
)

// engineOptions are the flags for Vault's engines.
type engineOptions struct {
	kv        kvOptions
	transit   transitOptions
	databases databaseOptions
	pki       pkiOptions
}

func (o *engineOptions) addFlags(cmd *cobra.Command) {
	o.kv.addFlags(cmd)
	o.transit.addFlags(cmd)
	o.databases.addFlags(cmd)
	o.pki.addFlags(cmd)
}

func (o *engineOptions) isUsed() bool {
	return slices.Contains([]bool{o.kv.isUsed(), o.transit.isUsed(), o.databases.isUsed(), o.pki.isUsed()}, true)
}

// parse returns the engines, and the secrets that the flags name one by one.
func (o *engineOptions) parse(namespace string) (_ vault.Engines, secrets []string, _ error) {
	listed, err := o.kv.parse(namespace)
	if err != nil {
		return vault.Engines{}, nil, err
	}
	if err := o.transit.parse(namespace); err != nil {
		return vault.Engines{}, nil, err
	}
	if err := o.pki.parse(namespace); err != nil {
		return vault.Engines{}, nil, err
	}
	logins, err := o.databases.parse(namespace)
	engines := vault.Engines{KV: o.kv.engines, Transit: o.transit.engines, PKI: o.pki.engines, Databases: o.databases.roles}
	engines.Namespaces = o.kv.namespaces
	return engines, slices.Concat(listed, logins), err
}

// vaultOptions are the flags for Vault's API in "warder agent secrets".
type vaultOptions struct {
	listen, tokenFile string
	engines           engineOptions
}

func (o *vaultOptions) addFlags(cmd *cobra.Command) {
	f := cmd.Flags()
	f.StringVar(&o.listen, "vault-listen", "", "`address` for Vault's API: a loopback address, or unix:///path")
	f.StringVar(&o.tokenFile, "vault-token-file", "", "`file` with the token that programs must send; created if it does not exist")
	o.engines.addFlags(cmd)
}

// parse checks the flags. Without them, it returns a Config without an address.
func (o *vaultOptions) parse(namespace string, maxAge time.Duration) (vault.Config, error) {
	if isOn := o.engines.isUsed(); isOn != (o.listen != "") || isOn != (o.tokenFile != "") {
		return vault.Config{}, failure.New("give all three, or none",
			"--vault-listen, --vault-token-file and a flag such as --vault-path belong together")
	}
	engines, secrets, err := o.engines.parse(namespace)
	return vault.Config{Address: o.listen, TokenFile: o.tokenFile, Engines: engines, Secrets: secrets, MaxAge: maxAge}, err
}

// vaultPath matches a path in Vault without a slash at either end.
var vaultPath = lazy.Regexp(`^[^/\p{Cc}]+(/[^/\p{Cc}]+)*$`)
