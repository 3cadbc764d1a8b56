package acme

import (
	"errors"
	"testing"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/devices/ca"
	"warder/internal/testkit/ruletest"
	"warder/keystore/keystoretest"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

func TestWhichCertificatesKeepACAInUse(t *testing.T) {
	db, _ := keystoretest.Open(t)
	now, web := time.Unix(10_000, 0), ruletest.Must(identity.ParsePrincipal("workload:plant/web"))
	old := Order{
		ID: "1", Workload: web, Names: []string{"a"}, Chain: [][]byte{{1}}, Expires: now, Issued: ca.Issued{CA: identity.MustName("old")},
	}
	// The second order is a later one for the same names, from another CA.
	check := func(onlyLatest bool, change func(*Order)) error {
		next := old
		next.Created, next.Issued.CA = now, identity.MustName("new")
		ruletest.Accepted(t, map[string]error{
			"storing": db.Update(t.Context(), func(tx *kv.Tx) error {
				return errors.Join(old.put(tx), kvjson.Put(tx, keyOf(orderPrefix, web, "2"), ruletest.With(next, change)))
			}),
		})
		return db.View(t.Context(), func(tx *kv.Tx) error { return CheckCAUnused(tx, web.Namespace, old.Issued.CA, now, onlyLatest) })
	}
	ruletest.Accepted(t, map[string]error{"the server has a later one": check(true, nil)})
	ruletest.RefusedAs(t, ca.ErrUnexpired, map[string]error{
		"every certificate counts":        check(false, nil),
		"the other is not later":          check(true, func(o *Order) { o.Created = old.Created }),
		"the other has other names":       check(true, func(o *Order) { o.Names = []string{"b"} }),
		"the other is another workload's": check(true, func(o *Order) { o.Workload.Name = identity.MustName("shop") }),
		"the other has expired":           check(true, func(o *Order) { o.Expires = now.Add(-time.Second) }),
	})
}

func TestAnAccountCountsOnlyWhileItIsValid(t *testing.T) {
	db, _ := keystoretest.Open(t)
	signer := Account{
		ID: "1", Workload: ruletest.Must(
			identity.ParsePrincipal("workload:plant/web"),
		), Profile: identity.MustName("servers"), Key: []byte("key"), Status: statusValid,
	}
	after := func(change func(*Account), rule func(*kv.Tx) error) error {
		ruletest.Accepted(t, map[string]error{"storing": db.Update(t.Context(), ruletest.With(signer, change).put)})
		return db.View(t.Context(), rule)
	}
	signs := func(tx *kv.Tx) error { return ruletest.Err(signer.current(tx)) }
	deletesProfile := func(tx *kv.Tx) error { return CheckProfileUnused(tx, signer.Workload.Namespace, signer.Profile) }
	deactivated := func(a *Account) { a.Status = statusDeactivated }
	ruletest.RefusedAs(t, errEnded, map[string]error{
		"it was deactivated meanwhile": after(deactivated, signs),
		"it has a new key":             after(func(a *Account) { a.Key = []byte("new") }, signs),
	})
	ruletest.RefusedAs(t, ca.ErrInUse, map[string]error{"deleting its profile": after(nil, deletesProfile)})
	ruletest.Accepted(t, map[string]error{
		"deleting the profile of a deactivated one": after(deactivated, deletesProfile),
		"deleting another profile":                  after(func(a *Account) { a.Profile = identity.MustName("other") }, deletesProfile),
	})
}
