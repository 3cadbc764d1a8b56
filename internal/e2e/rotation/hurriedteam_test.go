//go:build e2e

package rotation_test

import (
	"fmt"
	"testing"
	"time"

	"warder/internal/testkit/testcluster"
)

// shopApp opens a connection for each request, and needs both of the team's secrets.
const shopApp = `import os
import psycopg2


def app(environ, start_response):
    assert os.environ["API_KEY"].startswith("key-")
    connection = psycopg2.connect(os.environ["DATABASE_URL"])
    try:
        connection.cursor().execute("SELECT count(*) FROM orders, invoices")
    finally:
        connection.close()
    start_response("200 OK", [])
    return []
`

const shopBalancer = `defaults
  mode http
  timeout connect 2s
  timeout client 30s
  timeout server 30s
  retries 3
  retry-on conn-failure empty-response
  option redispatch 1
listen shop
  bind %s
  server first %s
  server second %s
`

// hurriedTeam runs scripts that have only the required flags, and reads no output.
type hurriedTeam struct {
	*shell
	server   sqlServer
	balancer *gunicorn // only its address is set
}

// TestHurriedTeam moves a shop to Warder, and makes the mistakes of a first month. Each one must be refused or harmless: no request
// fails at the balancer, values can be restored, and ended access stays ended. It takes ten minutes, because it keeps the default overlap.
func TestHurriedTeam(t *testing.T) {
	t.Parallel()
	team := &hurriedTeam{server: startServer(t, "postgresql"), shell: newShell(t, 1)}
	team.moveIn()
	stop := team.balancer.watch(team.balancer.request)
	team.mistakeValues()
	team.mistakeAccess()
	team.rotateTheLogin()
	if _, failures := stop(); failures > 0 {
		t.Errorf("%d requests have failed", failures)
	}
}

// refuses runs a script that must fail, and then checks that the shop works.
func (h *hurriedTeam) refuses(script string) {
	h.Helper()
	if output, err := h.command(script).CombinedOutput(); err == nil {
		h.Errorf("%s has succeeded:\n%s", script, output)
	}
	h.wantWorking(script)
}

// survives runs a script that may succeed or fail, and then checks that the shop works.
func (h *hurriedTeam) survives(script string) {
	h.Helper()
	output, err := h.command(script).CombinedOutput()
	h.Logf("%s: %v\n%s", script, err, output)
	h.wantWorking(script)
}

// asWeb runs a script with the values that a new replica gets.
const asWeb = "warder exec --context web/context.yaml --linearizable --env-from shop/app -- sh -c "

// wantWorking checks the running replicas, and that a new one would get its values.
func (h *hurriedTeam) wantWorking(after string) {
	h.Helper()
	if err := h.balancer.request(); err != nil {
		h.Fatalf("after %s, the shop fails: %v", after, err)
	}
	h.run(asWeb + `'echo "$API_KEY" | grep -q ^key- && psql "$DATABASE_URL" -c "SELECT FROM orders, invoices"'`)
}

// moveIn imports the .env file, applies a folder, and starts two replicas behind HAProxy.
func (h *hurriedTeam) moveIn() {
	h.server.sql(h.T, "SET log_statement = none", "CREATE ROLE shop_web LOGIN PASSWORD 'original' IN ROLE app",
		"CREATE TABLE invoices (id int)", "GRANT SELECT ON invoices TO shop_web")
	h.write(".env", fmt.Sprintf("DATABASE_URL=postgresql://shop_web:original@%s/shop?sslmode=verify-full&sslrootcert=%s\nAPI_KEY=key-1\n",
		h.server.address, h.server.caFile))
	h.write("app.py", shopApp)
	h.write("password", adminPassword)
	h.run(fmt.Sprintf(`warder secret import .env shop/app
		warder database put shop/main --address %s --dbname shop --admin warder --password @password --database-ca %s
		warder database role put shop/app --database main --rights-of app
		mkdir -p config/shop/workloads config/shop/policies
		echo '{}' | tee config/shop/workloads/{web,job}.yaml`, h.server.address, h.server.caFile))
	h.write("config/shop/policies/web.cedar",
		`permit (principal == Workload::"shop/web", action in [Action::"credential.reveal", Action::"token.issue"], resource);`)
	h.run(`warder apply config --yes
		warder identity issue workload:shop/web --out web
		warder identity issue workload:shop/job --out job`)

	address, replicas := testcluster.FreeAddress(h), []string{testcluster.FreeAddress(h), testcluster.FreeAddress(h)}
	for _, replica := range replicas {
		h.start("warder exec --context web/context.yaml --env-from shop/app --restart -- gunicorn --bind " + replica + " app:app")
		h.await("curl -fsS http://" + replica)
	}
	h.write("haproxy.cfg", fmt.Sprintf(shopBalancer, address, replicas[0], replicas[1]))
	h.start("/usr/sbin/haproxy -db -f haproxy.cfg")
	h.balancer = &gunicorn{rotated: &rotated{shell: h.shell}, address: address}
	testcluster.Eventually(h, "the shop serves", time.Minute, h.balancer.request)
}

func (h *hurriedTeam) mistakeValues() {
	// The steps for a leak name only the leaked field.
	h.survives(`printf key-2 | warder secret rotate shop/app --field API_KEY=-`)
	h.run(`printf key-3 | warder secret update shop/app --field API_KEY=-; warder rotation wait shop/app`)
	h.refuses(`warder secret copy shop/app staging`)
	h.refuses(`echo 'API_KEY="encrypted:BDqDBibm4wsYqMpCjTQ6BsDHmMadg9K3dAt+Z9HPMfLEIRVz50hmLXPXRuDB"' >sealed.env
		warder secret import sealed.env shop/app --existing update`)
	h.refuses(`warder secret update shop/app --field API_KEY=env:UNSET`)

	// A secret is deleted and comes back. A script then destroys what it takes for an old version.
	h.run(`printf first | warder secret put shop/mail --field password=-
		printf second | warder secret update shop/mail --field password=-
		warder secret delete shop/mail --yes
		warder secret restore shop/mail`)
	h.survives(`warder secret destroy shop/mail 1 --yes`)
	h.refuses(`warder secret destroy shop/mail "$(warder secret show shop/mail --format json | jq .activeVersion)" --yes`)
	h.run(`test "$(warder secret get shop/mail password)" = second`)
}

func (h *hurriedTeam) mistakeAccess() {
	// A policy is overwritten under the running replicas, by a command and by a merge.
	h.write("other.cedar", `permit (principal == Workload::"shop/job", action == Action::"credential.read", resource);`)
	h.refuses(`warder policy put shop/web other.cedar`)
	h.run(`cp -r config merged; rm merged/shop/policies/web.cedar`)
	h.refuses(`warder apply merged --check`)
	h.refuses(`warder apply merged --prune --yes`)
	h.write("typo.cedar", `forbid (principal == Workload::"shop/jbo", action, resource);`)
	h.refuses(`warder policy put shop/no-job typo.cedar`)
	h.refuses(`warder secret allow shop/mail workload:shop/jbo`)

	// Access ends, and the next run of the pipeline must not bring it back.
	const read = "warder secret get shop/mail --context job/context.yaml --linearizable"
	h.run(`warder secret allow shop/mail workload:shop/job; ` + read)
	h.run(`warder export config shop --yes; warder secret disallow shop/mail workload:shop/job`)
	h.survives(`warder apply config --yes`)
	h.refuses(read)
	h.run(`warder export config shop --yes; warder apply config --yes`)
	h.refuses(read)
}

func (h *hurriedTeam) rotateTheLogin() {
	// The program has its user name elsewhere.
	h.run(`printf original | warder secret put shop/legacy --field password=-`)
	h.refuses(`warder rotation source shop/legacy --database shop/app`)

	// The role lacks a right that the present login has.
	h.refuses(`warder rotation source shop/app --database shop/app`)
	h.run(`warder rotation source shop/app --database shop/app --no-check`)
	h.refuses(`warder rotation start shop/app`)
	h.server.sql(h.T, "GRANT SELECT ON invoices TO app")

	h.run(`warder rotation source shop/app --database shop/app; warder rotation schedule shop/app --every 30d`)
	h.refuses(`warder rotation start shop/app`) // it rotates, but the original login still works
	h.run(asWeb + `'echo "$DATABASE_URL" | grep -qv shop_web'`)
	h.server.sql(h.T, "DROP OWNED BY shop_web", "DROP ROLE shop_web")
	h.await(`warder rotation wait shop/app`)
	h.wantWorking("the end of the original login")
}
