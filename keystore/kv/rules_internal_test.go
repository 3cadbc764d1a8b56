package kv

import (
	"strings"
	"testing"

	"warder/internal/testkit/ruletest"
)

func TestTheStateOnDiskMustFitItsMark(t *testing.T) {
	marked := storeSummary{index: 5, revision: 3, rows: 2, lineage: [16]byte{1}}
	check := func(change func(*storeSummary)) error {
		return (&generation{}).checkMark(marked, *ruletest.With(marked, change))
	}
	ruletest.Accepted(t, map[string]error{"the same": check(nil), "a later one": check(func(s *storeSummary) { s.index, s.rows = 6, 1 })})
	ruletest.RefusedAs(t, ErrDamaged, map[string]error{
		"an earlier one":                 check(func(s *storeSummary) { s.index = 4 }),
		"other rows at that index":       check(func(s *storeSummary) { s.rows = 1 }),
		"a later one of another cluster": check(func(s *storeSummary) { s.index, s.lineage = 6, [16]byte{2} }),
	})
}

func TestAKeyIsNotUnderItself(t *testing.T) {
	ruletest.True(t, map[string]bool{"a longer key": K("a", "b").Under(K("a"))})
	ruletest.False(t, map[string]bool{"the same key": K("a").Under(K("a")), "a longer part": K("ab", "c").Under(K("a"))})
}

func TestWhichStoredKeysAreWellFormed(t *testing.T) {
	parse := func(text string) error {
		_, _, err := parseKey([]byte(text))
		return err
	}
	ruletest.Accepted(t, map[string]error{"eight parts": parse("\x08" + strings.Repeat("\x01a", 8))})
	ruletest.RefusedAs(t, errTruncated, map[string]error{
		"nothing":        parse(""),
		"no parts":       parse("\x00"),
		"nine parts":     parse("\x09" + strings.Repeat("\x01a", 9)),
		"a missing part": parse("\x02\x01a"),
		"an empty part":  parse("\x01\x00"),
		"a short part":   parse("\x01\x02a"),
	})
}

func TestTheSizeOfAWatermark(t *testing.T) {
	fits := func(size int) bool { return Target{Space: SpaceWatermark}.isValidValue(make([]byte, size)) }
	ruletest.True(t, map[string]bool{"only its number": fits(8), "8 KiB": fits(8 << 10)})
	ruletest.False(t, map[string]bool{"less": fits(7), "more": fits(8<<10 + 1)})
}
