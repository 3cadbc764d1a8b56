package access

import (
	"strings"
	"testing"
	"time"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
	"warder/internal/testkit/ruletest"
)

type staleCluster struct {
	Cluster
	behind time.Duration
}

func (c staleCluster) Staleness() time.Duration { return c.behind }

func TestWhichOperationsAStaleNodeRefuses(t *testing.T) {
	refuses := func(behind time.Duration, o Operation) bool {
		return (&Pipeline{Cluster: staleCluster{behind: behind}, StalenessBound: time.Second}).beyondStalenessBound(&o)
	}
	ruletest.True(t, map[string]bool{"beyond the bound": refuses(time.Second+1, Operation{})})
	ruletest.False(t, map[string]bool{
		"at the bound":          refuses(time.Second, Operation{}),
		"one for a sealed node": refuses(time.Hour, Operation{WhileSealed: true}),
		"an admission":          refuses(time.Hour, Operation{Callers: Admitted}),
	})
}

func TestWhoSeesANamespace(t *testing.T) {
	shop := identity.MustName("shop")
	sees := func(change func(*Caller)) bool {
		return ruletest.With(Caller{Principal: ruletest.Must(identity.ParsePrincipal("operator:bank/ann"))}, change).Sees(shop)
	}
	ruletest.True(t, map[string]bool{
		"its own caller":     sees(func(c *Caller) { c.Principal.Namespace = shop }),
		"a caller of system": sees(func(c *Caller) { c.Principal.Namespace = policy.SystemNamespace() }),
		"the local socket":   sees(func(c *Caller) { c.kind = Local }),
	})
	ruletest.False(t, map[string]bool{"a caller of another namespace": sees(nil)})
}

func TestWhichTextsTheAuditLogStoresAsTheyAre(t *testing.T) {
	longest := strings.Repeat("~", 128)
	ruletest.True(t, map[string]bool{"128 characters": isRecordable(longest), "a space": isRecordable(" ")})
	ruletest.False(t, map[string]bool{
		"more":                isRecordable(longest + "a"),
		"a control character": isRecordable("\x1f"),
		"DEL":                 isRecordable("\x7f"),
	})
}
