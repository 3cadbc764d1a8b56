package daemon_test

import (
	"cmp"
	"crypto/ecdsa"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"os"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"warder/daemon/signin/factor/factortest"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubissuer"
	"warder/internal/testkit/testnode"
)

const bystanderFile = "testdata/bystanders.txt"

// bystanderSection has the lines of a section in bystanderFile, by their first word.
type bystanderSection map[string][]string

func readBystanderSections(t *testing.T) (sections []bystanderSection) {
	text, err := os.ReadFile(bystanderFile)
	testnode.FailOn(t, err)
	for paragraph := range strings.SplitSeq(strings.ReplaceAll(string(text), "\n\t", " "), "\n\n") {
		section := bystanderSection{}
		for line := range strings.Lines(paragraph) {
			word, rest, _ := strings.Cut(strings.TrimSpace(line), " ")
			if !slices.Contains(strings.Fields("# once each look try item change exempt"), word) {
				t.Fatalf("%s: unknown word in %q", bystanderFile, line)
			}
			section[word] = append(section[word], rest)
		}
		sections = append(sections, section)
	}
	return sections
}

// readsOrAdds matches the RPCs that need no bystander. An RPC with a new verb needs one.
var readsOrAdds = regexp.MustCompile(`^(Get|List|Search|Tail|Read|Check|Test|Inspect|Plan|Count|Verify|Export|Reveal|Review|Replay|` +
	`Wait|Diagnose|Create|Issue|Sign|Federate|Encrypt|Decrypt|Rewrap|Generate|Challenge|Prove|Preview)([A-Z]|$)`)

func TestEveryChangingRPCHasBystanders(t *testing.T) {
	listed := map[string]bool{}
	for _, section := range readBystanderSections(t) {
		for _, line := range section["change"] {
			listed[path.Base(strings.Fields(line)[0])] = true
		}
		for method := range strings.FieldsSeq(strings.Join(section["exempt"], " ")) {
			listed[method] = true
		}
	}
	unknown := maps.Clone(listed)
	for _, procedure := range testnode.Procedures(t, testnode.SampleRequests(t, "default")) {
		method := path.Base(procedure)
		delete(unknown, method)
		if !listed[method] && !readsOrAdds.MatchString(method) {
			t.Errorf("%s may revoke, delete or replace something: add it to daemon/%s", procedure, bystanderFile)
		}
	}
	for method := range unknown {
		t.Errorf("%s names %s, which is no RPC", bystanderFile, method)
	}
}

//suite:slow
func TestChangesSpareBystanders(t *testing.T) {
	testnode.TestFromNow(t, func(t *testing.T) {
		c := startBystanderCluster(t)
		for i, section := range readBystanderSections(t) {
			if len(section["change"]) > 0 {
				c.run(section, fmt.Sprintf("team%d", i))
			}
		}
	})
}

type bystanderCluster struct {
	*testnode.Node
	t          *testing.T
	procedures map[string]string            // by method
	keys       map[string]*ecdsa.PrivateKey // by $CSR
	issuer     *stubissuer.Issuer
	constants  scriptVariables
}

// scriptVariables describe one object.
type scriptVariables map[string]string

func (v scriptVariables) expand(text string) string {
	return os.Expand(text, func(name string) string { return v[name] })
}

const smallProfile = `'title': Shop, 'hosts': [shop.example.com], 'sample_url': 'https://shop.example.com/balance',
 'secret_fields': {'api_key': utf8}, 'clock': {'unit': s, 'window': 30s}, 'refusals': [{'status': 403, 'body': '\"{message}\"'}],
 'schemes': [{'name': key, 'signature_covers': [], 'place': [{'at': 'header:Key', 'value': cred('api_key')}]}],
 'endpoints': [{'methods': [GET], 'paths': [/balance], 'class': read}]`

func startBystanderCluster(t *testing.T) *bystanderCluster {
	exchange, err := stubexchange.New(testnode.RealKey)
	testnode.FailOn(t, err)
	n, loopback := testnode.New(t, "one"), []string{"127.0.0.1/32"}
	n.Config.Databases.PrivateNetworks, n.Config.Notify.PrivateNetworks, n.Config.Issuers.PrivateNetworks = loopback, loopback, loopback
	n.Config.Brokers.Proxy, n.Config.Brokers.CAFile = memnet.NewServer(t, exchange).Listener.Addr().String(), t.TempDir()+"/ca.pem"
	testnode.FailOn(t, os.WriteFile(n.Config.Brokers.CAFile, exchange.CA(), 0o600))
	c := &bystanderCluster{Node: n.StartCluster(t), t: t, issuer: stubissuer.New(t)}
	c.procedures, c.keys = map[string]string{}, map[string]*ecdsa.PrivateKey{}
	for procedure := range testnode.SampleRequests(t, "default") {
		c.procedures[path.Base(procedure)] = "/warder.v1." + procedure
	}
	server := testnode.StartDatabase(t)
	for _, i := range []int{0, 1, 2, 3, 4, 10, 13, 20, 23} {
		server.SQL(t, "postgres", fmt.Sprintf("CREATE ROLE dba%d LOGIN CREATEROLE PASSWORD 'one'; GRANT app TO dba%[1]d WITH ADMIN OPTION", i))
	}
	encode := func(text string) string { return strconv.Quote(base64.StdEncoding.EncodeToString([]byte(text))) }
	c.constants = scriptVariables{
		"APP": encode(testnode.AppSecret), "HOOK": encode("https://127.0.0.1:1/"),
		"KEY": encode(testnode.RealKey.ID), "SECRET": encode(testnode.RealKey.Secret), "USER": encode(testnode.RealKey.Passphrase),
		"ACCOUNT":  encode(stubexchange.AccountID("ig")),
		"PROFILE":  strings.ReplaceAll(smallProfile, "\n", ""),
		"ISSUER":   fmt.Sprintf(`url:%q, keys:%q, audience:"warder"`, c.issuer.URL, c.issuer.JWKS()),
		"PROVIDER": fmt.Sprintf(`url:%q, caCertificatePem:%q`, c.issuer.URL, c.issuer.CA),
		"POSTGRES": fmt.Sprintf(`address:%q, dbname:"postgres", password:%s, tls:"DATABASE_TLS_DISABLE"`, server.Address, encode("one")),
	}
	return c
}

var (
	bareKey     = regexp.MustCompile(`({|, )(\w+):`)
	leaseInKey  = regexp.MustCompile(`WARDERLEASE[A-Z2-7]+`)
	textsInJSON = regexp.MustCompile(`"(\w+)": ?("(?:[^"\\]|\\.)+")`)
)

func (c *bystanderCluster) call(object scriptVariables, line string) testnode.Answer {
	object["CODE"] = factortest.Code([]byte(testnode.AppSecret), time.Now())
	if strings.Contains(line, "$PROOF") {
		object["PROOF"] = c.issuer.Token("warder", stubissuer.Claims{"sub": "job", "jti": object["NS"] + object["NAME"]})
	}
	method, body, _ := strings.Cut(object.expand(line), " ")
	caller := c.Operator
	switch path.Dir(method) {
	case "own":
		caller = c.Caller(c.t, testnode.CertificateOf(c.t, object["chainPem"], c.keys[object["CSR"]]))
	case "root":
		caller = c.Local(c.t)
	case "stranger":
		caller = c.Caller(c.t, nil)
	}
	procedure, body := c.procedures[path.Base(method)], bareKey.ReplaceAllString("{"+body+"}", `$1"$2":`)
	if procedure != testnode.RevealRPC {
		return c.Post(c.t, caller, procedure, body)
	}
	request := c.Request(c.t.Context(), caller, procedure, []byte(body))
	request.Header.Set("Warder-Consumer", "none") // so that a read returns $tag
	return caller.Ask(c.t, request)
}

// perform makes calls that must succeed, and turns the texts in their responses into variables.
func (c *bystanderCluster) perform(object scriptVariables, lines ...string) bool {
	for _, line := range lines {
		answer := c.call(object, line)
		if answer.Reason == "APPROVAL_REQUIRED" {
			object["hash"] = testnode.PendingHash(c.t, string(answer.Body))
		} else if answer.Status != http.StatusOK {
			c.t.Errorf("%s for %s: %.400s", line, object["IT"], answer.Body)
			return false
		}
		for _, match := range textsInJSON.FindAllStringSubmatch(string(answer.Body), -1) {
			object[match[1]], _ = strconv.Unquote(match[2])
			decoded, _ := base64.StdEncoding.DecodeString(object[match[1]])
			object["lease"] = cmp.Or(string(leaseInKey.Find(decoded)), object["lease"])
		}
	}
	return true
}

// describe returns what the section's calls show of an object.
func (c *bystanderCluster) describe(section bystanderSection, object scriptVariables) (description string) {
	for _, line := range section["try"] {
		description += c.call(object, line).Reason + "\n"
	}
	for _, line := range section["look"] {
		answer := c.call(object, line)
		if answer.Reason != "" || section["item"] == nil {
			description += cmp.Or(answer.Reason, string(answer.Body))
			continue
		}
		var response any
		testnode.FailOn(c.t, json.Unmarshal(answer.Body, &response))
		description += itemsWith(response, object["ITEM"])
	}
	return description
}

// itemsWith returns the innermost items of lists whose JSON contains a text.
func itemsWith(value any, text string) (found string) {
	switch value := value.(type) {
	case map[string]any:
		for _, key := range slices.Sorted(maps.Keys(value)) {
			found += itemsWith(value[key], text)
		}
	case []any:
		for _, item := range value {
			if encoded, _ := json.Marshal(item); strings.Contains(string(encoded), text) {
				found += cmp.Or(itemsWith(item, text), string(encoded))
			}
		}
	}
	return found
}

// create returns similar objects, or nil after a failure. The second one's name begins with the first's, and is the start of the third's.
func (c *bystanderCluster) create(section bystanderSection, namespace string) (objects []scriptVariables) {
	for i, name := range []string{"web", "web-1", "web-10", "web-1"} {
		if i == 3 {
			namespace += "-2"
		}
		object := maps.Clone(c.constants)
		object["NS"], object["NAME"], object["I"], object["N"] = namespace, name, strconv.Itoa(i), strconv.Itoa(i%3+1)
		object["IN"], object["IT"] = object.expand(`namespace:"$NS"`), object.expand(`namespace:"$NS", name:"$NAME"`)
		key, csr := testnode.NewCSR(c.t)
		object["CSR"] = strconv.Quote(base64.StdEncoding.EncodeToString(csr))
		c.keys[object["CSR"]] = key
		object["PARENT"] = object.expand(`$IN, name:"parent"`)
		for _, kind := range []string{"WORKLOAD", "OPERATOR", "DEVICE"} {
			object[kind] = object.expand(`{kind:"PRINCIPAL_KIND_` + kind + `", $IT}`)
		}
		if object["N"] == "1" && !c.perform(object, section["once"]...) || !c.perform(object, section["each"]...) {
			return nil
		}
		object["ITEM"] = object.expand(strings.Join(section["item"], ""))
		objects = append(objects, object)
	}
	return objects
}

func (c *bystanderCluster) run(section bystanderSection, namespace string) {
	const target = 1
	objects := c.create(section, namespace)
	var before []string
	for _, object := range objects {
		before = append(before, c.describe(section, object))
	}
	for _, change := range section["change"] {
		if objects == nil || !c.perform(objects[target], change) {
			return
		}
		time.Sleep(200 * time.Millisecond) // for work in the background
		for i, object := range objects {
			after := c.describe(section, object)
			if i == target && after == before[i] {
				c.t.Errorf("the section does not show the effect of %s: %s", change, after)
			} else if i != target && after != before[i] {
				c.t.Errorf("%s has changed the bystander %s\nfrom %s\nto   %s", change, object["IT"], before[i], after)
			}
			before[i] = after
		}
	}
}

//suite:slow
func TestChangesOfAMemberSpareTheOthers(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewClusterFixture(t, 3, func(nodes []*testnode.Node) { nodes[2].Config.Node = "two-2" })
		rootKeys := func() (keys []string) {
			for _, n := range f.Nodes {
				keys = append(keys, n.Status(t).GetHsm().GetRootKeyFingerprint())
			}
			return keys
		}
		before := rootKeys()
		f.Warder("operator rotate root --node two --yes")
		if after := rootKeys(); after[0] != before[0] || after[1] == before[1] || after[2] != before[2] {
			t.Errorf("the root keys have changed from %s to %s", before, after)
		}
		f.Warder("operator remove two --yes")
		time.Sleep(5 * time.Second)
		f.Nodes = slices.Delete(f.Nodes, 1, 2)
		f.AwaitMembers()
	})
}
