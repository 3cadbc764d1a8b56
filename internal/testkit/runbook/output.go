package runbook

import (
	"regexp"
	"strings"
)

const (
	literalPattern = `node-\d+|\d+\.\d+\.\d+\.\d+(?::\d+)?`
	timePattern    = `\d{4}-\d\d-\d\d(?:T[\d:.]+Z)?`
	idPattern      = `\b(?:[0-9a-f]{12,}|[A-Z2-7]{26})\b`
	numberPattern  = `\b(?:\d+(?:[.,]\d+)*(?: ?(?:[KMGT]iB|B|[µm]?s)\b|[mhd])?)+`
)

// outputPart matches the parts of the shown output that need their own rule. Each alternative is a group.
var outputPart = regexp.MustCompile(`(` + literalPattern + `)|(` + timePattern + `)|(` + idPattern + `)|(` + numberPattern + `)|(…)`)

// Match reports whether output is what the page shows below the command. If the page shows nothing, every output matches. Otherwise
// all lines must be equal, except that:
//   - "…" stands for any text in its line; alone in a line, it stands for any number of lines
//   - a time, an ID or a number with its unit stands for any other; names of nodes and IP addresses must be equal
//   - empty lines and the number of spaces do not count
//
// ids maps each ID on the page to the real one, for later commands that repeat it.
func (c Command) Match(output string) (ids map[string]string, ok bool) {
	if len(c.Output) == 0 {
		return nil, true
	}
	var pattern strings.Builder
	var shownIDs []string
	for line := range strings.Lines(normalize(strings.Join(c.Output, "\n"))) {
		expression, ids := linePattern(line)
		pattern.WriteString(expression)
		shownIDs = append(shownIDs, ids...)
	}
	match := regexp.MustCompile(`\A` + pattern.String() + `\z`).FindStringSubmatch(normalize(output))
	if match == nil {
		return nil, false
	}
	ids = map[string]string{}
	for i, shown := range shownIDs {
		ids[shown] = match[i+1]
	}
	return ids, true
}

// linePattern returns a regular expression for one line of the page. It has one group for each of the IDs.
func linePattern(line string) (pattern string, ids []string) {
	if line == "…\n" {
		return `(?:.*\n)*?`, nil
	}
	end := 0
	for _, at := range outputPart.FindAllStringSubmatchIndex(line, -1) {
		pattern += regexp.QuoteMeta(line[end:at[0]])
		end = at[1]
		matched := func(group int) bool { return at[2*group] >= 0 }
		switch part := line[at[0]:end]; {
		case matched(1):
			pattern += regexp.QuoteMeta(part)
		case matched(2):
			pattern += timePattern
		case matched(3):
			pattern, ids = pattern+"("+idPattern+")", append(ids, part)
		case matched(4):
			pattern += numberPattern
		default:
			pattern += ".*"
		}
	}
	return pattern + regexp.QuoteMeta(line[end:]), ids
}

// normalize removes empty lines and repeated spaces. Each remaining line ends with a newline.
func normalize(text string) string {
	var out strings.Builder
	for line := range strings.Lines(strings.ToValidUTF8(text, "?")) {
		if line = singleSpaced(line); line != "" {
			out.WriteString(line + "\n")
		}
	}
	return out.String()
}
