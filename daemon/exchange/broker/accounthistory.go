package broker

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"strings"
	"time"
	"unicode"

	"warder/daemon/exchange/money"
)

// Outflow is a withdrawal, or a transfer out of an account in which bots trade.
type Outflow struct {
	// ID is the same in each reading. It is the broker's ID, or a digest of the entry if the profile reads none.
	ID     string
	Asset  string
	Amount money.Amount // positive
	Time   time.Time    // zero if the broker does not say
}

// ListedKey is an API key of an account.
type ListedKey struct {
	// ID is the same in each reading. It is a digest, because a broker can list the key itself.
	ID      string
	Name    string    // for people; it can be empty, and whoever has created the key has chosen it
	Created time.Time // zero if the broker does not say
}

// HasOutflows reports whether an entry can be an outflow.
func (s *FlowSpec) HasOutflows() bool { return s.NotOutflow.source != "yes" }

// ReadOutflows returns the rows with a negative amount, for a request with these arguments. With an error, it returns those that it could read.
func (s *FlowSpec) ReadOutflows(rows []Row, a Arguments) (outflows []Outflow, err error) {
	for _, row := range rows {
		r := row.reader()
		if r.isTrue(&s.Skip) || r.isTrue(&s.NotOutflow) {
			continue
		}
		at := r.time("time", &s.Time)
		o := Outflow{ID: r.text(&s.ID), Asset: r.text(&s.Asset), Time: cmp.Or(at, r.time("booked", &s.Booked))}
		o.Amount = roundUp(r.exact("amount", &s.Amount, true).Neg())
		if !isSafeIdentifier(o.Asset) {
			r.failf("asset is not valid")
		}
		if !isSafeIdentifier(o.ID) {
			entry, _ := json.Marshal([]any{row.key, row.fields}) // the fields come from JSON
			o.ID = shortDigest(cmp.Or(o.ID, string(entry)))
		}
		if err = cmp.Or(err, r.err); r.err == nil && o.Amount.Sign() > 0 && (at.IsZero() || !at.Before(a.Since)) {
			outflows = append(outflows, o)
		}
	}
	return outflows, within("a withdrawal or a transfer", err)
}

func shortDigest(text string) string {
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:12])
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
