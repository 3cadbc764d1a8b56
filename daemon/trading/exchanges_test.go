package trading_test

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/protojson"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access/accesstest"
	"warder/daemon/core/requests/rpc/rpctest"
	"warder/daemon/secrets/credential"
	"warder/keystore"
)

// TestATokenToSignShowsNoSecret checks that a token limited to signing cannot sign a request for the broker Alpaca. The signed request
// would contain the secret itself, so the token must also permit revealing it.
func TestATokenToSignShowsNoSecret(t *testing.T) {
	s := newServer(t)
	s.PutPolicy(t, "default", rpctest.PermitAll)
	key := credential.Handle{Namespace: identity.MustName("default"), Name: identity.MustName("one")}
	values := credential.Values{"api_key": keystore.NewSecret([]byte("key")), "secret": keystore.NewSecret([]byte("canary"))}
	if _, err := s.Credentials.Create(t.Context(), key, "alpaca", values, time.Now()); err != nil {
		t.Fatal(err)
	}
	bot := accesstest.CallerNamed(identity.Workload, "default", "bot")
	for action, want := range map[policy.Action]string{policy.CredentialSign: "SIGNATURE_TOO_BROAD", policy.CredentialReveal: "canary"} {
		bot.Caller.Scope = signingScope{accesstest.Scope(action)}
		response := s.Post(bot, "CredentialService/SignWithCredential",
			`{"namespace":"default","name":"one","request":{"method":"HTTP_METHOD_GET","url":"https://api.alpaca.markets/v2/account"}}`)
		if !strings.Contains(response.Body.String(), want) {
			t.Errorf("with a token also for %s: %s; want %s", action, response.Body, want)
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

// signingScope covers signing, and one more action.
type signingScope struct{ accesstest.Scope }

func (s signingScope) Covers(action policy.Action, on policy.Resource) bool {
	return action == policy.CredentialSign || s.Scope.Covers(action, on)
}
