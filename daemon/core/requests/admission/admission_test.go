package admission_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/custody/seal"
	"warder/daemon/core/requests/admission"
	"warder/daemon/devices/enrolment"
	"warder/hsm"
	"warder/keystore/keystoretest"
	"warder/keystore/kv"
)

// TestTokensEndWithTheirCreator revokes an operator who has created tokens for a new device and a new node. Nobody can list these tokens,
// so they must not work any more.
func TestTokensEndWithTheirCreator(t *testing.T) {
	meter := identity.Principal{Kind: identity.Device, Namespace: identity.MustName("plant"), Name: identity.MustName("meter")}
	node := identity.Principal{Kind: identity.Node, Namespace: identity.MustName("system"), Name: identity.MustName("n2")}
	for name, test := range map[string]struct {
		change  func(context.Context, *registry.Registry, identity.Principal) error
		refused bool
	}{
		"unchanged": {func(context.Context, *registry.Registry, identity.Principal) error { return nil }, false},
		"revoked": {func(ctx context.Context, operators *registry.Registry, p identity.Principal) error {
			_, err := operators.Revoke(ctx, p)
			return err
		}, true},
		"disabled and enabled": {func(ctx context.Context, operators *registry.Registry, p identity.Principal) error {
			_, disabled := operators.SetState(ctx, p, registry.Disabled)
			_, enabled := operators.SetState(ctx, p, registry.Enabled)
			return errors.Join(disabled, enabled)
		}, true},
	} {
		t.Run(name, func(t *testing.T) {
			db, _ := keystoretest.Open(t)
			operators, keeper := registry.New(db, time.Now, nil), seal.NewKeeper(seal.Config{DB: db})
			tokens := enrolment.NewTokens(db, time.Now)
			alice, err := operators.Create(t.Context(), identity.Principal{Kind: identity.Operator, Namespace: node.Namespace, Name: identity.MustName("alice")}, nil)
			if err != nil {
				t.Fatal(err)
			}
			creator := identity.Creator{Principal: alice.Principal, Epoch: alice.Epoch}
			forDevice, _, err := tokens.Create(t.Context(), creator, enrolment.Token{Device: meter}, time.Hour, func(*kv.Tx, *enrolment.Token) error { return nil })
			if err != nil {
				t.Fatal(err)
			}
			forNode, _, err := keeper.CreateJoinToken(t.Context(), creator, node.Name.String(), hsm.Fingerprint{}, time.Hour, false)
			if err != nil {
				t.Fatal(err)
			}
			if err := test.change(t.Context(), operators, alice.Principal); err != nil {
				t.Fatal(err)
			}
			authenticator := admission.New(tokens.Admits, keeper, db)
			for _, token := range []struct {
				text    string
				admits  identity.Principal
				refusal error
			}{{forDevice, meter, admission.ErrEnrolmentRefused}, {forNode, node, seal.ErrJoinRefused}} {
				caller, err := authenticator.Authenticate(t.Context(), admission.Evidence{Token: token.text, Kind: token.admits.Kind})
				if test.refused && (!errors.Is(err, token.refusal) || caller.Principal != identity.Principal{}) {
					t.Errorf("the token for %s: got %v, %v; want %v", token.admits, caller.Principal, err, token.refusal)
				}
				if !test.refused && (err != nil || caller.Principal != token.admits) {
					t.Errorf("the token for %s: got %v, %v", token.admits, caller.Principal, err)
				}
			}
		})
	}
}
