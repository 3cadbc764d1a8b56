package rotator

import (
	"encoding/json"
	"strings"
	"testing"

	warderv1 "warder/api/warder/v1"
)

func FuzzProgramOutput(f *testing.F) {
	for _, seed := range []string{`null`, `{}`, `{"accepted":true} {}`, `{"accepted":"$"}`, `{"$":1}`,
		`{"accepted":true,"value":{"$":""}}`} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, template string) {
		const secret = "hunter two"
		output := strings.ReplaceAll(template, "$", secret)
		err := parseResult("test", []byte(output), &warderv1.ReportRotationStepRequest{})
		var result struct{ Accepted *bool }
		if isClear := json.Unmarshal([]byte(output), &result) == nil && result.Accepted != nil; err == nil && !isClear {
			t.Error("an unclear output counts as a result")
		}
		if err != nil && strings.Contains(err.Error(), secret) {
			t.Errorf("the error quotes the output: %v", err)
		}
		const unknownKey = "wJalrXUtnFEMI/K7MDENG/bPxRfiCY"
		shown := redact(output+" hunter%20two "+unknownKey, []*warderv1.SecretField{{Value: []byte(secret)}})
		if strings.Contains(shown, "hunter") || strings.Contains(shown, unknownKey) {
			t.Errorf("the agent would show %q", shown)
		}
	})
}
