package risk

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"

	"warder/daemon/core/base/effect"
	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/symbol"
	"warder/daemon/secrets/credential"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// Limits of the stored halts.
const (
	MaxHalts  = 1000
	MaxReason = 500 // bytes
)

// Scope says what a halt applies to. An empty field matches everything, so the zero Scope is all trading.
type Scope struct {
	Namespace  identity.Name      `json:"namespace,omitzero"`  // of the credential
	Credential identity.Name      `json:"credential,omitzero"` // requires Namespace
	Broker     string             `json:"broker,omitempty"`    // the name of a broker's profile
	Symbol     string             `json:"symbol,omitempty"`    // in the notation of any broker; BTC-USDT also matches btc_usdt
	Identity   identity.Principal `json:"identity,omitzero"`
}

// String describes the scope for messages, such as "credential trading/binance, symbol BTCUSDT".
func (s Scope) String() string {
	var parts []string
	switch {
	case !s.Credential.IsZero():
		parts = append(parts, "credential "+s.Namespace.String()+"/"+s.Credential.String())
	case !s.Namespace.IsZero():
		parts = append(parts, "all credentials of namespace "+s.Namespace.String())
	}
	for _, part := range []struct{ name, value string }{{"exchange", s.Broker}, {"symbol", s.Symbol}} {
		if part.value != "" {
			parts = append(parts, part.name+" "+effect.OneLine(part.value))
		}
	}
	if s.Identity != (identity.Principal{}) {
		parts = append(parts, "identity "+s.Identity.String())
	}
	return cmp.Or(strings.Join(parts, ", "), "all trading")
}

// HasSymbol reports whether the scope includes orders for a symbol.
// A pair includes all its markets, and its futures of every expiry.
func (s Scope) HasSymbol(name string) bool {
	if s.Symbol == "" || normalizeSymbol(name) == normalizeSymbol(s.Symbol) {
		return true
	}
	halted, traded := symbol.Parse(s.Symbol), symbol.Parse(name)
	return halted.Base+halted.Quote == traded.Base+traded.Quote && (halted.Rest == "" || halted.Rest == traded.Rest)
}

// IsSame reports whether two scopes differ at most in the spelling of their symbols.
func (s Scope) IsSame(other Scope) bool {
	isSameSymbol := normalizeSymbol(s.Symbol) == normalizeSymbol(other.Symbol) || symbol.Key(s.Symbol) == symbol.Key(other.Symbol)
	s.Symbol, other.Symbol = "", ""
	return isSameSymbol && s == other
}

// Overlaps reports whether a request can match both scopes.
func (s Scope) Overlaps(other Scope) bool {
	return isEitherAny(s.Namespace, other.Namespace) && isEitherAny(s.Credential, other.Credential) && isEitherAny(s.Broker, other.Broker) &&
		isEitherAny(s.Identity, other.Identity) && (s.HasSymbol(other.Symbol) || other.HasSymbol(s.Symbol))
}

// isEitherAny reports whether two selectors are equal, or one is empty and so matches everything.
func isEitherAny[T comparable](a, b T) bool {
	var empty T
	return a == b || a == empty || b == empty
}

// Check returns an error that wraps [ErrInvalid] if the scope is incomplete, or if its symbol is a list or a pattern.
func (s Scope) Check() error {
	if s.Namespace.IsZero() && !s.Credential.IsZero() {
		return fmt.Errorf("%w: a halt of one credential needs the credential's namespace", ErrInvalid)
	}
	if s.Symbol != "" && (len(s.Symbol) > maxSymbol || normalizeSymbol(s.Symbol) == "") {
		return fmt.Errorf("%w: a symbol must have 1 to %d characters, with letters or digits", ErrInvalid, maxSymbol)
	}
	words := strings.FieldsFunc(s.Symbol, func(r rune) bool { return unicode.IsSpace(r) || r == '|' || r == '+' })
	pairs := slices.DeleteFunc(words, func(word string) bool { return symbol.Parse(word).Quote == "" })
	if strings.ContainsAny(s.Symbol, ",;*?") || len(pairs) > 1 {
		return fmt.Errorf("%w: %q is not one symbol; name each symbol by itself", ErrInvalid, s.Symbol)
	}
	return nil
}

// key returns where the halt of the scope is stored. Two notations of a symbol have the same key.
func (s Scope) key() (kv.Key, error) {
	s.Symbol = normalizeSymbol(s.Symbol)
	text, err := json.Marshal(s)
	if err != nil {
		return kv.Key{}, fmt.Errorf("encode the scope of a halt: %w", err)
	}
	digest := sha256.Sum256(text)
	return kv.K(haltPrefix, hex.EncodeToString(digest[:])), nil
}

// normalizeSymbol returns the letters and digits of a symbol in upper case, because brokers accept or use different notations.
func normalizeSymbol(symbol string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) || unicode.IsDigit(r) {
			return unicode.ToUpper(r)
		}
		return -1
	}, symbol)
}

// Halt is a kill switch: it blocks the orders that match its scope.
type Halt struct {
	Scope Scope `json:"scope"`
	// ReduceOnly makes the halt allow orders that can only reduce a position.
	ReduceOnly bool               `json:"reduce_only,omitempty"`
	Reason     string             `json:"reason"`
	By         identity.Principal `json:"by,omitzero"`
	At         time.Time          `json:"at"`
	// ByLossLimit means that the credential's daily loss limit was reached, or with ByDrawdown its maximum drawdown.
	ByLossLimit bool `json:"by_loss_limit,omitempty"`
	ByDrawdown  bool `json:"by_drawdown,omitempty"`
	// Corrections counts the losses that the exchange has taken back. IsFalse means that the latest cause is one of them.
	Corrections int  `json:"corrections,omitempty"`
	IsFalse     bool `json:"is_false,omitempty"`
	// ByAlert is the ID of the alert to which the halt is the response.
	ByAlert string `json:"by_alert,omitempty"`
	// IsLocal means that only this node has the halt so far, because it had no quorum.
	IsLocal bool `json:"-"`
	// ClosingDue means that the loss limit asks to close the positions, and that is not done yet.
	ClosingDue bool `json:"closing_due,omitempty"`
}

// FitReason returns a text as the reason of a halt: one line of 1 to [MaxReason] bytes.
func FitReason(text string) string {
	words := strings.FieldsFunc(text, func(r rune) bool { return unicode.IsSpace(r) || unicode.IsControl(r) })
	if text = strings.Join(words, " "); len(text) > MaxReason {
		text = strings.ToValidUTF8(text[:MaxReason-len("...")], "") + "..."
	}
	return cmp.Or(text, "no reason given")
}

// concerns reports whether the halt's scope includes a request, apart from the symbol.
func (h *Halt) concerns(r *Request) bool {
	return h.Scope.Includes(r.Credential, r.Profile.Name, r.Principal) && (h.Scope.Symbol == "" || r.Class == broker.ClassTrade)
}

// Includes reports whether the scope includes an identity's orders with a credential at a broker, apart from the symbol.
func (s Scope) Includes(of credential.Handle, profile string, who identity.Principal) bool {
	return (s.Namespace.IsZero() || s.Namespace == of.Namespace) && (s.Credential.IsZero() || s.Credential == of.Name) &&
		(s.Broker == "" || s.Broker == profile) && (s.Identity == (identity.Principal{}) || s.Identity == who)
}

// check returns an error if the halt stops a request with these orders.
func (h *Halt) check(r *Request, orders []order) error {
	if !h.concerns(r) {
		return nil
	}
	for i := range orders {
		o := &orders[i]
		if o.Symbol != "" && !h.Scope.HasSymbol(o.Symbol) || h.ByAlert != "" && !h.ByLossLimit && o.mayBeUnrecognizedExit(r) {
			continue
		}
		allowed := "only cancelling is allowed"
		if h.ReduceOnly {
			if r.Class == broker.ClassTrade && !o.addsRisk() {
				continue
			}
			allowed = "only orders that can be seen to reduce a position are allowed, for example with the exchange's flag reduceOnly"
			if o.notOwn != nil {
				return h.refusal("a bot may sell only its own coins: %w", o.whyNotOwnCoins())
			}
			if o.Trigger != "" && !o.Amends {
				allowed = "only orders that can be seen to reduce a position are allowed"
			} else if o.RemovesMargin {
				allowed = "taking margin out of a position is not allowed, because it raises the leverage"
			} else if o.Amends && len(o.Attached) > 0 {
				allowed = "the stops of an entry cannot be changed, because that can add risk; cancel the entry, or place a stop of its own"
			}
		}
		return h.refusal("%s", allowed)
	}
	return nil
}

// refusal returns the halt's error, which ends with some advice.
func (h *Halt) refusal(format string, args ...any) error {
	advice := fmt.Errorf(format, args...)
	err := fmt.Errorf("%w (%s) since %s by %s: %s; %w", ErrHalted, h.Scope, h.At.UTC().Format(time.RFC3339), h.Author(), h.Reason, advice)
	return refusalError{err, "halt of " + h.Scope.String() + ": " + h.Reason}
}

// Author says who or what has halted trading.
func (h *Halt) Author() string {
	switch {
	case h.By != (identity.Principal{}):
		return h.By.String()
	case h.ByDrawdown:
		return "the drawdown limit"
	case h.ByLossLimit:
		return "the daily loss limit"
	case h.ByAlert != "":
		return "alert " + h.ByAlert
	}
	return "root on a node" // callers on a node's local socket have no name
}

func putHalt(tx *kv.Tx, h Halt) error {
	key, err := h.Scope.key()
	if err != nil {
		return err
	}
	return kvjson.Put(tx, key, h)
}

func deleteHalt(tx *kv.Tx, h Halt) error {
	key, err := h.Scope.key()
	if err == nil {
		tx.Delete(key)
	}
	return err
}

// HaltsIn returns the cluster's halts as a transaction sees them, the oldest first.
func HaltsIn(tx *kv.Tx) ([]Halt, error) {
	halts, err := kvjson.List[Halt](tx, kv.K(haltPrefix))
	if err != nil {
		return nil, err
	}
	slices.SortFunc(halts, func(a, b Halt) int {
		return cmp.Or(a.At.Compare(b.At), strings.Compare(a.Scope.String(), b.Scope.String()))
	})
	return halts, nil
}
