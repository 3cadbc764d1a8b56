package feed

import (
	"testing"
	"time"

	"warder/internal/testkit/ruletest"
)

func TestWhichReadingsATokenCovers(t *testing.T) {
	issued := time.Unix(10_000, 0)
	token := Token{Issued: issued, Expires: issued.Add(time.Hour), Uses: 2}
	check := func(after time.Duration, used uint32) error { return token.checkUse(issued.Add(after), used) }
	ruletest.Accepted(t, map[string]error{
		"by a clock that is a minute behind": check(-time.Minute, 0),
		"its last use, at its end":           check(time.Hour, 1),
	})
	ruletest.RefusedAs(t, ErrToken, map[string]error{
		"earlier":       check(-time.Minute-1, 0),
		"later":         check(time.Hour+1, 0),
		"a further use": check(0, 2),
	})
}
