// Package symbol compares the names of traded pairs. Traders and brokers write one pair in many ways: BTCUSDT, btc_usdt, BTC/USDT:USDT,
// BTC-USDT-SWAP and XBTUSDTM all have the [Key] BTCUSDT.
package symbol

import (
	"cmp"
	"slices"
	"strings"
	"unicode"
)

// Pair is a parsed symbol. Its texts are in upper case, and coins have their usual names.
type Pair struct {
	Base  string // the whole symbol if it names no known quote currency, as for shares
	Quote string // "" if it is not known
	// Rest is what else identifies the instrument, such as the expiry of a future.
	Rest string
	// IsContract means that the spelling names a futures contract. Some brokers spell contracts like spot pairs.
	IsContract bool
	// Variant tells contracts for one pair apart where the broker does so by a prefix: PI, FF or FI at Kraken Futures.
	Variant string
}

// Names reports whether p, as a person wrote it, names a traded symbol. inFutures says that the symbol is traded as a contract.
func (p Pair) Names(traded Pair, inFutures bool) bool {
	traded.IsContract = traded.IsContract || inFutures && p.IsContract
	if p.IsPattern() {
		traded.Base = anyCoin
	}
	return p == traded
}

// Matches is [Pair.Names] for a name as the broker writes it. If that has no separator, p says where its coins meet: BTC/U matches BTCU,
// although [Parse] knows no such currency.
func (p Pair) Matches(name string, inFutures bool) bool {
	return p.Names(Parse(name), inFutures) || p.isJoinedIn(name) && (inFutures || !p.IsContract)
}

func (p Pair) isJoinedIn(name string) bool {
	base, hasQuote := strings.CutSuffix(strings.ToUpper(name), p.Quote)
	return hasQuote && p.Quote != "" && p.Rest+p.Variant == "" && !p.IsPattern() && usualName(base) == p.Base
}

// AsWritten returns the entry of a list of symbols that separates the coins of a name, or else the name.
func AsWritten(name string, entries []string) string {
	for _, entry := range entries {
		if Parse(entry).isJoinedIn(name) {
			return entry
		}
	}
	return name
}

// IsDollar reports whether a currency is the US dollar, or a coin that stands for one.
func IsDollar(currency string) bool { return slices.Contains(dollars, currency) }

// IsMoney reports whether a currency is a state's money, or a coin that stands for the dollar.
func IsMoney(currency string) bool {
	return IsDollar(currency) || slices.Contains(otherMoney, currency)
}

var (
	dollars    = []string{"FDUSD", "USDT", "USDC", "USD1", "USDE", "USD", "TUSD", "DAI"}
	otherMoney = []string{"EUR", "GBP", "JPY", "CHF", "CAD", "AUD", "TRY", "BRL", "IDR", "KRW", "MXN", "PLN", "ZAR", "ARS", "UAH", "INR"}
	// quotes are the currencies that Parse recognizes at the end of a symbol without a separator. The first match decides.
	// A limit can have any other currency: see [Pair.Matches].
	quotes = slices.Concat(dollars, otherMoney, []string{"BTC", "XBT", "ETH", "BNB", "SOL", "XRP", "TRX"})
	// rareQuotes come before quotes, but only after a coin of at least three letters, so that no name of a share is split.
	rareQuotes = []string{"USDQ", "USDR", "USDS", "EURC", "EURI", "EUROP", "AED", "COP", "CZK", "HKD", "KZT", "NGN", "RUB", "SGD", "MNT"}
	// ambiguousQuotes are recognized only after majorCoins: XRPRLUSD is XRP/RLUSD, but MERLUSD is MERL/USD, and SHIBIDR is SHIB/IDR.
	ambiguousQuotes = []string{"RLUSD", "PYUSD", "TUSD", "BUSD", "AEUR", "BIDR", "DOGE"}
	majorCoins      = []string{"BTC", "XBT", "ETH", "BNB", "SOL", "XRP", "ADA", "DOGE", "SHIB", "USDT", "USDC"}
)

// usualNames maps the names of coins at Kraken and KuCoin Futures to those that everybody else uses.
var usualNames = map[string]string{"XBT": "BTC", "XXBT": "BTC", "XDG": "DOGE"}

// Parse splits a symbol into its coins. It never fails: an unknown form becomes a Pair with only a Base.
func Parse(text string) Pair {
	text = strings.ToUpper(text)
	if pair, ok := strings.CutSuffix(text, ".P"); ok { // TradingView's name of a perpetual contract, but also a class of shares
		if p := parseUpperCase(pair); slices.Contains(quotes, p.Quote) {
			p.IsContract = true
			return p
		}
	}
	return parseUpperCase(text)
}

func parseUpperCase(text string) Pair {
	var p Pair
	pair, settlement, hasColon := strings.Cut(text, ":")
	parts, afterColon := words(pair), words(settlement)
	if hasColon && len(parts) > 0 && len(afterColon) > 0 && (len(parts) > 1 || strings.HasSuffix(pair, afterColon[0])) {
		afterColon, p.IsContract = afterColon[1:], true // ccxt names the settlement currency of a contract after a colon
	}
	parts = append(parts, afterColon...)
	if len(parts) > 1 && slices.Contains([]string{"PF", "PI", "FF", "FI"}, parts[0]) && isKrakenContract(parts[1]) {
		parts, p.IsContract, p.Variant = parts[1:], true, strings.TrimPrefix(parts[0], "PF") // PF is the usual perpetual contract
	}
	if len(parts) == 0 {
		return p
	}
	rest := parts[1:]
	base, quote, isContract := splitJoined(parts[0])
	switch {
	case len(rest) > 0 && !isContractWord(rest[0]) && unicode.IsLetter([]rune(rest[0])[0]) && !strings.Contains(text, ".") &&
		(quote == "" || len(rest[0]) >= 3 || strings.HasPrefix(pair, parts[0]+"/")):
		base, quote, rest = parts[0], rest[0], rest[1:]
	case isContract:
		p.IsContract = true
	}
	p.IsContract = p.IsContract || quote != "" && len(rest) > 0
	p.Base, p.Quote, p.Rest = usualName(base), usualName(quote), strings.Join(slices.DeleteFunc(rest, isContractWord), "")
	return p
}

func words(text string) []string {
	return strings.FieldsFunc(text, func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) })
}

// isKrakenContract reports whether the word after a prefix such as PI names a pair. PI and FF are also coins.
func isKrakenContract(word string) bool {
	_, quote, _ := splitJoined(word)
	return quote != "" && !slices.Contains(quotes, word)
}

func isContractWord(word string) bool {
	return word == "SWAP" || word == "PERP" || word == "PERPETUAL"
}

func usualName(coin string) string { return cmp.Or(usualNames[coin], coin) }

// splitJoined splits a symbol without a separator, such as BTCUSDT.
func splitJoined(word string) (base, quote string, isContract bool) {
	if len(word) == 8 && word[0] == 'X' && (word[4] == 'Z' || word[4] == 'X') && slices.Contains(quotes, word[5:]) { // Kraken's XXBTZUSD
		return word[1:4], word[5:], false
	}
	if len(word) == 8 && word[4] == 'Z' && IsMoney(word[5:]) && (word[:4] == "USDT" || word[0] == 'Z' && IsMoney(word[1:4])) { // its USDTZUSD and ZEURZUSD
		return strings.TrimPrefix(word[:4], "Z"), word[5:], false
	}
	for _, quote := range ambiguousQuotes {
		if coin, ok := strings.CutSuffix(word, quote); ok && slices.Contains(majorCoins, coin) {
			return coin, quote, false
		}
	}
	if coin, ok := strings.CutSuffix(word, "PERP"); ok && coin != "" { // the USDC contracts of Bybit and Bitget
		return coin, "USDC", true
	}
	for _, quote := range rareQuotes {
		if coin, ok := strings.CutSuffix(word, quote); ok && len(coin) >= 3 {
			return coin, quote, false
		}
	}
	for _, quote := range quotes {
		if coin, ok := strings.CutSuffix(word, quote); ok && coin != "" {
			return coin, quote, false
		}
		if coin, ok := strings.CutSuffix(word, quote+"M"); ok && coin != "" && strings.HasPrefix(quote, "USD") { // KuCoin Futures
			return coin, quote, true
		}
	}
	return word, "", false
}

// Key returns the same text for all spellings of a pair. A perpetual contract has the key of its spot pair.
func Key(text string) string {
	p := Parse(text)
	return p.Base + p.Quote + p.Rest
}

// AreOtherCurrencies reports whether two currencies are known, and differ by more than their kind of dollar.
func AreOtherCurrencies(a, b string) bool {
	return a != "" && b != "" && a != b && (!IsDollar(a) || !IsDollar(b))
}
