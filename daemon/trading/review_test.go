package trading_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/lifecycle/diagnose"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/access/accesstest"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/core/requests/rpc/rpctest"
	"warder/daemon/exchange"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets"
	"warder/daemon/secrets/credential"
	"warder/daemon/secrets/signingkey"
	"warder/daemon/trading/rules"
	"warder/keystore"
)

// newReviewServer returns a server with a bot in the group trading/bots, and with the credentials trading/binance, trading/htx and other/secret.
func newReviewServer(t *testing.T) (s *testServer, operator access.Evidence) {
	t.Helper()
	s = newServer(t)
	s.PutPolicy(t, "trading", rpctest.PermitAll)
	for _, c := range [][3]string{{"trading", "binance", "binance"}, {"trading", "htx", "htx"}, {"other", "secret", "binance"}} {
		values := credential.Values{"api_key": keystore.NewSecret([]byte("k")), "secret": keystore.NewSecret([]byte("s"))}
		if _, err := s.Credentials.Create(t.Context(), credential.Handle{Namespace: identity.MustName(c[0]), Name: identity.MustName(c[1])}, c[2], values, time.Now()); err != nil {
			t.Fatal(err)
		}
	}
	bot := identity.Principal{Kind: identity.Workload, Namespace: identity.MustName("trading"), Name: identity.MustName("bot")}
	if _, err := s.Registry.Create(t.Context(), bot, []identity.Name{identity.MustName("bots")}); err != nil {
		t.Fatal(err)
	}
	return s, accesstest.CallerNamed(identity.Operator, "trading", "anna")
}

// policyAnswer is the answer to PutPolicy. Message is set if the policy was refused.
type policyAnswer struct {
	Warnings, Coverage []string
	Message            string
}

func (s *testServer) putPolicy(t *testing.T, caller access.Evidence, text string) (answer policyAnswer) {
	t.Helper()
	response := s.Post(caller, "PolicyService/PutPolicy", fmt.Sprintf(`{"namespace":"trading","name":"rule","text":%q}`, text))
	if err := json.Unmarshal(response.Body.Bytes(), &answer); err != nil || (response.Code == http.StatusOK) != (answer.Message == "") {
		t.Fatalf("%s: %v: %s", text, err, response.Body)
	}
	return answer
}

func statementWith(effect, action, condition string) string {
	return fmt.Sprintf(`%s (principal, action == Action::%q, resource) when { %s };`, effect, action, condition)
}

func TestImpossibleValuesAreErrors(t *testing.T) {
	s, operator := newReviewServer(t)
	const use = "credential.use"
	for _, c := range []struct{ action, condition, want string }{
		{use, `context.class == "withdrawal"`, "its values are read, trade, cancel, transfer, withdraw, keymgmt, token"},
		{use, `context has side && "SELL" != context["side"]`, "did you mean sell? its values are buy, sell"},
		{use, `["read", "trades"].contains(context.class)`, `context.class is never "trades"`},
		{use, `[context.method].contains("post")`, "did you mean POST?"},
		{use, `["binanse"].containsAny([context.broker])`, "did you mean binance? its values are "},
		{use, `[context.host].containsAll(["api.binance.org"])`, `context.host is never "api.binance.org"`},
		{use, `context.host like "https://*"`, `context.host is never like "https://*"`},
		{use, `context has effect && !(context.effect == "increase")`, "its values are increases, reduces, setting, stops"},
		{use, `context has market && context.market like "perp*"`, "its values are spot, margin, futures, options"},
		{use, `context.class == (if context.method == "GET" then "read" else "write")`, `never "write"`},
		{use, `context has sybmol && context.sybmol == "BTCUSDT"`, "did you mean symbol?"},
		{use, `principal.sign_in has isuer`, `no request has the attribute isuer`},
		{use, `principal.sign_in.method == "password"`, "its values are certificate, "},
		{use, `resource.name == "trading/binance"`, "a name does not include its namespace"},
		{"identity.create", `context.kind == "Operator"`, "did you mean operator?"},
		{"issuer.add", `context has identity && context.identity == "bot"`, "workload:trading/bot"},
		{"key.sign", `context.custody == "HSM" || context.purpose == "orders" || context.algorithm == "rsa"`, `context.algorithm is never "rsa"`},
	} {
		for _, effect := range []string{"forbid", "permit"} {
			if got := s.putPolicy(t, operator, statementWith(effect, c.action, c.condition)); !strings.Contains(got.Message, c.want) {
				t.Errorf("%s when %s: got %+v, want an error with %q", effect, c.condition, got, c.want)
			}
		}
	}
}

func TestPoliciesCanNameEveryRealValue(t *testing.T) {
	s, operator := newReviewServer(t)
	var terms []string
	add := func(action, attribute string, value any) {
		terms = append(terms, statementWith("forbid", action, fmt.Sprintf(`context has %s && context.%[1]s == "%v"`, attribute, value)))
	}
	for _, class := range exchange.EndpointClasses {
		add("credential.use", "class", class)
	}
	for algorithm := 1; algorithm < len(warderv1.KeyAlgorithm_name); algorithm++ {
		if warderv1.KeyAlgorithm(algorithm) == warderv1.KeyAlgorithm_KEY_ALGORITHM_AES_256_GCM { // its keys have a request of their own
			add("key.rotate", "algorithm", signingkey.EncryptionSpec.Algorithm)
			continue
		}
		custody := 1 + algorithm%(len(warderv1.KeyCustody_name)-1)
		spec, err := secrets.ToKeySpec(&warderv1.CreateKeyRequest{Algorithm: warderv1.KeyAlgorithm(algorithm), Custody: warderv1.KeyCustody(custody)})
		if err != nil {
			t.Fatal(err)
		}
		add("key.sign", "algorithm", spec.Algorithm)
		add("key.sign", "custody", spec.Custody)
	}
	for wire := 1; wire < len(warderv1.KeyPurpose_name); wire++ {
		if warderv1.KeyPurpose(wire) == warderv1.KeyPurpose_KEY_PURPOSE_ENCRYPTION {
			add("key.rotate", "purpose", signingkey.EncryptionSpec.Purpose)
			continue
		}
		purpose, err := secrets.KeyPurposes.Parse(warderv1.KeyPurpose(wire))
		if err != nil {
			t.Fatal(err)
		}
		add("key.sign", "purpose", purpose)
	}
	for _, value := range rpc.PrincipalKinds {
		add("identity.create", "kind", value)
	}
	add("credential.use", "broker", "kraken-futures")
	add("credential.use", "host", "fapi.binance.com")
	for _, effect := range []trade.Effect{trade.Increases, trade.Reduces, trade.Setting, trade.Stops} {
		add("credential.use", "effect", effect)
	}
	for _, kind := range trade.MarketKinds() {
		add("credential.use", "market", kind)
	}
	if got := s.putPolicy(t, operator, strings.Join(terms, "\n")); got.Message != "" || len(got.Warnings) > 0 {
		t.Errorf("got %+v", got)
	}
}

func TestPolicyWarnings(t *testing.T) {
	s, operator := newReviewServer(t)
	at := func(credential, condition string) string {
		return fmt.Sprintf(`forbid (principal, action == Action::"credential.use", resource == Credential::"trading/%s") unless { %s };`, credential, condition)
	}
	symbol := func(credential, name string) string {
		return at(credential, fmt.Sprintf(`context has symbol && context.symbol == %q`, name))
	}
	for text, want := range map[string]string{
		at("binance", `context has notional && context.notional <= 100`):                                                   "100 means 0.000001 (amounts belong in limits",
		at("binance", `context has qty && 5 > context.qty`):                                                                "5 means 0.00000005",
		at("binance", `context has price && context.price >= 50000`):                                                       "50000 means 0.0005",
		at("binance", `context has quote_qty && context.quote_qty < 1000`):                                                 "write 100000000000 for 1000",
		at("binance", `context has notional && context.notional <= 10000000000`):                                           "",
		at("binance", `context has qty && context.qty > 0`):                                                                "",
		at("binance", `["read", "GET"].containsAll([context.class, context.method]) && context.host like "*.binance.com"`): "",

		symbol("binance", "BTC/USDT:USDT"): "write BTCUSDT",
		symbol("binance", "BTC/USDT"):      "write BTCUSDT",
		symbol("binance", "btcusdt"):       "write BTCUSDT",
		symbol("htx", "btcusdt"):           "",
		symbol("binance", "BTCUSDT"):       "",
		symbol("binance", "测试币USDT"):       "",

		at("binanse", "false") + `
		// may be missing: Credential::"trading/binanse"`: `Credential::"trading/binanse" does not exist (did you mean trading/binance?)`,
		`permit (principal in Group::"trading/robots", action, resource);`:             `no identity is in Group::"trading/robots"`,
		`permit (principal == Operator::"trading/bot", action, resource);`:             "does not exist",
		at("binance", `resource == Credential::"other/secre"`):                         "", // a warning would show what another namespace contains
		`permit (principal in Group::"trading/bots", action, resource is Credential);`: "",
	} {
		got := s.putPolicy(t, operator, text)
		if warnings := strings.Join(got.Warnings, "\n"); got.Message != "" || !strings.Contains(warnings, want) || want == "" && warnings != "" {
			t.Errorf("%s: got %+v, want the warning %q", text, got, want)
		}
	}
	misspelt := s.putPolicy(t, operator, at("binance", `principal == Workload::"trading/bto"`))
	if !strings.Contains(misspelt.Message, "did you mean trading/bot?") {
		t.Errorf("a forbid with an unknown workload: got %+v, want a refusal", misspelt)
	}
}

func TestPutPolicySaysWhatItCovers(t *testing.T) {
	s, operator := newReviewServer(t)
	got := s.putPolicy(t, operator, `
		@id("trade") permit (principal in Group::"trading/bots", action == Action::"credential.use", resource) when { context.class == "trade" };
		forbid (principal is Device, action in [Action::"key.sign", Action::"key.read"], resource is Key);
		permit (principal is Workload, action, resource == Credential::"trading/htx");`)
	want := `trading/rule/trade permits credential.use by workload:trading/bot ` +
		`on every credential of the namespace trading, under its conditions
trading/rule#1 forbids key.read, key.sign by nobody yet on every key of the namespace trading
trading/rule#2 permits every action by workload:trading/bot on credential:trading/htx`
	if strings.Join(got.Coverage, "\n") != want {
		t.Errorf("got %+v, want:\n%s", got, want)
	}
}

func TestDiagnosisNamesOnlyRulesThatTheCallerMayRead(t *testing.T) {
	s, _ := newReviewServer(t)
	s.PutPolicy(t, "other", statementWith("forbid", "credential.use", `context.class == "withdrawal"`))
	const finding = `policy other/test, line 1: context.class is never "withdrawal"`
	for policy, want := range map[string]string{
		rpctest.PermitAll: finding,
		`permit (principal, action == Action::"cluster.read", resource);`: "that you may not read: 1",
	} {
		s.PutPolicy(t, "system", policy)
		caller := access.Caller{
			Principal: identity.Principal{Kind: identity.Operator, Namespace: identity.MustName("system"), Name: identity.MustName("anna")}}
		if got := s.diagnoseRules(t, caller); len(got) != 1 || !strings.Contains(got[0].GetMessage(), want) {
			t.Errorf("%s: got %v, want %q", policy, got, want)
		}
	}
}

func TestPoliciesThatAPersonReadsDifferentlyAreRefusedOrNamed(t *testing.T) {
	const permit, forbid = rpctest.PermitAll + " // a comment", `forbid (principal, action == Action::"credential.use", resource)`
	s, operator := newReviewServer(t)
	for text, want := range map[string]string{
		permit + "\r" + forbid + ";":                             "U+000D looks like the end of a line",
		permit + "\r\r" + forbid + ";":                           "U+000D looks like the end of a line",
		permit + "\u2028" + forbid + ";":                         "U+2028 looks like the end of a line",
		permit + "\f" + forbid + ";":                             "U+000C looks like the end of a line",
		permit + "\x1b[2K":                                       "U+001B can hide or reorder",
		permit + "\u202e":                                        "U+202E can hide or reorder",
		forbid + " when { principal.name == \"bo\u200bt\" };":    "invisible character U+200B",
		forbid + " when { principal.name == \"bot\u00a0\" };":    "invisible character U+00A0",
		permit + "\r\n" + forbid + ";\r":                         "",
		permit + " für 币安 \u200c\u00a0\t\n" + forbid + "; // \"": "",
	} {
		quoted, _ := json.Marshal(text)
		response := s.Post(operator, "PolicyService/PutPolicy", `{"namespace":"trading","name":"rule","text":`+string(quoted)+`}`)
		if (response.Code == http.StatusOK) != (want == "") || !strings.Contains(response.Body.String(), want) {
			t.Errorf("%q: got %s, want %q", text, response.Body, want)
		}
		s.PutPolicy(t, "trading", rpctest.PermitAll+"\n"+text) // as an earlier release has stored it
		got := s.diagnoseRules(t, operator.(*accesstest.FakeEvidence).Caller)
		if found := fmt.Sprint(got); want != "" && (!strings.Contains(found, "policy trading/test, line 2") || !strings.Contains(found, want)) {
			t.Errorf("%q: the diagnosis is %s", text, found)
		}
	}
	if answer := s.putPolicy(t, operator, forbid+" when { context has symbol && context.symbol == \"\u0412TCUSDT\" };"); !strings.Contains(fmt.Sprint(answer.Warnings), "mixes Latin letters") {
		t.Errorf("a Cyrillic letter in a symbol: %+v", answer)
	}
}

func (s *testServer) diagnoseRules(t *testing.T, caller access.Caller) diagnose.Findings {
	return rules.Diagnose(t.Context(), s.Pipeline.Pipeline, caller, s.Credentials, s.Profiles, s.Risk, nil, nil, nil) // no halts or limits
}
