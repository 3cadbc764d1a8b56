//go:build e2e

package speed_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"warder/internal/testkit/programs"
	"warder/internal/testkit/testcluster"
)

// startDatabaseEndpoint returns an endpoint whose AppRole "bot" may use the role database/creds/app.
func startDatabaseEndpoint(t testing.TB, pg *programs.Postgres) *vaultAPI {
	cluster, dir := newCluster(t, 1, "databases:\n  private_networks: [127.0.0.1/32]\n"), t.TempDir()
	for name, text := range map[string]string{
		"secret-id": vaultSecretID, "password": "first",
		"policy": `permit (principal is Workload, action in [Action::"token.issue", Action::"database.connect"], resource);`,
	} {
		expectNoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
	}
	for _, command := range []string{
		"identity create workload:shop/bot", "issuer add shop/bot --preset approle --identity workload:shop/bot --ttl 1h",
		"issuer secret-id add shop/bot --secret @DIR/secret-id --ttl never", "policy put shop/bot DIR/policy",
		"database put shop/main --dbname postgres --admin warder --tls disable --password @DIR/password --address " + pg.Address,
		"database role put shop/app --database main --rights-of app --ttl 1h",
	} {
		cluster.Run(t, strings.Fields(strings.ReplaceAll(command, "DIR", dir))...)
	}
	cluster.PrepareVaultEndpoints(t)
	endpoint := cluster.StartVaultEndpoint(t, testcluster.FreeAddress(t),
		"--drain=0s", "--vault-auth=approle=shop", "--vault-database=database/creds/app=shop/app")
	return newVaultAPI(t, &server{address: endpoint.Address, pid: endpoint.PID}, nodeServer(cluster.Nodes[0]))
}

func (v *vaultAPI) leaseAndRevokeUser(int64) error {
	text, err := v.send("GET", "database/creds/app", v.tokens[0], "")
	if err != nil {
		return err
	}
	var lease struct {
		ID string `json:"lease_id"`
	}
	if err := json.Unmarshal(text, &lease); err != nil {
		return err
	}
	_, err = v.send("PUT", "sys/leases/revoke", v.tokens[0], `{"sync":true,"lease_id":"`+lease.ID+`"}`)
	return err
}

// TestDatabaseUsersAgainstVault lets Vault, and an endpoint with its node, create and drop users in one PostgreSQL. The CPU time of
// PostgreSQL does not count.
func TestDatabaseUsersAgainstVault(t *testing.T) {
	pg := programs.StartPostgres(t, programs.DebianPostgres(t))
	pg.SQL(t, "postgres", "CREATE ROLE app; CREATE ROLE warder LOGIN CREATEROLE PASSWORD 'first'; GRANT app TO warder WITH ADMIN OPTION")
	endpoint, other := startDatabaseEndpoint(t, pg), startVault(t)
	other.write(t, "sys/mounts/database", `{"type": "database"}`)
	other.write(t, "database/config/main", `{"plugin_name": "postgresql-database-plugin", "allowed_roles": "app",
		"password_authentication": "scram-sha-256", "connection_url": "postgresql://postgres@`+pg.Address+`/postgres?sslmode=disable"}`)
	other.write(t, "database/roles/app", `{"db_name": "main", "default_ttl": "1h",
		"creation_statements": "CREATE ROLE \"{{name}}\" LOGIN PASSWORD '{{password}}' VALID UNTIL '{{expiration}}' IN ROLE app"}`)
	vault := newVaultAPI(t, other.server, nil)
	token, err := endpoint.logIn()
	expectNoError(t, err)
	endpoint.tokens, vault.tokens = []string{token}, []string{other.token}

	r := newEndpointTable("Database users from an endpoint with its node, and from Vault")
	compareEndpoint(t, r, endpoint, vault, "create and revoke a user", (*vaultAPI).leaseAndRevokeUser)
	r.publish(t)
}
