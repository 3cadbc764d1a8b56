package protection_test

import (
	"strings"
	"testing"

	"github.com/cedar-policy/cedar-go/types"

	"warder/internal/protection"
)

const older = `@approvals("1") forbid (principal, action, resource) when { context.loosens||context.reveals }`

func TestOnlyTheSameDemandIsRecognised(t *testing.T) {
	apps := []types.EntityUID{types.NewEntityUID("Group", "shop/apps")}
	for text, want := range map[string][2]bool{
		protection.Text(1, nil):                                 {true, false},
		protection.Text(1, apps):                                {true, true},
		"// ours\n" + older + ";":                               {true, false},
		protection.Text(2, nil):                                 {false, false},
		protection.Text(0, nil):                                 {false, false},
		strings.Replace(older, "||", "&&", 1) + ";":             {false, false},
		strings.Replace(older, "when", "unless", 1) + ";":       {false, false},
		older + ";" + older + ";":                               {false, false},
		`@approvals("1") forbid (principal, action, resource);`: {false, false},
	} {
		if isSame, hasMore := protection.Parse(text).Demands(1); [2]bool{isSame, hasMore} != want {
			t.Errorf("%s: got %v and %v, want %v", text, isSame, hasMore, want)
		}
	}
}

func TestExtendKeepsWhatTheOwnerHasWritten(t *testing.T) {
	apps := []types.EntityUID{types.NewEntityUID("Group", "shop/apps")}
	const before = "// für später\npermit (principal,action,resource);\n// ours\n"
	const after = "forbid (principal is Device,action,resource); // no\n"
	text, ok := protection.Parse(before + older + " unless { principal is Workload };\n" + after).Extend(apps)
	const conditions = "when { context.loosens || context.reveals || context.destroys }\nunless { principal is Workload }\n" +
		`unless { context.reveals && !context.loosens && principal is Workload in Group::"shop/apps" };` + "\n"
	if !ok || !strings.HasPrefix(text, before+`@approvals("1")`) || !strings.HasSuffix(text, conditions+after) {
		t.Errorf("got %v:\n%s", ok, text)
	}
	if !protection.Parse(text).CoversDestruction() || protection.Parse("// context.destroys\n"+older+";").CoversDestruction() {
		t.Error("only a condition can cover destruction")
	}
	if text, ok := protection.Parse(protection.Text(0, apps)).Extend(apps); !ok || text != protection.Text(0, apps) {
		t.Errorf("a repetition has changed the text:\n%s", text)
	}
	for _, refused := range []string{older + " // why\n;", older + ";" + older + ";", after} {
		if _, ok := protection.Parse(refused).Extend(nil); ok {
			t.Errorf("extended %s", refused)
		}
	}
}
