// Package detect finds what is allowed but unusual. It has no clock, storage or network.
//
// Each node adds its requests to a [Collector]. One [Detector] gets the activities of all nodes, because a bot's requests can reach several of
// them. Each node judges its own prices with [Feeds].
//
// Identities are written as "kind:namespace/name", and credentials as "namespace/name".
package detect

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"warder/internal/durationtext"
)

// Kind is the name of a kind of alert.
type Kind string

// The kinds of alerts. [Kinds] describes them.
const (
	ForeignOrder    Kind = "foreign-order"
	ForeignTransfer Kind = "foreign-transfer"
	Outflow         Kind = "outflow"
	MissingCoins    Kind = "missing-coins"
	KeyChange       Kind = "key-change"
	Blind           Kind = "blind"
	DeadKey         Kind = "dead-key"
	Liquidation     Kind = "liquidation"
	Bypass          Kind = "bypass"
	TwoPlaces       Kind = "two-places"
	OrderRate       Kind = "order-rate"
	OrderSize       Kind = "order-size"
	NewSymbol       Kind = "new-symbol"
	UnusualHour     Kind = "unusual-hour"
	Errors          Kind = "errors"
	Refusals        Kind = "refusals"
	Silence         Kind = "silence"
	SelfTrade       Kind = "self-trade"
	CancelBurst     Kind = "cancel-burst"
	Spoofing        Kind = "spoofing"
	BadPrice        Kind = "bad-price"
	ManySecrets     Kind = "many-secrets"
	FirstUse        Kind = "first-use"
	Decoy           Kind = "decoy"
	RefusedExit     Kind = "refused-exit"
	BlockedEntries  Kind = "blocked-entries"
	SaleInDoubt     Kind = "sale-in-doubt"
	Oversold        Kind = "oversold"
	LostStop        Kind = "lost-stop"
	LostBudget      Kind = "lost-budget"
	HighEquity      Kind = "high-equity"
	NoStream        Kind = "no-stream"
)

// Exists reports whether k is one of [Kinds].
func (k Kind) Exists() bool {
	return slices.ContainsFunc(Kinds(), func(d Description) bool { return d.Kind == k })
}

// IsAboutAccount reports whether alerts of the kind are about an account at an exchange, and not about an identity.
func (k Kind) IsAboutAccount() bool {
	return slices.Contains([]Kind{ForeignOrder, ForeignTransfer, Outflow, MissingCoins, KeyChange, Blind, DeadKey, Liquidation, LostBudget, HighEquity}, k)
}

// NamesRemedy reports whether alerts of the kind say what keeps or may keep a bot from trading, and name what helps.
func (k Kind) NamesRemedy() bool {
	return k.IsRefusal() || k == SaleInDoubt || k == Oversold || k == LostStop || k == NoStream
}

// IsRefusal reports whether a finding describes a bot's latest refusal. Each node reports one at most once a minute, and it replaces earlier ones.
func (k Kind) IsRefusal() bool { return k == RefusedExit || k == BlockedEntries }

// Evidence names the audit record of a request.
type Evidence struct {
	Node    string    `json:"node"`
	Request string    `json:"request"`
	Time    time.Time `json:"time"`
}

// Finding is a reason for an alert.
type Finding struct {
	Kind       Kind
	Identity   string // empty if the finding is about an account or a price
	Credential string
	Symbol     string
	Moved      string // the symbol of an order, or the asset of an outflow, that has changed the account's balances
	Event      string // if set, findings about other events get alerts of their own
	IsCut      bool   // it is about an order that Warder has cut, and not about a refusal
	Summary    string // one sentence
	Time       time.Time
	Evidence   []Evidence
	HaltAdvice HaltAdvice
}

// HaltAdvice describes the sentence of a summary that says how to end some halts. It is outdated once they have ended.
type HaltAdvice struct {
	Text      string   `json:"text"`
	Scopes    []string `json:"scopes"`
	IsForExit bool     `json:"for_exit,omitempty"`
}

// Subject is equal for the findings that belong into one alert. It leaves out what an identity can choose freely, so that no identity can
// raise alerts without bound.
func (f *Finding) Subject() string {
	if f.IsCut {
		return string(f.Kind) + " " + f.Identity + " cut"
	}
	if f.Identity != "" && f.Kind != Decoy && f.Kind != LostStop {
		return string(f.Kind) + " " + f.Identity
	}
	subject := strings.Join([]string{string(f.Kind), f.Identity, f.Credential, f.Symbol}, " ")
	if f.Event != "" {
		subject += " " + f.Event
	}
	return subject
}

// Namespace returns the namespace whose operators get the alert.
func (f *Finding) Namespace() string {
	if f.Identity != "" && f.Kind != Decoy {
		return namespaceOf(f.Identity)
	}
	return namespaceOf(f.Credential)
}

func namespaceOf(name string) string {
	namespace, _, _ := strings.Cut(name[strings.IndexByte(name, ':')+1:], "/")
	return namespace
}

// AndMore continues a summary that has named the first of some things.
func AndMore(count int) string {
	if count < 2 {
		return ""
	}
	return " and " + strconv.Itoa(count-1) + " more"
}

// number writes a quantity or price with up to six significant digits, and without an exponent.
func number(value float64) string {
	rounded, _ := strconv.ParseFloat(strconv.FormatFloat(value, 'g', 6, 64), 64)
	return strconv.FormatFloat(rounded, 'f', -1, 64)
}

// duration leaves out the seconds from two minutes on, and the minutes from three hours on.
func duration(d time.Duration) string {
	precision := time.Hour
	switch {
	case d < 2*time.Minute:
		precision = time.Second
	case d < 3*time.Hour:
		precision = time.Minute
	}
	return durationtext.Format(d.Truncate(precision))
}
