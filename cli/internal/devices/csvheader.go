package devices

import (
	"cmp"
	"encoding/csv"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"warder/internal/slicesx"
)

// header is the line of the headings, and what came before it.
type header struct {
	reader         *csv.Reader // of the lines after it
	headings, keys []string
	titles         []string
	folded         []string // the headings that are not empty, in lower case and sorted
}

// maxTitleLines is how many lines can come before the headings.
const maxTitleLines = 20

// maxColumns bounds the work for each line. A device can have only 32 labels.
const maxColumns = 1024

var errTooWide = fmt.Errorf("it has more than %d columns: write one device on each line", maxColumns)

// findHeader returns the first line that names a column of IDs or names. The lines above it must have fewer cells, because they could
// otherwise be the real headings and devices.
func findHeader(text, idColumn string) (header, error) {
	var comma rune
	var above []string
	var firstErr error
	for number := 0; number <= maxTitleLines && text != ""; number++ {
		line, rest, _ := strings.Cut(text, "\n")
		if match := separatorLine().FindStringSubmatch(line); match != nil {
			comma = rune(match[1][0])
		} else if trim(strings.Trim(line, ",;\"\t")) != "" {
			h := header{reader: newReader(strings.Repeat("\n", number)+text, cmp.Or(comma, guessComma(line)))}
			var err error
			if h.headings, err = h.reader.Read(); err == nil {
				h.keys, err = toKeys(h.headings, idColumn)
			}
			if errors.Is(err, errTooWide) {
				return header{}, err
			}
			h.folded = foldCells(h.headings)
			isWidest := true
			for _, title := range above {
				cells, _ := newReader(title, h.reader.Comma).Read() // a title need not be CSV
				cells = filledCells(cells)
				h.titles, isWidest = append(h.titles, cmp.Or(strings.Join(cells, " "), title)), isWidest && len(cells) < len(h.folded)
			}
			if err == nil && (isWidest || idColumn != "") {
				return h, nil
			}
			above = append(above, line)
			if firstErr == nil {
				firstErr = err
			}
		}
		text = rest
	}
	if firstErr == nil {
		firstErr = errors.New("it is empty")
	}
	return header{}, firstErr
}

func guessComma(line string) rune {
	unquoted := quoted().ReplaceAllString(line, "")
	return slices.MaxFunc([]rune{',', ';', '\t'}, func(a, b rune) int { return strings.Count(unquoted, string(a)) - strings.Count(unquoted, string(b)) })
}

func newReader(text string, comma rune) *csv.Reader {
	reader := csv.NewReader(strings.NewReader(quoteTextFormulas(text, comma)))
	reader.Comma, reader.FieldsPerRecord, reader.TrimLeadingSpace = comma, -1, !unicode.IsSpace(comma)
	return reader
}

// quoteTextFormulas puts quotes around each cell such as ="00123", which Excel reads although it is no valid CSV.
func quoteTextFormulas(text string, comma rune) string {
	if !strings.Contains(text, `="`) {
		return text
	}
	quotedOrFormula := regexp.MustCompile(`(?m)"[^"]*"|(?:^|` + regexp.QuoteMeta(string(comma)) + `) *="[^"\n]*" *`)
	return quotedOrFormula.ReplaceAllStringFunc(text, func(match string) string {
		if match[0] == '"' {
			return match
		}
		before, value, _ := strings.Cut(strings.TrimRight(match, " "), `="`)
		return strings.TrimRight(before, " ") + `"=""` + value + `""`
	})
}

// isRepeatedBy reports whether a line has the same headings, in any order. Joined files and printed pages have such lines.
func (h header) isRepeatedBy(cells []string) bool {
	return slices.Equal(h.folded, foldCells(cells))
}

func foldCells(cells []string) []string {
	folded := slicesx.Map(filledCells(cells), func(cell string) string { return strings.ToLower(norm.NFC.String(cell)) })
	slices.Sort(folded)
	return folded
}

// toKeys returns the field or the label for each column.
func toKeys(headings []string, idColumn string) (keys []string, err error) {
	for len(headings) > 0 && trim(headings[len(headings)-1]) == "" { // a spreadsheet can write thousands of empty columns
		headings = headings[:len(headings)-1]
	}
	if len(headings) > maxColumns {
		return nil, errTooWide
	}
	for _, heading := range headings {
		key := toKey(heading)
		if key != "" && slices.Contains(keys, key) {
			return nil, fmt.Errorf("two columns have the heading %.40q", heading)
		}
		keys = append(keys, key)
	}
	candidates := idHeadings
	if idColumn != "" {
		candidates = []string{toKey(idColumn)}
	}
	for _, candidate := range candidates {
		if at := slices.Index(keys, candidate); at >= 0 {
			keys[at] = idKey
			return keys, nil
		}
	}
	if idColumn != "" || !slices.Contains(keys, "name") {
		return nil, fmt.Errorf("name the column of the IDs with --id-column; the headings are %.200q", strings.Join(headings, ", "))
	}
	return keys, nil
}
