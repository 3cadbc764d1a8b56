package broker

import (
	"cmp"
	"errors"
	"strings"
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

// KeyListSpec says how Warder lists the API keys of an account.
type KeyListSpec struct {
	Request Query      `yaml:"request"`
	ID      expression `yaml:"id"`
	Name    expression `yaml:"name"`
	Created expression `yaml:"created"`
	Skip    expression `yaml:"skip"`
}

func (s *KeyListSpec) compile(sc *accountScope) error {
	return errors.Join(s.Request.compile(sc, listOfRows), within("id", sc.compile(&s.ID, typeText)),
		sc.compileAll(typeText, &s.Name, &s.Created), sc.compileAll(typeBool, &s.Skip))
}

// Read returns the keys in the rows.
func (s *KeyListSpec) Read(rows []Row) (keys []ListedKey, err error) {
	r := &rowReader{}
	for _, row := range rows {
		if r.row = row; r.isTrue(&s.Skip) {
			continue
		}
		id, name := r.text(&s.ID), r.text(&s.Name)
		if id == "" {
			r.failf("id is missing")
		}
		created := row.reader().time("created", &s.Created) // a time that Warder cannot read must not hide the key
		words := strings.FieldsFunc(strings.ToValidUTF8(name[:min(len(name), maxIdentifier)], ""), func(r rune) bool { return !unicode.IsPrint(r) })
		keys = append(keys, ListedKey{ID: shortDigest(id), Name: strings.Join(words, " "), Created: created})
	}
	return keys, within("a key", r.err)
}
