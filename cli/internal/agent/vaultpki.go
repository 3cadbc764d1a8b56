package agent

import (
	"path"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"warder/cli/agent/delivery"
	"warder/cli/agent/vault"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
)

// pkiOptions are the flags for Vault's engine for certificates.
type pkiOptions struct {
	mounts, roles []string
	engines       map[string]*vault.PKI // by their mounts
}

func (o *pkiOptions) addFlags(cmd *cobra.Command) {
	f := cmd.Flags()
	f.StringArrayVar(&o.mounts, "vault-pki", nil, "PKI mount in Vault and the CA behind it, as `MOUNT=CA`; may be repeated")
	f.StringArrayVar(&o.roles, "vault-pki-role", nil, "PKI role and the profile behind it, as `MOUNT/ROLE=PROFILE`; "+
		"for new keys other than rsa-2048, add :rsa-3072, :rsa-4096, :ec-256, :ec-384 or :ed25519; may be repeated")
	command.NotList(cmd, "vault-pki", "vault-pki-role")
}

func (o *pkiOptions) isUsed() bool { return len(o.mounts)+len(o.roles) > 0 }

func (o *pkiOptions) parse(namespace string) error {
	o.engines = map[string]*vault.PKI{}
	for _, text := range o.mounts {
		mount, ca := cutAtLastEquals(text)
		mount, ca = strings.TrimSuffix(mount, "/"), delivery.FullName(ca, namespace)
		if !vaultPath().MatchString(mount) || !isFullName(ca) || o.engines[mount] != nil {
			return failure.New("name each mount once, as in --vault-pki pki=shop/services", "invalid --vault-pki %q", text)
		}
		o.engines[mount] = &vault.PKI{CA: ca, Roles: map[string]vault.PKIRole{}}
	}
	for _, text := range o.roles {
		if err := o.addRole(text, namespace); err != nil {
			return err
		}
	}
	return nil
}

func (o *pkiOptions) addRole(text, namespace string) error {
	inVault, target := cutAtLastEquals(text)
	profile, keyType, hasKeyType := strings.Cut(target, ":")
	if !hasKeyType {
		keyType = vault.DefaultPKIKeyType
	}
	profile = delivery.FullName(profile, namespace)
	engine, role := o.engines[path.Dir(inVault)], path.Base(inVault)
	var next string
	switch {
	case !vaultPath().MatchString(inVault) || !isFullName(profile):
		next = "write it as --vault-pki-role pki/web=shop/web"
	case engine == nil:
		next = "name its mount in --vault-pki MOUNT=CA"
	case engine.Roles[role].Profile != "":
		next = "name each role once"
	case path.Dir(profile) != path.Dir(engine.CA):
		next = "name a profile in the namespace of the CA " + engine.CA
	case !slices.Contains(vault.PKIKeyTypes(), keyType):
		next = "after the colon, name one of " + strings.Join(vault.PKIKeyTypes(), ", ")
	default:
		engine.Roles[role] = vault.PKIRole{Profile: profile, KeyType: keyType}
		return nil
	}
	return failure.New(next, "invalid --vault-pki-role %q", text)
}

func isFullName(text string) bool {
	namespace, name, _ := strings.Cut(text, "/")
	return namespaceName().MatchString(namespace) && namespaceName().MatchString(name)
}
