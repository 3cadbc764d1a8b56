package signin_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/go-jose/go-jose/v4"

	"warder/internal/testkit/stubissuer"
	"warder/internal/testkit/testnode"
)

// sharedFixture has the issuer shop/k8s, and the linked workloads web and api with a session each.
type sharedFixture struct {
	*testnode.Fixture
	stub *stubissuer.Issuer
	add  string // the command that has added the issuer
}

const shopAccount = "system:serviceaccount:shop:"

func newSharedFixture(base *testnode.Fixture) sharedFixture {
	f := sharedFixture{Fixture: base, stub: stubissuer.New(base.T)}
	f.add = "issuer add shop/k8s --preset kubernetes --keys-file $DIR/keys --url " + f.stub.URL
	f.WriteFile("keys", []byte(f.stub.JWKS()))
	f.Pipe(`permit (principal, action == Action::"system.status", resource);`, "policy put system/status -")
	f.Warder(f.add, "workloads, after warder issuer link")
	for _, name := range []string{"web", "api"} {
		f.Warder("identity create workload:shop/" + name)
		f.Warder("issuer link k8s workload:shop/" + name + " " + shopAccount + name)
		f.Warder("agent --once --out $DIR/" + name + f.pod(name))
	}
	return f
}

// pod returns the flags with which a service account signs in.
func (f sharedFixture) pod(name string) string {
	f.WriteFile(name+".token", []byte(f.stub.Token(workloadAudience, stubissuer.Kubernetes("shop", name))))
	return " --sign-in shop/k8s --proof @$DIR/" + name + ".token"
}

func contextOf(name string) string { return " --context $DIR/" + name + "/context.yaml" }

func TestChangeOfASharedIssuerEndsOnlyExcludedSessions(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newSharedFixture(testnode.NewBackupFixture(t))
		before := f.BackUp("", "full")
		f.Warder(f.add + " --replace --ttl 2h --require /kubernetes.io/namespace=shop")
		f.Warder("status" + contextOf("api"))
		f.Warder(f.add + " --replace --require sub=" + shopAccount + "w*")
		f.Fails("status"+contextOf("api"), "SESSION_ENDED")
		f.Fails("whoami"+f.pod("api"), "refused")
		f.Warder("issuer unlink k8s workload:shop/api --yes")
		f.Warder("status" + contextOf("web"))
		f.Warder("issuer unlink k8s workload:shop/web --yes")
		f.Fails("status"+contextOf("web"), "SESSION_ENDED")
		f.Fails("whoami"+f.pod("web"), "refused")
		f.Warder("issuer show shop/k8s", "shop:web.* is not linked")

		f.BackUp("", "incremental")
		f.LoseDisk()
		f.Warder("recovery run $SHARES --dry-run --socket $SOCKET --from $DIR/backups "+before, "lost the link from .* to workload:shop/web")
	})
}

func TestRightsAndMistakesAtASharedIssuer(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newSharedFixture(testnode.NewOperatorFixture(t))
		f.Warder("identity create operator:shop/ann --out $DIR/ann")
		f.Warder("identity create operator:system/bob --out $DIR/bob")
		f.Warder("identity create workload:shop/new")
		f.Warder("identity create workload:shop/mighty")
		f.Pipe(`permit (principal is Operator, action in [Action::"issuer.add", Action::"issuer.remove"], resource);
			permit (principal == Workload::"shop/mighty", action == Action::"credential.reveal", resource);`+testnode.WithoutToken,
			"policy put system/issuers -")
		for _, flags := range []string{"", " --replace"} {
			f.Fails(f.add+flags+contextOf("ann"), "only administrators")
			f.Fails(f.add+flags+contextOf("bob"), "PERMISSION_DENIED|RIGHTS_NOT_HELD")
			f.Fails(f.add+flags+" --identity workload:shop/new --require sub=x"+contextOf("ann"), "already exists")
		}
		for link, refusal := range map[string]string{
			"workload:shop/new shop:new":               "NAMESPACE:NAME",
			"workload:shop/new " + shopAccount + "*":   "one subject",
			"workload:shop/new " + shopAccount + "web": "signs in as workload:shop/web",
			"workload:shop/typo " + shopAccount + "a":  "NOT_FOUND",
			"workload:other/new " + shopAccount + "a":  "only workloads of the namespace shop",
			"operator:shop/ann " + shopAccount + "a":   "only workloads of the namespace shop",
		} {
			f.Fails("issuer link shop/k8s "+link, refusal)
		}
		f.Fails("issuer link k8s workload:shop/mighty "+shopAccount+"mighty"+contextOf("ann"), "RIGHTS_NOT_HELD")
		f.Warder("issuer link k8s workload:shop/new " + shopAccount + "new" + contextOf("ann"))
	})
}

func TestIssuerChangesBetweenOneIdentityAndLinksOnlyByRemoval(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newSharedFixture(testnode.NewOperatorFixture(t))
		const onlyWeb = " --identity workload:shop/web --require sub=" + shopAccount + "web"
		f.Fails(f.add+" --replace"+onlyWeb, "remove it")
		f.Warder("status" + contextOf("api"))
		f.Warder("export $DIR/config shop")
		f.Warder("issuer remove shop/k8s --yes")
		f.Warder(f.add + onlyWeb)
		f.Fails(f.add+" --replace", "--identity")
		f.Warder("whoami" + f.pod("web"))
		f.Warder("apply $DIR/config --yes --accept-risks")
		f.Warder("whoami" + f.pod("api"))
	})
}

func TestRestoreListsALinkThatWasRemovedAndAddedAgain(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newSharedFixture(testnode.NewBackupFixture(t))
		before := f.BackUp("", "full")
		f.Warder("issuer unlink k8s workload:shop/web --yes")
		f.Warder("issuer link k8s workload:shop/web " + shopAccount + "web")
		f.BackUp("", "incremental")
		f.LoseDisk()
		f.Warder("recovery run $SHARES --dry-run --socket $SOCKET --from $DIR/backups "+before, "lost the link from .* to workload:shop/web")
	})
}

func TestStatusNamesAnIssuerWithOutdatedKeys(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newSharedFixture(testnode.NewOperatorFixture(t))
		f.stub.RotateKey(jose.ES256)
		f.Fails("whoami"+f.pod("web"), "refused")
		f.Warder("status", "issuer shop/k8s were refused.*--keys-url")
		f.Warder("status"+contextOf("web"), "!shop/k8s were")
		f.WriteFile("keys", []byte(f.stub.JWKS()))
		f.Warder(f.add)
		f.Warder("status", "!shop/k8s")
		f.Warder("whoami" + f.pod("web"))
	})
}

func TestLinksAreLinesOfAWorkloadsFile(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		const apply, file = "apply $DIR/config --yes", "config/shop/workloads/api.yaml"
		f := newSharedFixture(testnode.NewOperatorFixture(t))
		f.PutSecret("shop/db")
		f.Warder("secret allow shop/db workload:shop/api")
		f.Warder("export $DIR/config shop", "!links")
		f.Match(file, f.ReadFile(file), []string{"^links:\n  k8s: " + shopAccount + "api\n$"})
		f.Warder("export $DIR/config", "unchanged +4 files")
		f.Warder("issuer remove shop/k8s --yes")
		f.Warder(apply, "each workload that is ever linked", "done: create link shop/k8s for workload:shop/api")
		f.Check(os.RemoveAll(filepath.Join(f.Dir, "config/shop/issuers")))
		f.Warder(apply+" --prune", "workloads link to it", "no changes")

		for text, refusal := range map[string]string{
			"links: [k8s]": "write links as", "links: {shop/k8s: a}": "write links as", "link: {k8s: a}": "workload links",
			"links: {k9s: a}": "no such issuer", "links: {k8s: api}": "NAMESPACE:NAME",
		} {
			f.WriteFile(file, []byte(text))
			f.Fails(apply+" --prune", refusal)
		}
		f.WriteFile(file, []byte("links: {k8s: {account: "+shopAccount+"renamed, audiences: [vault]}}"))
		f.Warder(apply, "done: replace link")
		f.Warder(apply, "no changes")
		f.Warder("export $DIR/copy shop")
		f.Match(file, f.ReadFile("copy/shop/workloads/api.yaml"), []string{"audiences:\n +- vault\n"})
		f.Warder("whoami"+f.pod("renamed"), "workload:shop/api")
		f.WriteFile(file, []byte("{}"))
		f.Fails(apply, "its workload's file lacks it")
		f.Warder(apply+" --prune", "running programs of .*shop/api", "done: delete link", "!shop/web")
		f.Fails("whoami"+f.pod("renamed"), "refused")
		f.Check(os.Remove(filepath.Join(f.Dir, "config/shop/workloads/web.yaml")))
		f.Warder(apply, "no changes")

		f.Warder("identity create operator:shop/ann --out $DIR/ann")
		f.Pipe(`permit (principal, action in [Action::"identity.read", Action::"policy.read"], resource);`, "policy put shop/read -")
		f.Warder(apply+contextOf("ann"), "no changes") // a folder without links needs no right to issuers
	})
}

func TestRecordsOfAJobNameItsRun(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newWorkloadFixture(t, testnode.Start(t))
		f.serveTokens()
		f.addIssuer("github-actions", "repository_id", "74")
		f.warder(0, revealPassword+" $CA --sign-in trading/github-actions")
		f.warder(0, "audit search $ADMIN", "ExchangeProof.* run=9041", "(?i)reveal.* run=9041")
	})
}

func TestIssuerForPeopleIsShownByItsShortName(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f, _, _ := testnode.NewIssuerCommands(t)
		f.Warder("issuer show sso", "system/sso")
		f.Fails("issuer show sso -n shop", "no such issuer: shop/sso")
		f.Fails("issuer show other", "no such issuer: default/other")
		f.Fails("issuer remove sso --yes", "system/sso")
	})
}

func TestCommandsPrintHowTheyWidenAccess(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newSharedFixture(testnode.NewOperatorFixture(t))
		const namespace, dropped = " --require /kubernetes.io/namespace=shop", `no longer requires sub=system:serviceaccount:shop:web`
		strict := f.add + " --replace --require sub=" + shopAccount + "web" + namespace
		f.WantExit(0, strict, "!no longer requires")
		f.WantExit(0, f.add+" --replace"+namespace, "warder: widens access: "+dropped, "!requires /kubernetes")
		f.Warder(strict)
		f.WantExit(0, f.add+" --replace --require sub="+shopAccount+"w*"+namespace, "warder: widens access: "+dropped)
		f.WantExit(0, f.add+" --replace --format json"+namespace, "!widens")

		f.WantExit(0, "identity create workload:shop/new --out $DIR/new", "!warder:")
		f.WantExit(0, "identity groups workload:shop/new readers", "!warder:")
		f.WantExit(0, "identity groups workload:shop/new writers", "warder: widens access: moves workload:shop/new from the group readers")
		f.WriteFile("policy", []byte(`permit (principal, action == Action::"policy.read", resource);`))
		f.WantExit(0, "policy put system/status $DIR/policy", "warder: widens access: replaces the policy's text")
		f.WantExit(0, "policy delete system/status --yes", "!widens")
		f.WantExit(0, "issuer unlink k8s workload:shop/api --yes", "!widens")
	})
}
