package trading

import (
	"errors"
	"net/http"
	"testing"

	"google.golang.org/protobuf/encoding/protojson"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/access"
	"warder/daemon/core/access/accesstest"
	"warder/daemon/core/identity"
	"warder/daemon/core/policy"
	"warder/daemon/core/rpc/rpctest"
	"warder/daemon/exchange/wire"
)

// TestATokenToSignShowsNoSecret checks that a token limited to signing cannot sign a request for the broker Alpaca. The signed request
// would contain the secret itself, so the token must also permit revealing it.
func TestATokenToSignShowsNoSecret(t *testing.T) {
	s := newServer(t)
	s.PutPolicy(t, "default", rpctest.PermitAll)
	alpaca, err := s.Profiles.Get("alpaca")
	if err != nil {
		t.Fatal(err)
	}
	signed, err := alpaca.Parse(wire.Request{Method: "GET", URL: "https://api.alpaca.markets/v2/account"})
	if err != nil {
		t.Fatal(err)
	}
	bot := accesstest.CallerNamed(identity.Workload, "default", "bot").Caller
	on := access.Target{
		Resource: policy.Resource{Type: policy.Credential, Namespace: bot.Principal.Namespace, Name: identity.MustName("one")}, Context: signed.PolicyContext(),
	}
	for action, want := range map[policy.Action]error{policy.CredentialSign: errTooBroad, policy.CredentialReveal: nil} {
		bot.Scope = accesstest.Scope(action)
		if err := (Exchanges{Policies: s.Policies}).checkSignatureReuse(bot, on, signed); !errors.Is(err, want) || want == nil && err != nil {
			t.Errorf("with a token for %s: %v; want %v", action, err, want)
		}
	}
}

// TestAGracePeriodOfZeroIsNotTheDefault rotates a credential without a grace period and with one of 0s. Without one, the default of an
// hour applies and the old version is kept.
func TestAGracePeriodOfZeroIsNotTheDefault(t *testing.T) {
	s := newServer(t)
	s.PutPolicy(t, "default", rpctest.PermitAll)
	operator := accesstest.CallerNamed(identity.Operator, "default", "op")
	const object = `"namespace":"default","name":"one","fields":[{"name":"password","value":"eA=="}]`
	if response := s.Post(operator, "CredentialService/PutCredential", `{"profile":"static",`+object+`}`); response.Code != http.StatusOK {
		t.Fatalf("%d %s", response.Code, response.Body)
	}
	for i, test := range []struct {
		grace string
		want  warderv1.VersionState
	}{{"", warderv1.VersionState_VERSION_STATE_RETIRED}, {`"grace":"0s",`, warderv1.VersionState_VERSION_STATE_DESTROYED}} {
		response := s.Post(operator, "CredentialService/RotateCredential", `{`+test.grace+object+`}`)
		var rotated warderv1.RotateCredentialResponse
		if err := protojson.Unmarshal(response.Body.Bytes(), &rotated); err != nil || rotated.GetCredential().GetVersions()[i].GetState() != test.want {
			t.Errorf("rotated with %q: %s, %v", test.grace, response.Body, err)
		}
	}
}
