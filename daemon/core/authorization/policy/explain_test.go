package policy_test

import (
	"errors"
	"reflect"
	"strings"
	"testing"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
)

func TestExplain(t *testing.T) {
	set := compile(t, doc(t, "trading/p", `
@id("bots")
permit (principal in Group::"trading/bots", action == Action::"credential.sign", resource in Namespace::"trading") when { context.class == "trade" };
@id("one")
permit (principal == Workload::"trading/other", action in [Action::"credential.sign", Action::"key.sign"], resource == Credential::"trading/other") unless { context.host == "x" };
@id("reading")
permit (principal, action == Action::"credential.read", resource);
@id("limit")
forbid (principal is Workload, action, resource) when { context has qty && context.qty > 5 };
`))
	bot := []identity.Name{name(t, "bots")}
	near := []policy.Finding{
		{Policy: "trading/p/bots", Parts: []string{`principal in Group::"trading/bots"`}},
		{Policy: "trading/p/one", Parts: []string{`principal == Workload::"trading/other"`, `resource == Credential::"trading/other"`}},
	}
	limit := policy.Finding{Policy: "trading/p/limit", Forbid: true, Applies: true, Parts: []string{"principal is Workload", "when { context has qty && context.qty > 5 }"}}
	for what, c := range map[string]struct {
		groups []identity.Name
		facts  map[string]any
		allow  bool
		want   []policy.Finding
	}{
		"allowed": {bot, nil, true, []policy.Finding{{Policy: "trading/p/bots", Applies: true, Parts: []string{
			`principal in Group::"trading/bots"`, `action == Action::"credential.sign"`, `resource in Namespace::"trading"`, `when { context.class == "trade" }`,
		}}}},
		"nothing permits":              {nil, nil, false, near},
		"a condition fails":            {bot, map[string]any{"class": "read"}, false, []policy.Finding{{Policy: "trading/p/bots", Parts: []string{`when { context.class == "trade" }`}}, near[1]}},
		"forbidden":                    {bot, map[string]any{"qty": int64(6)}, false, []policy.Finding{limit}},
		"forbidden, and not permitted": {nil, map[string]any{"qty": int64(6)}, false, []policy.Finding{limit, near[0], near[1]}},
	} {
		r := sign(t, "trading/bot", "trading/binance", c.facts)
		r.Groups = c.groups
		verdict, got, err := set.Explain(r)
		if err != nil || verdict.Allow != c.allow || !reflect.DeepEqual(got, c.want) {
			t.Errorf("%s: %+v, %v\n got %+v\nwant %+v", what, verdict, err, got, c.want)
		}
	}
	incomplete := sign(t, "trading/bot", "trading/binance", nil)
	delete(incomplete.Context, "host")
	if _, _, err := set.Explain(incomplete); !errors.Is(err, policy.ErrRequest) || !strings.Contains(err.Error(), "host (String)") {
		t.Errorf("a request without its host: got %v; want an error that names the attribute", err)
	}
}
