package agent

import (
	"slices"
	"time"

	"github.com/spf13/cobra"

	"warder/cli/agent/vault"
	"warder/cli/internal/failure"
	"warder/internal/lazy"
)

// vaultOptions are the flags for Vault's API.
type vaultOptions struct {
	listen, tokenFile string
	kv                kvOptions
	transit           transitOptions
	databases         databaseOptions
}

func (o *vaultOptions) addFlags(cmd *cobra.Command) {
	f := cmd.Flags()
	f.StringVar(&o.listen, "vault-listen", "", "`address` for Vault's API: a loopback address, or unix:///path")
	f.StringVar(&o.tokenFile, "vault-token-file", "", "`file` with the token that programs must send; created if it does not exist")
	o.kv.addFlags(cmd)
	o.transit.addFlags(cmd)
	o.databases.addFlags(cmd)
}

// parse checks the flags. Without them, it returns a Config without an address.
func (o *vaultOptions) parse(namespace string, maxAge time.Duration) (vault.Config, error) {
	isOn := o.kv.isUsed() || o.transit.isUsed() || o.databases.isUsed()
	if isOn != (o.listen != "") || isOn != (o.tokenFile != "") {
		return vault.Config{}, failure.New("give all three, or none",
			"--vault-listen, --vault-token-file and a flag such as --vault-path belong together")
	}
	listed, err := o.kv.parse(namespace)
	if err != nil {
		return vault.Config{}, err
	}
	if err := o.transit.parse(namespace); err != nil {
		return vault.Config{}, err
	}
	logins, err := o.databases.parse(namespace)
	if err != nil {
		return vault.Config{}, err
	}
	return vault.Config{
		Address: o.listen, TokenFile: o.tokenFile, KV: o.kv.engines, Transit: o.transit.engines, Databases: o.databases.roles,
		Secrets: slices.Concat(listed, logins), MaxAge: maxAge,
	}, nil
}

// vaultPath matches a path in Vault without a slash at either end.
var vaultPath = lazy.Regexp(`^[^/\p{Cc}]+(/[^/\p{Cc}]+)*$`)
