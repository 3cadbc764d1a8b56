package accountspec

import (
	"cmp"
	"errors"
	"strings"
	"unicode"

	"warder/daemon/exchange/expr"
	"warder/daemon/exchange/syntax"
	"warder/daemon/exchange/trade"
	"warder/daemon/exchange/wire"
)

// KeySpec is a harmless request that succeeds only with a valid key. Its expressions are optional.
type KeySpec struct {
	Request     Query           `yaml:"request"`
	MayWithdraw expr.Expression `yaml:"may_withdraw"`
	Permissions expr.Expression `yaml:"permissions"`
	Addresses   expr.Expression `yaml:"addresses"` // its value is empty or "*" if the key works from everywhere
	Expires     expr.Expression `yaml:"expires"`
	AccountID   expr.Expression `yaml:"account_id"` // the same for all keys of an account
}

// maxKeyText bounds the lists of permissions and addresses, in bytes.
const maxKeyText = 1000

func (s *KeySpec) compile(sc *accountScope) error {
	expr.MarkGuards(&s.MayWithdraw)
	return errors.Join(sc.CompileAll(expr.Bool, &s.MayWithdraw), sc.CompileAll(expr.Text, &s.Permissions, &s.Addresses, &s.Expires, &s.AccountID))
}

// Read returns the rights that the rows of the answer state.
func (s *KeySpec) Read(rows []expr.Row) (trade.KeyRights, error) {
	rights, r := trade.KeyRights{IsKnown: s.MayWithdraw.Source != "" && len(rows) > 0}, &expr.RowReader{}
	for _, row := range rows {
		r.Row = row
		rights.MayWithdraw = rights.MayWithdraw || r.IsTrue(&s.MayWithdraw)
		details := row.Reader() // a detail that Warder cannot read is unknown, and the key still works
		rights.Permissions = shownList(details.Text(&s.Permissions))
		if s.Addresses.Source != "" {
			rights.Addresses = cmp.Or(strings.TrimPrefix(shownList(details.Text(&s.Addresses)), "*"), "any")
		}
		if ends := details.Time("expires", &s.Expires); ends.Unix() > 0 { // Bybit writes the year 1970 for a key without an end
			rights.Expires = ends
		}
	}
	return rights, r.Err
}

// shownList returns a broker's list on one line, with a comma and a space between its items.
func shownList(text string) string {
	items := strings.FieldsFunc(text[:min(len(text), maxKeyText)], func(r rune) bool { return r == ',' || r == ' ' || !unicode.IsPrint(r) })
	return strings.ToValidUTF8(strings.Join(items, ", "), "?")
}

// KeyListSpec says how Warder lists the API keys of an account.
type KeyListSpec struct {
	Request Query           `yaml:"request"`
	ID      expr.Expression `yaml:"id"`
	Name    expr.Expression `yaml:"name"`
	Created expr.Expression `yaml:"created"`
	Skip    expr.Expression `yaml:"skip"`
}

func (s *KeyListSpec) compile(sc *accountScope) error {
	return errors.Join(s.Request.compile(sc, listOrObject), syntax.Within("id", sc.Compile(&s.ID, expr.Text)),
		sc.CompileAll(expr.Text, &s.Name, &s.Created), sc.CompileAll(expr.Bool, &s.Skip))
}

// Read returns the keys in the rows.
func (s *KeyListSpec) Read(rows []expr.Row) (keys []trade.ListedKey, err error) {
	r := &expr.RowReader{}
	for _, row := range rows {
		if r.Row = row; r.IsTrue(&s.Skip) {
			continue
		}
		id, name := r.Text(&s.ID), r.Text(&s.Name)
		if id == "" {
			r.Failf("id is missing")
		}
		created := row.Reader().Time("created", &s.Created) // a time that Warder cannot read must not hide the key
		words := strings.FieldsFunc(strings.ToValidUTF8(name[:min(len(name), wire.MaxIdentifier)], ""), func(r rune) bool { return !unicode.IsPrint(r) })
		keys = append(keys, trade.ListedKey{ID: shortDigest(id), Name: strings.Join(words, " "), Created: created})
	}
	return keys, syntax.Within("a key", r.Err)
}
