package policy_test

import (
	"errors"
	"fmt"
	"reflect"
	"testing"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
	"warder/internal/testkit/seedtest"
	"warder/keystore/keystoretest"
	"warder/keystore/kv"
)

func TestWritesDecideNothingDifferentlyForThoseTheyDoNotAffect(t *testing.T) {
	random, unaffected := seedtest.Rand(t), 0
	docs := randomDocs(t, random)
	before := compile(t, docs...)
	for _, replacement := range randomDocs(t, random) {
		writes := []policy.Write{{Document: replacement, Deletes: random.IntN(3) == 0}}
		after := before.After(writes...)
		affected := policy.AffectedBy(before, after, writes)
		for range 100 {
			r := randomRequest(t, random)
			if affected.Includes(policy.Subject{Principal: r.Principal, Groups: r.Groups}) {
				continue
			}
			unaffected++
			if was, is := before.Decide(r), after.Decide(r); !reflect.DeepEqual(was, is) {
				t.Fatalf("%+v changes %+v from %+v to %+v", writes, r, was, is)
			}
		}
	}
	if unaffected == 0 {
		t.Error("each write affects everybody")
	}
}

func TestMayPermitInMissesNoCredential(t *testing.T) {
	const read = `, action == Action::"credential.read", `
	set := compile(t,
		doc(t, "a/one", `permit (principal == Operator::"a/one"`+read+`resource == Credential::"a/db");`),
		doc(t, "a/some", `permit (principal == Operator::"a/some"`+read+`resource is Credential) when { resource.name like "d*" };`),
		doc(t, "system/root", `permit (principal == Operator::"system/root"`+read+`resource in Namespace::"a");`),
		doc(t, "system/share", `@share("read") permit (principal == Operator::"b/guest"`+read+`resource == Credential::"a/db");`))
	for who, want := range map[string]string{
		"a/one": "[a/db]", "a/some": "[a/db a/mail]", "a/none": "[]", "system/root": "[a/db a/mail]", "b/guest": "[a/db]",
	} {
		var got []string
		for _, secret := range []string{"a/db", "a/mail", "b/db"} {
			r := policy.Request{Principal: principal(t, identity.Operator, who), Action: policy.CredentialRead}
			r.Resource = resource(t, policy.Credential, secret)
			if set.MayPermitIn(r, policy.CredentialRead, policy.CredentialReveal)(r.Resource.Name) {
				got = append(got, secret)
			} else if set.Decide(r).Allow {
				t.Errorf("%s may read %s", who, secret)
			}
		}
		if fmt.Sprint(got) != want {
			t.Errorf("%s: got %v, want %s", who, got, want)
		}
	}
}

func TestTheCompiledPoliciesAgreeWithTheRecords(t *testing.T) {
	random, ctx, shop := seedtest.Rand(t), t.Context(), identity.MustName("shop")
	keystoretest.CheckIndex(t, random, func(db *kv.DB) keystoretest.Index {
		store := policy.New(db, nil)
		change := func() {
			text := fmt.Sprintf(`@id("s%d") permit (principal, action == Action::"credential.read", resource);`, random.IntN(100))
			write := policy.Write{Document: doc(t, fmt.Sprint("shop/p", random.IntN(5)), text), Deletes: random.IntN(3) == 0}
			store.Write(ctx, write) // the policy of a deletion may be missing
		}
		return keystoretest.Index{Change: change, Check: func() {
			stored, err := store.List(ctx, shop)
			if err := errors.Join(err, store.Reload(ctx)); err != nil {
				t.Fatal(err)
			}
			if got, want := store.Current().PermitsOf(shop), policy.Compile(nil, stored).PermitsOf(shop); !reflect.DeepEqual(got, want) {
				t.Fatalf("got %+v, want %+v", got, want)
			}
		}}
	})
}
