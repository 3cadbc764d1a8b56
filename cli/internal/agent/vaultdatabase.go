package agent

import (
	"strings"

	"github.com/spf13/cobra"

	"warder/cli/agent/delivery"
	"warder/cli/agent/vault"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
)

// databaseOptions are the flags for Vault's database engine.
type databaseOptions struct {
	paths []string
	roles map[string]string // MOUNT/creds/NAME -> the role's full name
}

func (o *databaseOptions) addFlags(cmd *cobra.Command) {
	cmd.Flags().StringArrayVar(&o.paths, "vault-database", nil,
		"path in Vault and the database role behind it, as `MOUNT/creds/NAME=ROLE`, or MOUNT/static-creds/NAME=SECRET; may be repeated")
	command.NotList(cmd, "vault-database")
}

func (o *databaseOptions) isUsed() bool { return len(o.paths) > 0 }

func (o *databaseOptions) parse(namespace string) (secrets []string, _ error) {
	o.roles = map[string]string{}
	for _, text := range o.paths {
		path, role := cutAtLastEquals(text)
		if strings.Count(role, "/") == 2 { // as for files and variables
			role = strings.TrimPrefix(role, "database/")
		}
		_, name, isStatic := vault.CutDatabasePath(path)
		if !vaultPath().MatchString(path) || name == "" || role == "" || strings.Count(role, "/") > 1 || o.roles[path] != "" {
			return nil, failure.New("name each path once, as in --vault-database database/creds/app=shop/app", "invalid --vault-database %q", text)
		}
		o.roles[path] = delivery.FullName(role, namespace)
		if isStatic {
			secrets = append(secrets, o.roles[path])
		}
	}
	return secrets, nil
}
