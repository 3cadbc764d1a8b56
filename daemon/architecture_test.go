package daemon_test

import (
	"encoding/json"
	"errors"
	"go/ast"
	"go/parser"
	"go/token"
	"io"
	"maps"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const module = "warder"

// The patterns match the paths of packages within the module.
const (
	testPackages    = `.*test|internal/(e2e|testkit)(/.*)?|hsm/wycheproof`
	programPackages = `cli/(warder|manpages)(/.*)?`           // they put the parts together
	servicePackages = `daemon/[a-z]+|daemon/core/services/.*` // they have the constructors and the services
	frontEnds       = `daemon/(core/(requests/rpc|feature)|signin/oauth|trading/gateway/(rest|websocket|fix))`
	// agentPackages are the agents and all that they may use of cli. The session and the commands are not among them.
	agentPackages = `cli/(agent/.*|devicekey|internal/(certfile|failure|input|nodejs|output|pages|settings))`
	flagPackages  = `github\.com/spf13/(cobra|pflag)`
)

// products are the folders of daemon. Each imports only those before it.
const products = "core|signin|exchange|secrets|trading|devices|alerts"

// coreLayers are the folders of daemon/core, from the bottom up. No package imports one of a higher layer.
const coreLayers = "base storage audit custody authorization requests lifecycle feature services"

// layerOf returns the place of a package in coreLayers, or -1.
func layerOf(name string) int {
	isIn := func(layer string) bool { return strings.HasPrefix(name+"/", "daemon/core/"+layer+"/") }
	return slices.IndexFunc(strings.Fields(coreLayers), isIn)
}

// exchangeOrder lists the packages below daemon/exchange. Each imports only those before it.
const exchangeOrder = "money symbol syntax wire allowlist fixmsg framing wallet secretfield trade expr loginspec accountspec broker wsstream fixsession profiles catalog profile"

// within returns the pattern for all packages in some of the products.
func within(products string) string { return `daemon/(` + products + `)(/.*)?` }

// layeringRules restrict the imports of production code. An import breaks a rule if the importer matches from but not exceptFrom, and the
// imported package matches to but not exceptTo.
var layeringRules = []struct{ rule, from, exceptFrom, to, exceptTo string }{
	{rule: "hsm imports no other part", from: `hsm(/.*)?`, to: `.*`, exceptTo: `(hsm|internal)(/.*)?`},
	{rule: "keystore imports no other part", from: `keystore(/.*)?`, to: `.*`, exceptTo: `(keystore|internal)(/.*)?`},
	{rule: "cluster imports no other part", from: `cluster(/.*)?`, to: `.*`, exceptTo: `(cluster|internal)(/.*)?`},
	{rule: "api imports no other part", from: `api(/.*)?`, to: `.*`, exceptTo: `(api|internal)(/.*)?`},
	{rule: "internal imports no part", from: `internal/.*`, exceptFrom: `internal/(e2e|testkit)(/.*)?`, to: `.*`, exceptTo: `internal/.*`},
	{
		rule: "commands reach the daemon only through api", from: `cli(/.*)?`, exceptFrom: programPackages,
		to: `.*`, exceptTo: `(cli|api|internal|docs)(/.*)?|` + flagPackages,
	},
	{rule: "agents know neither cobra nor the session", from: agentPackages, to: `cli(/.*)?|` + flagPackages, exceptTo: agentPackages},
	{rule: "the daemon knows nothing of commands", from: `daemon(/.*)?`, to: `cli(/.*)?`},
	{rule: "no package below daemon imports the node", from: `daemon/.*`, exceptFrom: testPackages, to: `daemon`},
	{rule: "core imports no other product", from: within("core"), to: `daemon/.*`, exceptTo: within("core")},
	{rule: "signin imports only core", from: within("signin"), to: `daemon/.*`, exceptTo: within("core|signin")},
	{rule: "exchange imports only core and signin", from: within("exchange"), to: `daemon/.*`, exceptTo: within("core|signin|exchange")},
	{rule: "secrets imports only core and signin", from: within("secrets"), to: `daemon/.*`, exceptTo: within("core|signin|secrets")},
	{rule: "trading imports neither devices nor alerts", from: within("trading"), to: within("devices|alerts")},
	{rule: "devices imports neither exchange, trading nor alerts", from: within("devices"), to: within("exchange|trading|alerts")},
	{rule: "the logic of a product knows no services", from: `daemon/[a-z]+/.*`, exceptFrom: servicePackages, to: servicePackages},
	{
		rule: "the logic of a product imports no front end",
		from: `daemon/[a-z]+/.*`, exceptFrom: servicePackages + `|daemon/core/(feature|requests/rpc/rpctest)`, to: frontEnds,
	},
	{rule: "no layer of core imports core's constructor", from: `daemon/core/.*`, to: `daemon/core`},
	{rule: "the services of requests use no others", from: `daemon/core/services/requests`, to: servicePackages},
	{
		rule: "the services of authorization and custody use only those of requests",
		from: `daemon/core/services/(authorization|custody)`, to: servicePackages, exceptTo: `daemon/core/services/requests`,
	},
	{rule: "only core uses the seal", from: within(products), exceptFrom: within("core"), to: `daemon/core/custody/seal`},
	{rule: "rpc is a framework, and has no service", from: `daemon/core/requests/rpc`, to: `api/warder/v1/warderv1connect`},
	{rule: "nothing imports the tools", from: `.*`, exceptFrom: `internal/tools/.*`, to: `internal/tools/.*`},
	{rule: "production code imports no test package", from: `.*`, exceptFrom: testPackages, to: testPackages},
}

var compiledRules = map[string]*regexp.Regexp{}

// brokenRules returns the layering rules that an import breaks.
func brokenRules(importer, imported string) (broken []string) {
	matches := func(pattern, name string) bool {
		if compiledRules[pattern] == nil {
			compiledRules[pattern] = regexp.MustCompile("^(" + pattern + ")$")
		}
		return compiledRules[pattern].MatchString(name)
	}
	for _, r := range layeringRules {
		if matches(r.from, importer) && !matches(r.exceptFrom, importer) && matches(r.to, imported) && !matches(r.exceptTo, imported) {
			broken = append(broken, r.rule)
		}
	}
	if layerOf(importer) >= 0 && layerOf(imported) > layerOf(importer) {
		broken = append(broken, "a layer of core imports only those before it in: "+coreLayers)
	}
	place := func(name string) int {
		return slices.IndexFunc(strings.Fields(exchangeOrder), func(short string) bool { return name == "daemon/exchange/"+short })
	}
	if strings.HasPrefix(importer, "daemon/exchange/") && strings.HasPrefix(imported, "daemon/exchange/") && place(imported) >= place(importer) {
		broken = append(broken, "a package of exchange imports only those before it in: "+exchangeOrder)
	}
	return broken
}

func TestLayering(t *testing.T) {
	all := packages(t, moduleRoot(t))
	if !slices.Contains(all["daemon"], "cluster") {
		t.Fatalf("the test no longer finds the imports of daemon: %v", all["daemon"])
	}
	if !slices.Contains(all["cli/internal/agent"], "github.com/spf13/cobra") {
		t.Fatalf("the test no longer finds the imports of cobra: %v", all["cli/internal/agent"])
	}
	for importer, imports := range all {
		if strings.HasPrefix(importer, "daemon/") && !regexp.MustCompile("^"+within(products)+"$").MatchString(importer) {
			t.Errorf("%s belongs to none of the products %s", importer, products)
		}
		if short, isInExchange := strings.CutPrefix(importer, "daemon/exchange/"); isInExchange && !slices.Contains(strings.Fields(exchangeOrder), short) {
			t.Errorf("%s has no place in exchangeOrder", importer)
		}
		if strings.HasPrefix(importer, "daemon/core/") && layerOf(importer) < 0 {
			t.Errorf("%s belongs to none of the layers %s", importer, coreLayers)
		}
		for _, imported := range imports {
			for _, rule := range brokenRules(importer, imported) {
				t.Errorf("%s imports %s, but the rule is: %s", importer, imported, rule)
			}
		}
	}
}

func TestLayeringRulesRefuseWrongImports(t *testing.T) {
	for _, wrong := range [][2]string{
		{"hsm/pkcs11", "keystore"}, {"keystore/kv", "cluster"}, {"cluster", "api/reason"}, {"api/client", "hsm"},
		{"internal/durable", "keystore/kv"}, {"cli/agent", "daemon/exchange/broker"}, {"cli", "keystore"}, {"daemon", "cli"},
		{"daemon/trading/risk", "daemon"}, {"daemon/trading/risk", "daemon/core/requests/rpc"}, {"daemon/core/requests/rpc", "daemon/core"},
		{"daemon/signin/oauth", "daemon/trading/gateway/rest"},
		{"daemon/trading/risk", "daemon/secrets"}, {"daemon/core/requests/rpc", "api/warder/v1/warderv1connect"},
		{"daemon/devices/ca", "daemon/trading/risk"},
		{"daemon/exchange/expr", "daemon/exchange/broker"}, {"daemon/exchange/wire", "daemon/exchange/expr"}, {"daemon/exchange/broker", "daemon/exchange/catalog"},
		{"cli", "internal/tools/stall"}, {"daemon/secrets", "daemon/core/custody/seal"}, {"daemon/secrets/credential", "daemon/exchange/broker"},
		{"daemon/core/authorization/policy", "daemon/core/services/authorization"}, {"daemon/trading/risk", "daemon/core/services/custody"},
		{"daemon/core/services/requests", "daemon/core/services/authorization"},
		{"daemon/core/services/authorization", "daemon/core/services/lifecycle"},
		{"daemon/core/services/lifecycle", "daemon/core"}, {"daemon/core/storage/kvread", "daemon/core/audit"},
		{"daemon/core/custody/seal", "daemon/core/authorization/token"}, {"daemon/core/custody/backup", "daemon/core/requests/access"},
		{"daemon/core/base/problem", "daemon/core/storage/kvread"}, {"daemon/core/audit", "daemon/core/custody/seal"},
		{"daemon/core/authorization/policy", "daemon/core/requests/access"},
		{"daemon/core/requests/access", "daemon/core/lifecycle/upgrade"},
		{"cli/agent/vault", "github.com/spf13/cobra"}, {"cli/agent/files", "cli/internal/session"},
		{"cli/internal/input", "cli/internal/command"},
		{"daemon", "hsm/hsmtest"}, // its RSA keys are public
		{"cli/warder", "internal/testkit/stubexchange"}, {"daemon/core/authorization/token", "internal/testkit/virtualtime"},
	} {
		if len(brokenRules(wrong[0], wrong[1])) == 0 {
			t.Errorf("no rule forbids that %s imports %s", wrong[0], wrong[1])
		}
	}
}

// TestApplyIsDeterministic checks that the state machine uses no clock, randomness, HSM, keyring or domain package. Its files must not
// import one, and must compile without the other files of package kv, which may. Those are listed here; every other file belongs to
// the state machine.
func TestApplyIsDeterministic(t *testing.T) {
	dir := filepath.Join(moduleRoot(t), "keystore", "kv")
	others := []string{
		"check.go", "compare.go", "counter.go", "db.go", "deleteif.go", "encrypt.go", "follow.go", "propose.go",
		"reseal.go", "run.go", "scan.go", "tx.go", "watch.go", "watchgroup.go", "watermark.go",
	}
	files, err := filepath.Glob(filepath.Join(dir, "*.go"))
	if err != nil {
		t.Fatal(err)
	}
	files = slices.DeleteFunc(files, func(file string) bool {
		return strings.HasSuffix(file, "_test.go") || slices.Contains(others, filepath.Base(file))
	})
	for _, needed := range []string{"apply", "batch", "change", "decode", "generation", "result", "row", "state", "target"} {
		if !slices.Contains(files, filepath.Join(dir, needed+".go")) {
			t.Errorf("%s.go is missing: the test no longer finds the state machine", needed)
		}
	}
	forbidden := regexp.MustCompile(`^(time|math/rand.*|crypto/rand|warder/.*)$`)
	for _, imported := range fileImports(t, dir, files...) {
		if imported != "warder/internal/durable" && imported != "warder/internal/format" && forbidden.MatchString(imported) {
			t.Errorf("the state machine imports %s: Apply must be a pure function of the log and the state", imported)
		}
	}
	build := exec.CommandContext(t.Context(), "go", append([]string{"build"}, files...)...)
	build.Dir = dir
	if out, err := build.CombinedOutput(); err != nil {
		t.Errorf("the state machine does not compile without the other files of the package: %v: %s", err, out)
	}
}

func moduleRoot(t *testing.T) string {
	t.Helper()
	root, err := filepath.Abs("..")
	if err != nil {
		t.Fatal(err)
	}
	return root
}

// packages returns each package's imports of this project's packages and of cobra's, without those of test files.
func packages(t *testing.T, root string) map[string][]string {
	t.Helper()
	list := exec.CommandContext(t.Context(), "go", "list", "-json=ImportPath,Imports", "./...")
	list.Dir = root
	out, err := list.Output()
	if err != nil {
		t.Fatalf("go list: %v", err)
	}
	found := map[string][]string{}
	decoder := json.NewDecoder(strings.NewReader(string(out)))
	for {
		var entry struct {
			ImportPath string
			Imports    []string
		}
		if err := decoder.Decode(&entry); errors.Is(err, io.EOF) {
			return found
		} else if err != nil {
			t.Fatal(err)
		}
		own := map[string]bool{}
		for _, imported := range entry.Imports {
			if short, ok := strings.CutPrefix(imported, module+"/"); ok || strings.HasPrefix(imported, "github.com/spf13/") {
				own[short] = true
			}
		}
		found[strings.TrimPrefix(entry.ImportPath, module+"/")] = slices.Sorted(maps.Keys(own))
	}
}

// fileImports returns what the files import together.
func fileImports(t *testing.T, dir string, files ...string) []string {
	t.Helper()
	list := exec.CommandContext(t.Context(), "go", append([]string{"list", "-f", `{{join .Imports "\n"}}`}, files...)...)
	list.Dir = dir
	out, err := list.Output()
	if err != nil {
		t.Fatalf("go list in %s: %v", dir, err)
	}
	return strings.Fields(string(out))
}

func TestLayeringRulesStateTheOrderOfProducts(t *testing.T) {
	order := strings.Split(products, "|")
	for i, earlier := range order {
		for _, later := range order[i+1:] {
			if len(brokenRules("daemon/"+earlier, "daemon/"+later+"/any")) == 0 {
				t.Errorf("no rule forbids that %s imports %s", earlier, later)
			}
		}
	}
}

// TestAccessNamesNoProduct looks for the words of products in the types of package access, and in their fields and methods.
func TestAccessNamesNoProduct(t *testing.T) {
	files, err := filepath.Glob(filepath.Join(moduleRoot(t), "daemon/core/requests/access/*.go"))
	if err != nil || len(files) == 0 {
		t.Fatalf("the test no longer finds package access: %v", err)
	}
	ofProduct := regexp.MustCompile(`(?i)broker|exchange|trad(e|ing)|order|exit|bot($|[^h])|vault|device|firmware|alert|database`)
	for _, file := range slices.DeleteFunc(files, func(file string) bool { return strings.HasSuffix(file, "_test.go") }) {
		parsed, err := parser.ParseFile(token.NewFileSet(), file, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for node := range ast.Preorder(parsed) {
			var names []*ast.Ident
			switch node := node.(type) {
			case *ast.TypeSpec:
				names = []*ast.Ident{node.Name}
			case *ast.FuncDecl:
				names = []*ast.Ident{node.Name}
			case *ast.Field:
				names = node.Names
			}
			for _, name := range names {
				if ofProduct.MatchString(name.Name) {
					t.Errorf("%s declares %s; a product supplies its facts through Operation.Resolve", filepath.Base(file), name)
				}
			}
		}
	}
}
