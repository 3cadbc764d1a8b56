package rotator

import (
	"encoding/json"
	"testing"

	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/ruletest"
)

func TestWhatARotationProgramMayAnswer(t *testing.T) {
	isAccepted := func(output string) bool {
		var report warderv1.ReportRotationStepRequest
		ruletest.Accepted(t, map[string]error{output: parseResult("test", []byte(output), &report)})
		return report.GetAccepted()
	}
	ruletest.Equal(t, "accepted", isAccepted(`{"accepted": true}`), true)
	ruletest.Equal(t, "refused", isAccepted(`{"accepted": false}`), false)
	create := func(names string) error {
		value := map[string]string{}
		for _, name := range names {
			value[string(name)] = "text"
		}
		return parseResult("create", ruletest.Must(json.Marshal(map[string]any{"value": value})), &warderv1.ReportRotationStepRequest{})
	}
	ruletest.Accepted(t, map[string]error{"eight fields": create("abcdefgh")})
	ruletest.Refused(t, map[string]error{"nine": create("abcdefghi")})
}
