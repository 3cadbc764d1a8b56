package broker

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"
	"unicode"
)

// KeySpec is a harmless request that succeeds only with a valid key. Its expressions are optional.
type KeySpec struct {
	Request     Query      `yaml:"request"`
	MayWithdraw expression `yaml:"may_withdraw"`
	Permissions expression `yaml:"permissions"`
	Addresses   expression `yaml:"addresses"` // its value is empty or "*" if the key works from everywhere
	Expires     expression `yaml:"expires"`
}

// KeyRights is what a broker says about an API key. It is stored as JSON.
type KeyRights struct {
	MayWithdraw bool `json:"may_withdraw,omitempty"`
	// IsKnown is false if the broker does not say whether the key may withdraw.
	IsKnown bool `json:"withdrawal_known,omitempty"`
	// These are empty if the broker does not say. Addresses is "any" for a key without a list.
	Permissions string    `json:"permissions,omitempty"`
	Addresses   string    `json:"addresses,omitempty"`
	Expires     time.Time `json:"expires,omitzero"`
}

// maxKeyText bounds the lists of permissions and addresses, in bytes.
const maxKeyText = 1000

func (s *KeySpec) compile(sc *accountScope) error {
	markGuards(&s.MayWithdraw)
	return errors.Join(sc.compileAll(typeBool, &s.MayWithdraw), sc.compileAll(typeText, &s.Permissions, &s.Addresses, &s.Expires))
}

// Read returns the rights that the rows of the answer state.
func (s *KeySpec) Read(rows []Row) (KeyRights, error) {
	rights, r := KeyRights{IsKnown: s.MayWithdraw.source != "" && len(rows) > 0}, &rowReader{}
	for _, row := range rows {
		r.row = row
		rights.MayWithdraw = rights.MayWithdraw || r.isTrue(&s.MayWithdraw)
		details := row.reader() // a detail that Warder cannot read is unknown, and the key still works
		rights.Permissions = shownList(details.text(&s.Permissions))
		if s.Addresses.source != "" {
			rights.Addresses = cmp.Or(strings.TrimPrefix(shownList(details.text(&s.Addresses)), "*"), "any")
		}
		if ends := details.time("expires", &s.Expires); ends.Unix() > 0 { // Bybit writes the year 1970 for a key without an end
			rights.Expires = ends
		}
	}
	return rights, r.err
}

// shownList returns a broker's list on one line, with a comma and a space between its items.
func shownList(text string) string {
	items := strings.FieldsFunc(text[:min(len(text), maxKeyText)], func(r rune) bool { return r == ',' || r == ' ' || !unicode.IsPrint(r) })
	return strings.ToValidUTF8(strings.Join(items, ", "), "?")
}

// list implements the operation list(pointer). It joins all texts in a value with commas.
func (r Row) list(pointers []string) string {
	found, _ := ValueAt(r.fields, pointers[0])
	return strings.Join(textsIn(found), ",")
}

func textsIn(value any) (texts []string) {
	switch value := value.(type) {
	case string:
		return []string{value}
	case []any:
		for _, element := range value {
			texts = append(texts, textsIn(element)...)
		}
	case map[string]any:
		for _, name := range slices.Sorted(maps.Keys(value)) {
			texts = append(texts, textsIn(value[name])...)
		}
	}
	return texts
}
