package devices

import (
	"bytes"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"

	warderv1 "warder/api/warder/v1"
)

// row is a line of an inventory file.
type row struct {
	line    int
	entry   *warderv1.DeviceEntry
	problem string
}

// maxCell keeps a request small. The node has the lower limits of each field.
const maxCell = 1024

var (
	// idHeadings are the headings of the column with the maker's ID, the most specific first.
	idHeadings = []string{"id", "device-id", "serial", "serial-number", "serialnumber", "serial-no", "sn", "s-n", "mac", "mac-address", "imei"}
	notInKey   = regexp.MustCompile(`[^\pL\pN]+`)
	// failed matches what a spreadsheet writes for a formula that has failed.
	failed = regexp.MustCompile(`^#(N/A|NV|[A-Z/0]+[!?]|#+)$`)
	// rounded matches what a spreadsheet makes of a long number.
	rounded = regexp.MustCompile(`^\d([.,]\d+)?[Ee]\+\d+$`)
)

func toKey(heading string) string {
	return strings.Trim(notInKey.ReplaceAllString(strings.ToLower(heading), "-"), "-")
}

// parseInventory parses CSV with commas, semicolons or tabs. Its first line has the headings. idColumn may name the one of the ID.
func parseInventory(text []byte, idColumn string) (rows []row, idHeading string, err error) {
	first, rest, _ := bytes.Cut(bytes.TrimLeft(text, "\n"), []byte("\n"))
	if bytes.HasPrefix(bytes.ToLower(bytes.Trim(first, `"`)), []byte("sep=")) { // Excel's own line
		text = slices.Concat(bytes.Repeat([]byte("\n"), bytes.Count(text, []byte("\n"))-bytes.Count(rest, []byte("\n"))), rest)
	}
	reader := csv.NewReader(bytes.NewReader(text))
	reader.FieldsPerRecord = -1
	unquoted := regexp.MustCompile(`"[^"]*"`).ReplaceAll(first, nil)
	reader.Comma = slices.MaxFunc([]rune{',', ';', '\t'}, func(a, b rune) int {
		return bytes.Count(unquoted, []byte(string(a))) - bytes.Count(unquoted, []byte(string(b)))
	})
	headings, err := reader.Read()
	if errors.Is(err, io.EOF) {
		return nil, "", errors.New("it is empty")
	} else if err != nil {
		return nil, "", err
	}
	keys, err := toKeys(headings, idColumn)
	if at := slices.Index(keys, idKey); at >= 0 {
		idHeading = headings[at]
	}
	seen := map[string]int{}
	for err == nil {
		var cells []string
		if cells, err = reader.Read(); err == nil && strings.TrimSpace(strings.Join(cells, "")) != "" {
			r := toRow(keys, cells)
			r.line, _ = reader.FieldPos(0)
			r.checkUnique(seen)
			rows = append(rows, r)
		}
	}
	if !errors.Is(err, io.EOF) {
		return nil, "", err
	} else if len(rows) == 0 {
		return nil, "", errors.New("it has headings, but no device")
	}
	return rows, idHeading, nil
}

// toKeys returns the field or the label for each column.
func toKeys(headings []string, idColumn string) (keys []string, err error) {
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

// idKey marks the column of the ID. No heading becomes this key.
const idKey = " id"

func toRow(keys, cells []string) row {
	r := row{entry: &warderv1.DeviceEntry{}}
	fields := map[string]*string{"name": &r.entry.Name, idKey: &r.entry.Id, "model": &r.entry.Model, "profile": &r.entry.Profile}
	for i, cell := range cells {
		cell = strings.TrimSpace(cell)
		if len(cell) >= 3 && strings.HasPrefix(cell, `="`) && strings.HasSuffix(cell, `"`) { // keeps leading zeros in a spreadsheet
			cell = cell[2 : len(cell)-1]
		}
		switch {
		case cell == "":
		case i >= len(keys) || keys[i] == "":
			r.problem = fmt.Sprintf("column %d has a value, but no heading", i+1)
		case len(keys[i])+len(cell) >= maxCell:
			r.problem = fmt.Sprintf("column %d is too long", i+1)
		case failed.MatchString(cell):
			r.problem = fmt.Sprintf("column %d has the spreadsheet's error %s", i+1, cell)
		case fields[keys[i]] != nil:
			*fields[keys[i]] = cell
		case keys[i] == "labels":
			r.entry.Labels = append(r.entry.Labels, strings.FieldsFunc(cell, func(c rune) bool { return strings.ContainsRune(" ,;", c) })...)
		default:
			r.entry.Labels = append(r.entry.Labels, keys[i]+"="+cell)
		}
	}
	if rounded.MatchString(r.entry.GetId()) {
		r.problem = "the spreadsheet has rounded the ID to " + r.entry.GetId() + ": format its column as text, and enter it again"
	}
	return r
}

// checkUnique refuses a name or ID that an earlier line has. seen has the line of each.
func (r *row) checkUnique(seen map[string]int) {
	for what, value := range map[string]string{"name": r.entry.GetName(), "ID": strings.ToLower(r.entry.GetId())} {
		if line := seen[what+value]; line > 0 {
			r.problem = fmt.Sprintf("line %d has the same name or ID", line)
		} else if value != "" {
			seen[what+value] = r.line
		}
	}
}
