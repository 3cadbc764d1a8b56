package agent

import (
	"path"

	"github.com/spf13/cobra"

	"warder/cli/agent/delivery"
	"warder/cli/agent/vault"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
)

// transitOptions are the flags for Vault's transit engine.
type transitOptions struct {
	keys, signingKeys []string
	engines           map[string]*vault.Transit // by their mounts
}

func (o *transitOptions) addFlags(cmd *cobra.Command) {
	cmd.Flags().StringArrayVar(&o.keys, "vault-key", nil, "transit key in Vault and the key behind it, as `MOUNT/NAME=KEY`; may be repeated")
	command.NotList(cmd, "vault-key")
	cmd.Flags().StringArrayVar(&o.signingKeys, "vault-signing-key", nil, "transit key that signs and verifies, as `MOUNT/NAME=KEY`; may be repeated")
	command.NotList(cmd, "vault-signing-key")
}

func (o *transitOptions) isUsed() bool { return len(o.keys)+len(o.signingKeys) > 0 }

func (o *transitOptions) parse(namespace string) error {
	o.engines = map[string]*vault.Transit{}
	if err := o.addKeys("--vault-key", o.keys, namespace, func(t *vault.Transit) map[string]string { return t.Keys }); err != nil {
		return err
	}
	return o.addKeys("--vault-signing-key", o.signingKeys, namespace, func(t *vault.Transit) map[string]string { return t.SigningKeys })
}

// addKeys puts the values of a flag into one map of their mounts' engines.
func (o *transitOptions) addKeys(flag string, values []string, namespace string, into func(*vault.Transit) map[string]string) error {
	for _, text := range values {
		inVault, key := cutAtLastEquals(text)
		mount, name := path.Dir(inVault), path.Base(inVault)
		if o.engines[mount] == nil {
			o.engines[mount] = &vault.Transit{Keys: map[string]string{}, SigningKeys: map[string]string{}}
		}
		engine := o.engines[mount]
		if !vaultPath().MatchString(inVault) || mount == "." || key == "" || engine.Keys[name] != "" || engine.SigningKeys[name] != "" {
			return failure.New("name each key once, as in "+flag+" transit/app=shop/app", "invalid %s %q", flag, text)
		}
		into(engine)[name] = delivery.FullName(key, namespace)
	}
	return nil
}
