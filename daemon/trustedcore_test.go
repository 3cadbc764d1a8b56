package daemon_test

import (
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"warder/daemon/core"
	"warder/daemon/core/custody/seal"
	"warder/daemon/core/feature"
	"warder/hsm"
	"warder/internal/testkit/testnode"
	"warder/keystore/keyring"
)

// pathsToKeys returns the exported fields and methods that lead from a value of this type to the keyring, the seal, the HSM or node.json.
func pathsToKeys(from reflect.Type, path string, seen map[reflect.Type]bool) (paths []string) {
	if slices.Contains([]reflect.Type{
		reflect.TypeFor[keyring.Holder](), reflect.TypeFor[keyring.Keyring](), reflect.TypeFor[seal.Keeper](),
		reflect.TypeFor[seal.NodeIdentity](), reflect.TypeFor[hsm.Token](),
	}, from) {
		return []string{path}
	}
	if seen[from] {
		return nil
	}
	seen[from] = true
	follow := func(to reflect.Type, step string) { paths = append(paths, pathsToKeys(to, path+step, seen)...) }
	switch from.Kind() {
	case reflect.Pointer, reflect.Slice, reflect.Array, reflect.Map, reflect.Chan:
		follow(from.Elem(), "")
	case reflect.Func:
		for result := range from.Outs() {
			follow(result, "()")
		}
	case reflect.Struct:
		for field := range from.Fields() {
			if field.IsExported() {
				follow(field.Type, "."+field.Name)
			}
		}
	default:
	}
	for method := range from.Methods() {
		follow(method.Type, "."+method.Name)
	}
	return paths
}

func TestLayeringGivesOnlyCoreTheKeyringAndTheSeal(t *testing.T) {
	for _, given := range []reflect.Type{reflect.TypeFor[*feature.Node](), reflect.TypeFor[seal.Custody]()} {
		for _, path := range pathsToKeys(given, given.String(), map[reflect.Type]bool{}) {
			t.Errorf("a product can use %s", path)
		}
	}
	if len(pathsToKeys(reflect.TypeFor[core.Node](), "", map[reflect.Type]bool{})) < 3 {
		t.Error("the test no longer finds what core can use")
	}
}

// trustedCore lists the packages of the daemon whose source uses each kind of key. A new entry needs a review of its security.
var trustedCore = []struct{ keys, use, packages string }{
	{
		"the keyring, the seal, the HSM, or the node's own keys",
		`keyring\.(Holder|Keyring)\b|seal\.(Keeper|NodeIdentity)\b|hsm\.Token\b`,
		`core core/custody/backup core/custody/peerproof core/custody/seal core/lifecycle/diagnose core/requests/admission
		core/services/custody core/services/lifecycle core/services/requests daemon`,
	},
	{
		"stored secrets and keys",
		`\.Reveal\(|keystore\.Material\(|credential\.(ActiveValues|PastValues|ValuesOf)\(`,
		`alerts alerts/notify secrets secrets/credential secrets/encryption secrets/rotation secrets/signingkey trading
		trading/exchangekey trading/sameaccount`,
	},
	{
		"the decoded key of an exchange",
		`secretfield\.(Fields|Value)\b`,
		`exchange/broker exchange/expr exchange/loginspec trading trading/brokerlogin trading/exchangekey trading/gateway
		trading/lease`,
	},
	{
		"keys derived from the keyring",
		`\.Derive\b|keyring\.DeriveFunc`,
		`core/custody/seal core/feature daemon devices devices/delegation secrets secrets/consumer signin signin/factor signin/oauth
		trading trading/lease`,
	},
	{
		"private keys",
		`(ecdsa|ed25519|rsa|ecdh|x509|secp256k1)\.\w*PrivateKey\b|crypto\.Signer\b`,
		`core/audit core/authorization/pki core/authorization/token core/custody/peerproof daemon devices/ca exchange/expr
		exchange/secretfield exchange/wallet secrets/signer secrets/signingkey`,
	},
}

//suite:slow
func TestLayeringNamesThePackagesThatCanTouchKeys(t *testing.T) {
	manual, err := os.ReadFile("../docs/develop/architecture.md")
	testnode.FailOn(t, err)
	sources, isForTests := map[string]string{}, regexp.MustCompile(`_test\.go$|test/|testdata/`)
	testnode.FailOn(t, filepath.WalkDir("../daemon", func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, ".go") || isForTests.MatchString(path) {
			return err
		}
		text, err := os.ReadFile(path)
		sources[strings.TrimPrefix(filepath.Dir(path)[len("../"):], "daemon/")] += string(text)
		return err
	}))
	for _, kind := range trustedCore {
		use, listed := regexp.MustCompile(kind.use), strings.Fields(kind.packages)
		found := slices.DeleteFunc(slices.Sorted(maps.Keys(sources)), func(name string) bool { return !use.MatchString(sources[name]) })
		if !slices.Equal(found, listed) {
			t.Errorf("the packages that use %s are\n%v, but trustedCore lists\n%v", kind.keys, found, listed)
		}
		if row := "| " + kind.keys + " | `" + strings.Join(listed, "`, `") + "` |"; !strings.Contains(string(manual), row) {
			t.Errorf("architecture.md lacks the row\n%s", row)
		}
	}
}
