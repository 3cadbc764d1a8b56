package access

import (
	"strings"
	"testing"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
)

// TestPolicyTestExample checks that the example in the help of "warder policy test" gives every fact that the policies need.
func TestPolicyTestExample(t *testing.T) {
	words := strings.Fields(strings.ReplaceAll(newPolicyTestCmd(nil).Example, "\\\n", ""))
	var attributes []string
	for i, word := range words {
		if word == "--attribute" {
			attributes = append(attributes, words[i+1])
		}
	}
	facts, err := parseAttributes(attributes)
	if err != nil {
		t.Fatal(err)
	}
	context := map[string]any{}
	for _, fact := range facts {
		context[fact.GetName()] = map[bool]any{true: fact.GetStringValue(), false: fact.GetIntValue()}[fact.GetStringValue() != ""]
	}
	set := policy.Compile(nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	_, _, err = set.Explain(policy.Request{
		Principal: identity.Principal{Kind: identity.Workload, Namespace: identity.MustName("trading"), Name: identity.MustName("bot")},
		Action:    policy.Action(words[4]), Context: context,
		Resource: policy.Resource{Type: policy.Credential, Namespace: identity.MustName("trading"), Name: identity.MustName("kucoin")},
	})
	if err != nil {
		t.Error(err)
	}
}
