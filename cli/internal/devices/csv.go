package devices

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/unicode/norm"

	warderv1 "warder/api/warder/v1"
	"warder/internal/lazy"
	"warder/internal/usertext"
)

// row is a line of an inventory file.
type row struct {
	line    int
	entry   *warderv1.DeviceEntry
	problem string
}

// maxCell keeps a request small. The node has the lower limits of each field.
const maxCell = 1024

// maxLines bounds the memory that a file of short lines needs.
const maxLines = 1_000_000

var (
	// idHeadings are the headings of the column with the maker's ID, the most specific first.
	idHeadings = []string{"id", "device-id", "serial", "serial-number", "serialnumber", "serial-no", "sn", "s-n", "mac", "mac-address", "imei"}
	notInKey   = lazy.Regexp(`[^\pL\pN]+`)
	// failed matches what a spreadsheet writes for a formula that has failed.
	failed = lazy.Regexp(`^#(N/A|NV|[A-Z/0]+[!?]|#+)$`)
	// rounded matches what a spreadsheet makes of a long number.
	rounded = lazy.Regexp(`^\d([.,]\d+[Ee]\+?|[Ee]\+)\d+$`)
	// separatorLine matches the line with which a file tells Excel its separator.
	separatorLine = lazy.Regexp(`(?i)^\x{FEFF}?"?sep=([^\pL\pN"[:^ascii:]])"?[,;\s]*$`)
	quoted        = lazy.Regexp(`"[^"]*"`)
	// pageNumber matches the footer of a printed page in some languages, as in "Page 1 of 2" or "Seite 1/2".
	pageNumber = lazy.Regexp(`(?i)^(page|seite|p[aá]gina) +\d+( *(of|von|sur|de|di|van|/) *\d+)?$`)
	// total matches the caption of a sum in some languages, as in "Total:", "Berlin Total" or "Summe (120 Geräte)".
	total = lazy.Regexp(`(?i)^(.* )?((sub-?|sous-)?total(s|e|es)?|totaal|sum|summe|summa|suma|somme|` +
		`gesamt(summe|ergebnis)?|ergebnis|итого|合計|合计)([ :(].*)?$`)
)

func toKey(heading string) string {
	return strings.Trim(notInKey().ReplaceAllString(strings.ToLower(norm.NFC.String(heading)), "-"), "-")
}

// inventory is a parsed file.
type inventory struct {
	rows      []row
	idHeading string
	others    []string // the columns that Warder does not know, as keys of labels
	notices   []string // about lines that are no devices, and about doubtful cells
}

func (v *inventory) noticef(format string, args ...any) {
	v.notices = append(v.notices, fmt.Sprintf(format, args...))
}

// decode returns a file's text in UTF-8. A file that is not in Unicode is in Windows-1252, as Excel saves "CSV" in America and western Europe.
func (v *inventory) decode(file []byte) (string, error) {
	text := usertext.Normalize(file)
	err := usertext.Check(text)
	isWide := func(r rune) bool { return r >= utf8.RuneSelf && r != utf8.RuneError }
	if err == nil || bytes.ContainsFunc(file, isWide) { // a file that is partly in UTF-8 is damaged
		return string(text), err
	}
	decoded, _ := charmap.Windows1252.NewDecoder().String(string(text)) // never fails
	if strings.ContainsAny(decoded, "\x00\uFFFD") {
		return "", err
	}
	at := strings.IndexFunc(decoded, isWide)
	line, _, _ := strings.Cut(decoded[strings.LastIndexByte(decoded[:at], '\n')+1:], "\n")
	v.noticef(`the file is not in UTF-8, and is read as Windows-1252: if %.80q is wrong, save it as "CSV UTF-8"`, line)
	return decoded, nil
}

// parseInventory parses CSV with commas, semicolons or tabs. idColumn may name the column of the ID.
// Of the columns that Warder does not know, it reads only the kept ones, because the others may have secrets.
func parseInventory(file []byte, idColumn string, isKept func(key string) bool) (v inventory, _ error) {
	text, err := v.decode(file)
	if err != nil {
		return v, fmt.Errorf(`%w: save it from the spreadsheet as "CSV UTF-8"`, err)
	}
	if strings.Count(text, "\n") > maxLines {
		return v, fmt.Errorf("it has more than %d lines: split it", maxLines)
	}
	h, err := findHeader(text, idColumn)
	if err != nil {
		return v, err
	}
	for _, title := range h.titles {
		v.noticef("skipped %.80q above the headings", title)
	}
	if at := slices.Index(h.keys, idKey); at >= 0 {
		v.idHeading = h.headings[at]
	}
	v.others = slices.DeleteFunc(slices.Clone(h.keys), isKnownColumn)
	seen := map[string]int{}
	for {
		cells, err := h.reader.Read()
		if errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			return v, err
		}
		line, _ := h.reader.FieldPos(0)
		switch filled := filledCells(cells); {
		case len(filled) == 0, separatorLine().MatchString(strings.Join(cells, string(h.reader.Comma))):
		case h.isRepeatedBy(cells):
			v.noticef("skipped line %d, which repeats the headings", line)
			if h.keys, err = toKeys(cells, idColumn); err != nil { // their order may differ
				return v, err
			}
		case slices.Contains(h.titles, strings.Join(filled, " ")):
			v.noticef("skipped line %d, which repeats the title", line)
		case !strings.ContainsFunc(strings.Join(filled, ""), func(r rune) bool { return unicode.IsLetter(r) || unicode.IsDigit(r) }):
			v.noticef("skipped line %d, which has no letter or digit", line)
		case pageNumber().MatchString(strings.Join(filled, " ")), pageNumber().MatchString(idCell(h.keys, cells)):
			v.noticef("skipped line %d, which is a page number: %.80q", line, strings.Join(filled, " "))
		case isTotal(h.keys, cells, len(v.rows)):
			v.noticef("skipped line %d, which is a total: %.80q", line, strings.Join(filled, " "))
		default:
			r := toRow(h.keys, cells, isKept)
			r.line = line
			r.checkUnique(seen)
			v.checkRounding(&r)
			v.rows = append(v.rows, r)
		}
	}
	if len(v.rows) == 0 {
		return v, errors.New("it has headings, but no device")
	}
	return v, nil
}

func filledCells(cells []string) (filled []string) {
	for _, cell := range cells {
		if cell = trim(cell); cell != "" {
			filled = append(filled, cell)
		}
	}
	return filled
}

func trim(cell string) string { return string(usertext.Trim([]byte(cell))) }

// idCell returns a line's ID, or "".
func idCell(keys, cells []string) string {
	if at := slices.Index(keys, idKey); at >= 0 && at < len(cells) {
		return trim(cells[at])
	}
	return ""
}

// isTotal reports whether a line sums up the devices above it. A device whose first cell happens to be "Total" has an ID that is no such count.
func isTotal(keys, cells []string, devices int) bool {
	id := idCell(keys, cells)
	count, err := strconv.Atoi(strings.NewReplacer(",", "", ".", "").Replace(id))
	isCount := err == nil && count <= devices && id[0] != '0'
	return total().MatchString(id) || (id == "" || isCount) && total().MatchString(filledCells(cells)[0])
}

// checkRounding refuses a name or ID that has lost digits. In another cell, such a number may be meant.
func (v *inventory) checkRounding(r *row) {
	for _, value := range []string{r.entry.GetName(), r.entry.GetId()} {
		if rounded().MatchString(value) {
			r.problem = "the spreadsheet has rounded the ID to " + value + ": format its column as text, and enter it again"
		}
	}
	for _, label := range append([]string{"model=" + r.entry.GetModel()}, r.entry.GetLabels()...) {
		if key, value, _ := strings.Cut(label, "="); rounded().MatchString(value) {
			v.noticef("line %d: the spreadsheet may have rounded %.40q to %.40s", r.line, key, value)
		}
	}
}

// idKey marks the column of the ID. No heading becomes this key.
const idKey = " id"

// isKnownColumn reports whether Warder knows a column's meaning, or refuses its cells because it has no heading.
func isKnownColumn(key string) bool {
	return slices.Contains([]string{"", idKey, "name", "model", "profile", "labels"}, key) || slices.Contains(idHeadings, key)
}

func toRow(keys, cells []string, isKept func(key string) bool) row {
	r := row{entry: &warderv1.DeviceEntry{}}
	fields := map[string]*string{"name": &r.entry.Name, idKey: &r.entry.Id, "model": &r.entry.Model, "profile": &r.entry.Profile}
	for i, cell := range cells {
		cell = trim(cell)
		if len(cell) >= 3 && strings.HasPrefix(cell, `="`) && strings.HasSuffix(cell, `"`) { // keeps leading zeros in a spreadsheet
			cell = cell[2 : len(cell)-1]
		}
		switch {
		case cell == "":
		case i >= len(keys) || keys[i] == "":
			r.problem = fmt.Sprintf("column %d has a value, but no heading", i+1)
		case !isKnownColumn(keys[i]) && !isKept(keys[i]):
		case len(keys[i])+len(cell) >= maxCell:
			r.problem = fmt.Sprintf("column %d is too long", i+1)
		case failed().MatchString(cell):
			r.problem = fmt.Sprintf("column %d has the spreadsheet's error %s", i+1, cell)
		case fields[keys[i]] != nil:
			*fields[keys[i]] = cell
		case keys[i] == "labels":
			r.entry.Labels = append(r.entry.Labels, strings.FieldsFunc(cell, func(c rune) bool { return strings.ContainsRune(" ,;", c) })...)
		default:
			r.entry.Labels = append(r.entry.Labels, keys[i]+"="+cell)
		}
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
