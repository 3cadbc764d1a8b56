package broker_test

import (
	"errors"
	"net/http"
	"strings"
	"testing"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/secretfield"
	"warder/daemon/exchange/wire"
)

// services returns the signing schemes of profiles whose APIs require only a key in a header. Most are not exchanges.
func services() []exchange {
	bearer := func(s receivedRequest, _ privateKeys) bool { return s.get("Authorization") == "Bearer "+testKey }
	messages := func() wire.Request {
		return postRequest("api.anthropic.com/v1/messages", "json", `{"model":"claude-sonnet-4-5","max_tokens":1}`)
	}
	return []exchange{
		// docs.github.com/en/rest/authentication/authenticating-to-the-rest-api
		{profile: "github", scheme: "token", field: "api_key", requests: []wire.Request{getRequest("api.github.com/repos/acme/app"), postRequest("api.github.com/repos/acme/app/issues", "json", `{"title":"a"}`)}, verify: bearer},
		// docs.stripe.com/api/authentication
		{profile: "stripe", scheme: "bearer", field: "api_key", requests: []wire.Request{getRequest("api.stripe.com/v1/balance"), postRequest("api.stripe.com/v1/refunds", "form", "charge=ch_1")}, verify: bearer},
		// schemas/rest-api-openapi.json in github.com/deriv-com/deriv-api-schemas
		{profile: "deriv", scheme: "bearer", field: "api_key", requests: []wire.Request{getRequest("api.derivws.com/trading/v1/options/accounts"), postRequest("api.derivws.com/trading/v1/options/accounts/DOT1/otp", "json", "{}")}, verify: bearer},
		// platform.openai.com/docs/api-reference/authentication
		{profile: "openai", scheme: "bearer", field: "api_key", requests: []wire.Request{getRequest("api.openai.com/v1/models"), postRequest("api.openai.com/v1/responses", "json", `{"model":"gpt-4o","input":"a"}`)}, verify: bearer},
		// platform.claude.com/docs/en/api/overview
		{profile: "anthropic", scheme: "bearer", field: "api_key", requests: []wire.Request{getRequest("api.anthropic.com/v1/models"), messages()}, verify: bearer},
		{profile: "anthropic", scheme: "x-api-key", field: "api_key", requests: []wire.Request{withHeader(messages(), "X-Api-Key", "another")},
			verify: func(s receivedRequest, _ privateKeys) bool { return s.get("X-Api-Key") == testKey }},
	}
}

// A request must not get a harmless class because of a parameter, header or path that the API reads differently from Warder.
func TestClassesOfServices(t *testing.T) {
	for _, c := range []struct {
		name, profile string
		request       wire.Request
		want          broker.Class // "" if the request must be refused
	}{
		{"a payment", "stripe", postRequest("api.stripe.com/v1/payment_intents", "form", "amount=5&currency=usd"), broker.ClassTrade},
		{"a payment in another account", "stripe", withHeader(postRequest("api.stripe.com/v1/payment_intents", "form", "amount=5&currency=usd"), "Stripe-Account", "acct_1"), broker.ClassWithdraw},
		{"a payment in the context of another account", "stripe", withHeader(postRequest("api.stripe.com/v1/payment_intents", "form", "amount=5&currency=usd"), "Stripe-Context", "acct_1"), broker.ClassWithdraw},
		{"a payment with a fee for another account", "stripe", postRequest("api.stripe.com/v1/payment_intents", "form", "amount=5&currency=usd&application_fee_amount=4"), broker.ClassWithdraw},
		{"a subscription whose money goes to another account", "stripe", postRequest("api.stripe.com/v1/checkout/sessions", "form", "mode=subscription&subscription_data[transfer_data][destination]=acct_1"), broker.ClassWithdraw},
		{"two amounts", "stripe", postRequest("api.stripe.com/v1/payment_intents", "form", "amount=5&amount=6&currency=usd"), ""},
		{"a list, as Ruby writes it", "stripe", postRequest("api.stripe.com/v1/refunds", "form", "charge=ch_1&expand[]=charge&expand[]=customer"), broker.ClassWithdraw},
		{"a list instead of an amount", "stripe", postRequest("api.stripe.com/v1/refunds", "form", "charge=ch_1&amount[]=5"), ""},
		{"numbers of cards", "stripe", getRequest("api.stripe.com/v1/issuing/cards/ic_1?expand[]=number"), broker.ClassKeyManagement},
		{"a file with slashes in its name", "github", getRequest("api.github.com/repos/acme/app/contents/a%2Fb%2Fc.txt"), broker.ClassRead},
		{"a path out of the repository", "github", getRequest("api.github.com/repos/acme/app/contents/..%2F..%2F..%2Fother%2Fapp"), ""},
		{"a repository in the name of an owner", "github", getRequest("api.github.com/repos/acme%2Fapp/contents/contents/x"), ""},
		{"secrets that look like a run", "github", getRequest("api.github.com/repos/acme/app/actions%2Fsecrets"), ""},
		{"secrets of an environment with a slash in its name", "github", getRequest("api.github.com/repos/acme/app/environments/eu%2Flive/secrets"), broker.ClassKeyManagement},
		{"GraphQL", "github", postRequest("api.github.com/graphql", "json", `{"query":"{viewer{login}}"}`), ""},
		{"a file instead of JSON", "github", withHeader(postRequest("api.github.com/repos/acme/app/issues", "json", "x"), "Content-Type", "text/plain"), ""},
		{"a model in the query", "openai", postRequest("api.openai.com/v1/responses?model=gpt-4o-mini", "json", `{"model":"gpt-4o"}`), ""},
		{"a model in the query", "anthropic", postRequest("api.anthropic.com/v1/messages?beta=true&model=claude-haiku-4-5", "json", `{"model":"claude-opus-4-5"}`), ""},
		{"a long conversation", "anthropic", postRequest("api.anthropic.com/v1/messages", "json", `{"model":"claude-opus-4-5","messages":[`+strings.Repeat(`{"role":"user","content":"`+strings.Repeat("a", 200)+`"},`, 5000)+`{}]}`), broker.ClassTrade},
		{"two models", "anthropic", postRequest("api.anthropic.com/v1/messages", "json", `{"model":"claude-haiku-4-5","model":"claude-opus-4-5"}`), ""},
	} {
		t.Run(c.profile+"/"+c.name, func(t *testing.T) {
			call, err := profile(t, c.profile).Parse(c.request)
			if c.want == "" {
				if !errors.Is(err, wire.ErrMalformed) && !errors.Is(err, broker.ErrUnclassified) {
					t.Errorf("got %v, want a refusal", err)
				}
				return
			}
			if err != nil {
				t.Fatal(err)
			}
			if call.Class() != c.want {
				t.Errorf("got the class %s, want %s", call.Class(), c.want)
			}
		})
	}
}

// A response can repeat the key without the word before it in the header Authorization.
func TestCleanRemovesBareKeys(t *testing.T) {
	p := profile(t, "anthropic")
	key := func(text string) *secretfield.Fields {
		f, err := p.DecodeFields(map[string][]byte{"api_key": []byte(text)})
		if err != nil {
			t.Fatal(err)
		}
		return f
	}
	call, err := p.Parse(wire.Request{Method: "GET", URL: "https://api.anthropic.com/v1/models", Header: http.Header{"Authorization": {"Bearer sk-ant-lease"}}})
	if err != nil {
		t.Fatal(err)
	}
	leased, err := call.Verify(key("sk-ant-lease"), testTime())
	if err != nil {
		t.Fatal(err)
	}
	signed, err := leased.Resign(key("sk-ant-secret"), testTime())
	if err != nil {
		t.Fatal(err)
	}
	if got := string(signed.RedactSecrets([]byte(`{"message":"invalid key sk-ant-secret"}`))); strings.Contains(got, "sk-ant-secret") || !strings.Contains(got, "invalid key") {
		t.Errorf("Clean returned %s", got)
	}
}
