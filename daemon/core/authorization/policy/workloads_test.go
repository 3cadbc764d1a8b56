package policy_test

import (
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"testing/synctest"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
	"warder/keystore/keystoretest"
	"warder/keystore/kv"
)

// readsAndRotates was valid in release 0.3.0, which ignored its second action.
const readsAndRotates = `permit (principal is Workload, action in [Action::"credential.read", Action::"credential.rotate"], resource);`

func rotation(t *testing.T, who, what string, loosens bool) policy.Request {
	return policy.Request{
		Principal: principal(t, identity.Workload, who), Groups: []identity.Name{name(t, "jobs")},
		Action: policy.CredentialRotate, Resource: resource(t, policy.Credential, what), Loosens: &loosens,
	}
}

func TestOnlyAPermitThatNamesWorkloadAndActionLetsItWrite(t *testing.T) {
	const rotate = `, action == Action::"credential.rotate", resource)`
	for text, want := range map[string]bool{
		readsAndRotates: true, `permit (principal == Workload::"shop/job"` + rotate + ";": true,
		`permit (principal is Workload in Group::"shop/jobs"` + rotate + ";":       true,
		`permit (principal, action, resource);`:                                    false,
		`permit (principal == Workload::"shop/job", action, resource);`:            false,
		`permit (principal in Group::"shop/jobs"` + rotate + ";":                   false,
		`permit (principal` + rotate + ` when { principal is Workload };`:          false,
		readsAndRotates + `forbid (principal in Group::"shop/jobs"` + rotate + ";": false,
	} {
		set, r := compile(t, doc(t, "shop/rule", text)), rotation(t, "shop/job", "shop/db", false)
		if got := set.Decide(r); got.Allow != want || got.Denied() == want {
			t.Errorf("%s: got %+v, want allow = %t", text, got, want)
		}
		if could := set.CouldPermit(r); could != want && !strings.Contains(text, "forbid") {
			t.Errorf("%s: CouldPermit returns %t", text, could)
		}
	}
}

func TestWorkloadsWriteOnlyInTheirOwnNamespace(t *testing.T) {
	set := compile(t, doc(t, "system/all", readsAndRotates))
	for _, pair := range [][2]string{{"shop/job", "bank/db"}, {"shop/job", "system/db"}, {"system/job", "system/db"}, {"system/job", "shop/db"}} {
		if got := set.Decide(rotation(t, pair[0], pair[1], false)); !got.Denied() {
			t.Errorf("%s rotates %s: got %+v", pair[0], pair[1], got)
		}
	}
}

func TestWhatAWorkloadLoosensNeedsTheApproversOfItsPermit(t *testing.T) {
	const review = `@approvals("2") forbid (principal, action == Action::"credential.rotate", resource);`
	for want, docs := range map[string][]policy.Document{
		"shop/a":            {doc(t, "shop/a", readsAndRotates)},
		"system/ci":         {doc(t, "shop/a", readsAndRotates), doc(t, "system/ci", `@id("x") `+readsAndRotates), doc(t, "system/z", readsAndRotates)},
		"shop/a system/two": {doc(t, "shop/a", readsAndRotates), doc(t, "system/two", review)},
	} {
		decision := compile(t, docs...).Decide(rotation(t, "shop/job", "shop/db", true))
		var got []string
		for _, demand := range decision.Requirements.Approvals {
			got = append(got, demand.PolicyName())
		}
		if decision.Allow || strings.Join(got, " ") != want {
			t.Errorf("got %+v, want approvals for %s", decision, want)
		}
	}
}

func TestAnUpgradeGivesAStoredPermitNoPower(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db, _ := keystoretest.Open(t)
		store, ctx := policy.New(db, nil), t.Context()
		record, err := json.Marshal(map[string]string{"text": readsAndRotates})
		err = errors.Join(err, db.Update(ctx, func(tx *kv.Tx) error { tx.Put(kv.K("policy", "shop", "old"), record); return nil }), store.Reload(ctx))
		stored, getErr := store.Get(ctx, name(t, "shop"), name(t, "old"))
		if err := errors.Join(err, getErr); err != nil {
			t.Fatal(err)
		}
		if got := store.Decide(rotation(t, "shop/job", "shop/db", false)); !got.Denied() || !stored.HasDormantPermits() {
			t.Errorf("got %+v; want a denial, and a policy that says why", got)
		}
	})
}

func TestAnUpgradeGivesAStoredPolicyNoPowerOverChangesOfSecrets(t *testing.T) {
	const inFolder = `permit (principal, action, resource) when { context has vault_path && context.vault_path like "secret/*" };`
	const deletes = `permit (principal is Workload, action in [Action::"credential.reveal", Action::"credential.delete"], resource);`
	for text, kind := range map[string]identity.Kind{inFolder: identity.Operator, deletes: identity.Workload} {
		for _, isNew := range []bool{false, true} {
			stored := policy.Stored{Document: doc(t, "shop/rule", text), IsForWorkloads: true, HasSecretChanges: isNew}
			set, r := policy.Compile(nil, []policy.Stored{stored}), rotation(t, "shop/job", "shop/db", false)
			r.Principal.Kind, r.Context = kind, map[string]any{policy.VaultPathAttribute: "secret/db"}
			for action, want := range map[policy.Action]bool{policy.CredentialReveal: true, policy.CredentialDelete: isNew} {
				r.Action = action
				if got := set.Decide(r); got.Allow != want || stored.HasDormantPermits() == isNew {
					t.Errorf("%s, stored by 0.9.0: %t: %s gives %+v", text, isNew, action, got)
				}
			}
		}
	}
}

func TestPoliciesAreWrittenTogetherOrNotAtAll(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db, _ := keystoretest.Open(t)
		store, ctx := policy.New(db, nil), t.Context()
		const text = `permit (principal, action, resource);`
		first, second := policy.Write{Document: doc(t, "shop/a", text)}, policy.Write{Document: doc(t, "shop/b", text), Deletes: true}
		err := store.Write(ctx, first, second)
		if failed, _ := errors.AsType[policy.WriteError](err); !errors.Is(err, policy.ErrNotFound) || failed.Index != 1 {
			t.Errorf("got %v, want an error about the second policy", err)
		}
		if stored, err := store.List(ctx, name(t, "shop")); err != nil || len(stored) != 0 {
			t.Errorf("got %v and %v, want no policy", stored, err)
		}

		// Another node may see a later change before it has compiled this one.
		other := policy.New(db, nil)
		if err := errors.Join(other.Reload(ctx), store.Write(ctx, first)); err != nil {
			t.Fatal(err)
		}
		if r := sign(t, "shop/bot", "shop/main", nil); other.Decide(r).Allow || !other.Latest(ctx).Decide(r).Allow {
			t.Error("Latest must include a change that Current still lacks")
		}
	})
}
