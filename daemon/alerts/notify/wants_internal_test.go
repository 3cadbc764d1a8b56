package notify

import (
	"testing"
	"time"

	"warder/daemon/core/base/identity"
	"warder/internal/testkit/ruletest"
)

func TestWhichEventsAReceiverGets(t *testing.T) {
	since, shop, bank := time.Unix(10_000, 0), identity.MustName("shop"), identity.MustName("bank")
	gets := func(namespace identity.Name, change func(*Event)) bool {
		r := Receiver{Namespace: namespace, Since: since, Events: []string{Alert}}
		return r.wants(ruletest.With(Event{Event: Alert, Time: since, Namespaces: []identity.Name{shop}}, change))
	}
	ruletest.True(t, map[string]bool{
		"of its namespace":          gets(shop, nil),
		"of any, in system":         gets(identity.MustName("system"), nil),
		"of the whole cluster":      gets(bank, func(e *Event) { e.Namespaces = nil }),
		"an earlier one that lasts": gets(shop, func(e *Event) { e.Time, e.isLasting = since.Add(-1), true }),
	})
	ruletest.False(t, map[string]bool{
		"of another namespace":      gets(bank, nil),
		"from before it was added":  gets(shop, func(e *Event) { e.Time = since.Add(-1) }),
		"its namespace is excepted": gets(shop, func(e *Event) { e.Except = e.Namespaces }),
		"of another kind":           gets(shop, func(e *Event) { e.Event = "other" }),
	})
}
