package trading_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/client"
	"warder/api/gateway"
	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/testnode"
)

// Limits and halts apply to a name, so a second name for a key avoids them.
func TestSameKeyUnderASecondNameGivesAWarning(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n, _ := testnode.StartTrading(t)
		if got := testnode.PutBinanceKey(t, n.Client, "default", "other", "another-key"); got != "" {
			t.Errorf("another key: %s", got)
		}
		if got := testnode.PutBinanceKey(t, n.Client, "default", "second", testnode.RealKey.ID); !strings.HasPrefix(got, "the credential default/binance has the same API key") {
			t.Errorf("the same key: %q", got)
		}
		rotated, err := n.Client.Credentials.RotateCredential(t.Context(), &warderv1.RotateCredentialRequest{Namespace: "default", Name: "other", Fields: testnode.BinanceFields(testnode.RealKey.ID)})
		if got := rotated.GetWarnings(); err != nil || len(got) != 2 || !strings.Contains(got[1], "default/second has the same") {
			t.Errorf("a rotation to the same key: %q, %v", got, err)
		}
		n.Permit(t, "elsewhere", "all", `permit (principal, action, resource);`)
		stranger := n.CreateOperator(t, n.Admin(), "elsewhere", "stranger").Client
		if got := testnode.PutBinanceKey(t, stranger, "elsewhere", "third", testnode.RealKey.ID); !strings.Contains(got, "that you may not read") || strings.Contains(got, "default/") {
			t.Errorf("in another namespace: %q", got)
		}
	})
}

func TestLeasesAndTokensEndWithTheirCredential(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n, exchange := testnode.StartTrading(t)
		n.Permit(t, "default", "all", `permit (principal, action, resource);
			permit (principal, action == Action::"credential.reveal", resource == Credential::"default/binance");`)
		const grant = `{"ttl":"300s","grants":[{"actions":["credential.reveal"],"resource":{"type":"credential","namespace":"default","name":"binance"}}]}`
		const reveal, name = "/warder.v1.CredentialService/RevealCredential", `{"namespace":"default","name":"binance"}`
		deleteCredential := func(name string) {
			if _, err := n.Client.Credentials.DeleteCredential(t.Context(), &warderv1.DeleteCredentialRequest{Namespace: "default", Name: name}); err != nil {
				t.Fatal(err)
			}
		}
		for round := range 2 { // a lease of the first round has the form of release 0.1.0
			b, reader := n.Bot(t, fmt.Sprint("bot-", round)), n.WithToken(t, n.Workload(t, "default", fmt.Sprint("reader-", round)), grant)
			testnode.PutBinanceKey(t, n.Client, "default", "other", "another-key")
			deleteCredential("other")
			n.MustPost(t, reader, reveal, name)
			if got := b.Send(t, b.Sign("POST", "/api/v3/order", testnode.LimitOrder)); got.Outcome != gateway.Answered {
				t.Errorf("after the deletion of another credential: %+v", got)
			}

			deleteCredential("binance")
			testnode.PutBinanceKey(t, n.Client, "default", "binance", testnode.RealKey.ID)
			sent := len(exchange.Requests())
			if got := b.Send(t, b.Sign("POST", "/api/v3/order", testnode.LimitOrder)); !strings.Contains(got.Body, "its credential was deleted") || len(exchange.Requests()) > sent {
				t.Errorf("the old lease: %+v", got)
			}
			if _, err := b.Leases.RenewLease(t.Context(), &warderv1.RenewLeaseRequest{Lease: b.Text, Ttl: durationpb.New(time.Hour)}); err == nil {
				t.Error("the old lease was renewed")
			}
			n.CheckReason(t, "the old token", reader, reveal, name, "TOKEN_SCOPE")
		}
	})
}

func TestRevocationSaysWhatItCovers(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n, _ := testnode.StartTrading(t)
		for _, namespace := range []string{"default", "elsewhere"} {
			n.Permit(t, namespace, "all", `permit (principal, action, resource);`)
		}
		b, colleague := n.Bot(t, "bot"), n.Bot(t, "colleague")
		stranger, local := n.CreateOperator(t, n.Admin(), "elsewhere", "stranger"), n.CreateOperator(t, n.Admin(), "default", "local")
		issued, err := b.Tokens.IssueToken(t.Context(), &warderv1.IssueTokenRequest{Ttl: durationpb.New(time.Minute), Grants: []*warderv1.Grant{
			{Actions: []string{"credential.read"}, Resource: &warderv1.Resource{Type: "credential", Namespace: "default", Name: "binance"}},
		}})
		if err != nil {
			t.Fatal(err)
		}
		lease, token := &warderv1.RevokeLeaseRequest{Id: b.Id}, &warderv1.RevokeTokenRequest{Id: issued.GetId()}
		for _, by := range []*client.Client{stranger.Client, colleague.Client} {
			_, leaseErr := by.Leases.RevokeLease(t.Context(), lease)
			_, tokenErr := by.Tokens.RevokeToken(t.Context(), token)
			if got := fmt.Sprint(leaseErr, tokenErr); strings.Count(got, "nothing was revoked") != 2 {
				t.Errorf("revocations without the right: %s", got)
			}
		}
		if got := b.Send(t, b.Sign("POST", "/api/v3/order", testnode.LimitOrder)); got.Outcome != gateway.Answered {
			t.Errorf("after revocations without the right: %+v", got)
		}
		if got, err := local.Tokens.RevokeToken(t.Context(), token); got.GetOwner() != "workload:default/bot" {
			t.Errorf("the token: %v, %v", got, err)
		}
		if got, err := local.Leases.RevokeLease(t.Context(), lease); got.GetOwner() != "workload:default/bot" {
			t.Errorf("the lease: %v, %v", got, err)
		}
		if got := b.Send(t, b.Sign("POST", "/api/v3/order", testnode.LimitOrder)); got.Outcome != gateway.Refused {
			t.Errorf("after the revocation: %+v", got)
		}
		got, err := stranger.Leases.RevokeLease(t.Context(), &warderv1.RevokeLeaseRequest{Id: strings.Repeat("ab", 16)})
		if err != nil || got.GetOwner() != "" || got.GetOnlyWithin() != "elsewhere" {
			t.Errorf("an ID without an owner: %v, %v", got, err)
		}
	})
}
