package simulation_test

import (
	"fmt"
	"strings"
	"testing"
)

// The price falls between two readings, and then a bot sells coins that the book does not have for it. The true loss is 63.
func TestAFallBeforeASaleOfOtherCoinsCountsOnce(t *testing.T) {
	for _, step := range []string{"deposit size=900", "wait for=1ms"} {
		for _, seconds := range []int{3, 15, 28} {
			text := fmt.Sprintf(`setup account=dedicated loss=100
buy bot=1 size=900
wait for=%ds
price size=0.93
%s
sell size=830
wait for=4m
buy size=20`, seconds, step)
			o := run(t, must(parseHistory(text)), runOptions{dir: t.TempDir(), withTrace: true})
			if len(o.violations) > 0 || o.reached["state: halted for the loss"] > 0 {
				t.Errorf("%s after %d s:\n%s%s", step, seconds, describe(o), strings.Join(o.trace, "\n"))
			}
		}
	}
}

func TestABadSaleOfAnotherBotsCoinsHalts(t *testing.T) {
	for _, seconds := range []int{3, 15, 28, 40} {
		text := fmt.Sprintf(`setup account=dedicated loss=100
buy bot=1 size=900
wait for=%ds
sell size=450 slip=4
wait for=1m`, seconds)
		o := run(t, must(parseHistory(text)), runOptions{dir: t.TempDir(), withTrace: true})
		if len(o.violations) > 0 || o.reached["state: halted for the loss"] == 0 {
			t.Errorf("after %d s:\n%s%s", seconds, describe(o), strings.Join(o.trace, "\n"))
		}
	}
}
