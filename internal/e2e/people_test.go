//go:build e2e

package e2e_test

import (
	"encoding/json"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"
)

// TestSixtyPeopleInEightTeams follows docs/guides/people.md at the npm package oidc-provider.
func TestSixtyPeopleInEightTeams(t *testing.T) {
	t.Parallel()
	const people, teams = 60, 8
	f := newLoginFixture(t)
	page, err := os.ReadFile("../../docs/guides/people.md")
	f.check(err)
	grant := regexp.MustCompile("warder (policy grant group:payments/.*)").FindSubmatch(page)[1]

	add := "issuer add sso --preset oidc --url $PROVIDER --client-id warder --issuer-ca provider.pem --ttl 2h --provider-only $AS_ADMIN" +
		" --scope groups --people-namespace people"
	for team := range teams {
		add += fmt.Sprintf(" --map-group devs-%d=team-%[1]d/developers", team)
	}
	f.warder(add, 0, "devs-7 is team-7/developers")
	for team := range teams {
		f.warder(strings.ReplaceAll(string(grant), "payments", fmt.Sprint("team-", team))+" $AS_ADMIN", 0, "")
		f.warder(fmt.Sprintf("secret put team-%d/db --generate password $AS_ADMIN", team), 0, "")
	}

	directory, signIns := map[string][]string{"guest": {"everybody"}}, 0
	for i := range people {
		directory[fmt.Sprint("dev", i)] = []string{"everybody", fmt.Sprint("devs-", i%teams)}
	}
	directory["dev0"] = append(directory["dev0"], "devs-5")
	logIn := func(account string, wantCode int, wantOutput string) {
		t.Helper()
		text, err := json.Marshal(directory)
		f.check(err)
		f.write("directory.json", string(text))
		signIns++
		f.useBrowserOf(account, fmt.Sprint("cookies-", signIns))
		f.warder("login $CLUSTER", wantCode, wantOutput)
	}
	reads := func(team int) { t.Helper(); f.warder(fmt.Sprintf("secret get team-%d/db", team), 0, "") }
	isRefused := func(team int) {
		t.Helper()
		f.warder(fmt.Sprintf("secret get team-%d/db", team), 2, "NAMESPACE_FOREIGN")
	}

	for i := range people {
		logIn(fmt.Sprint("dev", i), 0, fmt.Sprintf(`signed in as +operator:people/dev%d\n`, i))
		reads(i % teams)
		isRefused((i + 1) % teams)
	}
	f.warder("identity list -n people $AS_ADMIN", 0, `^PRINCIPAL.*\n(operator:people/dev\d+ .*\n){60}$`)
	logIn("guest", 2, "has no mapped group")

	logIn("dev0", 0, "team-0/developers team-5/developers")
	reads(0)
	reads(5)
	f.warder("exec --env PASSWORD=team-5/db:password -- sh -c true", 0, "")

	directory["dev1"] = []string{"devs-2"}
	logIn("dev1", 0, "provider: team-2/developers\n")
	reads(2)
	isRefused(1)
	directory["dev1"] = []string{}
	logIn("dev1", 0, "operator:people/dev1")
	isRefused(2)

	delete(directory, "dev2")
	logIn("dev2", 1, "access_denied")
	f.warder("identity exposure operator:people/dev2 $AS_ADMIN", 2, "exposed +secret +team-2/db")
}
