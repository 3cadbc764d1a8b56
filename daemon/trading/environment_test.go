package trading_test

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"warder/api/client"
	"warder/api/gateway"
	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/testnode"
)

func TestCredentialStaysInItsEnvironment(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n, exchange := testnode.StartTrading(t)
		n.Permit(t, "default", "all", `permit (principal, action, resource is Credential);`)
		b, credentials := n.Bot(t, "bot"), n.Client.Credentials
		exchange.SetEnvironment("binance", "us")
		set := func(environment string) error {
			_, err := credentials.SetCredentialEnvironment(t.Context(), &warderv1.SetCredentialEnvironmentRequest{Namespace: "default", Name: "binance", Environment: environment})
			return err
		}
		orderAt := func(host string) testnode.SentTo {
			request := b.Sign("POST", "/api/v3/order", testnode.LimitOrder)
			request.URL = strings.Replace(request.URL, "api.binance.com", host, 1)
			return b.Send(t, request)
		}
		if err := set("usa"); !errors.Is(err, client.ReasonError(warderv1.Reason_REASON_INVALID_ARGUMENT)) || !strings.Contains(err.Error(), "use one of: production, us, demo") {
			t.Errorf("an unknown environment: got %v, want a list of the known ones", err)
		}
		testnode.FailOn(t, set("us"))
		key := []*warderv1.SecretField{{Name: "api_key", Value: []byte(testnode.RealKey.ID)}, {Name: "secret", Value: []byte(testnode.RealKey.Secret)}}
		rotated, err := credentials.RotateCredential(t.Context(), &warderv1.RotateCredentialRequest{Namespace: "default", Name: "binance", Fields: key})
		if got := rotated.GetCredential().GetEnvironment(); err != nil || got != "us" {
			t.Errorf("after a rotation, the environment is %q (%v), want us", got, err)
		}

		const refusal = "the credential is for the environment us, but the request goes to production (api.binance.com); use api.binance.us"
		if got := orderAt("api.binance.com"); got.Outcome != gateway.Refused || !strings.Contains(got.Body, refusal) {
			t.Errorf("an order in another environment: %+v", got)
		}
		_, err = credentials.SignWithCredential(t.Context(), &warderv1.SignWithCredentialRequest{Namespace: "default", Name: "binance", Request: &warderv1.HttpRequest{
			Method: warderv1.HttpMethod_HTTP_METHOD_GET, Url: "https://api.binance.com/api/v3/account",
		}})
		if err == nil || !strings.Contains(err.Error(), refusal) {
			t.Errorf("a signature for another environment: got %v", err)
		}
		if got := orderAt("api.binance.us"); got.Status != 200 {
			t.Errorf("an order in the credential's environment: %+v", got)
		}
		exchange.AddOpenOrder("binance", "BTCUSDT")
		if got := cancelOpen(t, n.Client, nil); !slices.Equal(got, []string{"binance CANCELED BTCUSDT"}) {
			t.Errorf("cancelling: %q", got)
		}
		testnode.FailOn(t, set(""))
		if got := orderAt("api.binance.com"); got.Outcome != gateway.Answered {
			t.Errorf("without an environment, the exchange must decide: %+v", got)
		}
	})
}

func TestEnvironmentsAreListedAndStored(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n, _ := testnode.StartTrading(t)
		brokers, err := n.Client.Leases.ListBrokers(t.Context(), &warderv1.ListBrokersRequest{})
		testnode.FailOn(t, err)
		alpaca := brokers.GetBrokers()[slices.IndexFunc(brokers.GetBrokers(), func(b *warderv1.Broker) bool { return b.GetName() == "alpaca" })]
		paper := alpaca.GetEnvironments()[1]
		if paper.GetName() != "paper" || !slices.Contains(paper.GetHosts(), "paper-api.alpaca.markets") {
			t.Errorf("Alpaca's second environment is %v", paper)
		}
		_, err = n.Client.Credentials.PutCredential(t.Context(), &warderv1.PutCredentialRequest{
			Namespace: "default", Name: "alpaca", Profile: "alpaca", Environment: "paper",
			Fields: []*warderv1.SecretField{{Name: "api_key", Value: []byte("key")}, {Name: "secret", Value: []byte("secret")}},
		})
		testnode.FailOn(t, err)
		listed, err := n.Client.Credentials.ListCredentials(t.Context(), &warderv1.ListCredentialsRequest{Namespace: "default"})
		if all := listed.GetCredentials(); err != nil || len(all) != 2 || all[0].GetEnvironment() != "paper" || all[1].GetEnvironment() != "" {
			t.Errorf("got %v, %v; want alpaca in paper, and binance without an environment", all, err)
		}
	})
}
