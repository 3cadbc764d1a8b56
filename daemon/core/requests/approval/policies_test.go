package approval

import (
	"io"
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"

	warderv1 "warder/api/warder/v1"
)

func FuzzPolicyChanges(f *testing.F) {
	for _, text := range []string{"", "permit", "a\n", "\n\n  | \nname: \"x\"\n", "\"\\\"\\\\\"\r\n\tü\\n\\", "a\nsteps[3].delete_policy.namespace: \"x\"\n"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		c := content{digest: io.Discard}
		c.addMessage("", (&warderv1.ApplyPlanRequest{Steps: []*warderv1.PlanStep{
			{Request: &warderv1.PlanStep_PutPolicy{PutPolicy: &warderv1.PutPolicyRequest{Namespace: "shop", Name: "a", Text: text}}},
			{Request: &warderv1.PlanStep_DeleteLimit{DeleteLimit: &warderv1.DeleteLimitRequest{Namespace: "shop", Name: text}}},
			{Request: &warderv1.PlanStep_DeletePolicy{DeletePolicy: &warderv1.DeletePolicyRequest{Namespace: "system", Name: "b"}}},
		}}).ProtoReflect())
		got := PolicyChanges("warder.v1.PlanService/ApplyPlan", c.text.String())
		want := []*warderv1.PolicyChange{{Namespace: "shop", Name: "a", Text: text}, {Namespace: "system", Name: "b"}}
		if !slices.EqualFunc(got, want, func(a, b *warderv1.PolicyChange) bool { return proto.Equal(a, b) }) {
			t.Errorf("got %v; want %v", got, want)
		}
	})
}
