package verify

import (
	"strings"
	"testing"
	"time"

	"warder/internal/testkit/ruletest"
)

func TestACheckpointHasOneSpelling(t *testing.T) {
	c := Checkpoint{Origin: Origin{Node: "a"}, Size: 5, Time: time.Unix(10_000, 0).UTC()}
	parse := func(text string, needsTime bool) error { return ruletest.Err(parseCheckpoint(text, needsTime)) }
	ruletest.Accepted(t, map[string]error{
		"with its time":          parse(c.signedText(), true),
		"without, for a witness": parse(c.treeText(), false),
	})
	ruletest.Refused(t, map[string]error{
		"without a needed time": parse(c.treeText(), true),
		"two lines":             parse(c.Origin.String()+"\n5\n", false),
		"a leading zero":        parse(strings.Replace(c.signedText(), "\n5\n", "\n05\n", 1), true),
		"a short root":          parse(c.Origin.String()+"\n5\nAAAA\n", false),
	})
}
