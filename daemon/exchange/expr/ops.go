package expr

import (
	"bytes"
	"crypto"
	"crypto/hmac"
	_ "crypto/md5"  // LBank signs an MD5 hash, with HMAC-SHA256
	_ "crypto/sha1" // OAuth 1.0 (RFC 5849) requires SHA-1
	_ "crypto/sha256"
	_ "crypto/sha512"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/wire"
)

// operations returns what all expressions can use, besides if and opt.
func operations() map[string]operation {
	ops := map[string]operation{
		"cat":       {params: []Type{Text}, variadic: true, result: Text, run: concat},
		"bcat":      {params: []Type{Bytes}, variadic: true, result: Bytes, run: concat},
		"join":      {params: []Type{Text, Text}, variadic: true, result: Text, run: join},
		"fix_ms":    {params: []Type{Text}, result: Text, run: fixMilliseconds},
		"upper":     textOp(strings.ToUpper),
		"no_spaces": textOp(func(s string) string { return strings.ReplaceAll(s, " ", "") }),
		"form_sort": {params: []Type{Text}, result: Text, run: sortForm},
		"pctenc":    textOp(wire.PercentEncode),
		"js_escapes": textOp(func(s string) string {
			return strings.NewReplacer("%21", "!", "%27", "'", "%28", "(", "%29", ")", "%2A", "*").Replace(s)
		}),
		"pctdec":      {params: []Type{Text}, result: Text, run: percentDecode},
		"jsonstr":     textOp(wire.QuoteJSON),
		"side":        textOp(sideFromSign),
		"abs":         textOp(func(number string) string { return strings.TrimPrefix(number, "-") }),
		"hex":         encodeOp(hex.EncodeToString),
		"b64":         encodeOp(base64.StdEncoding.EncodeToString),
		"b64url":      encodeOp(base64.RawURLEncoding.EncodeToString),
		"hexdec":      decodeOp(hex.DecodeString),
		"b64dec":      decodeOp(base64.StdEncoding.DecodeString),
		"b64urldec":   decodeOp(base64.RawURLEncoding.DecodeString),
		"hmac":        {params: []Type{typeLiteral, Bytes, Bytes}, result: Bytes, check: checkHashName, run: keyedHash},
		"part":        {params: []Type{Bytes, typeLiteral, typeLiteral}, result: Text, check: checkSplitArgs, run: splitAndSelect},
		"json_of":     {params: []Type{Bytes, typeLiteral}, result: Text, run: extractJSONValue},
		"lookup":      {params: []Type{Text, typeLiteral}, variadic: true, result: Text, check: checkLookupArgs, run: lookup},
		"plus_whole":  {params: []Type{Text, typeLiteral}, result: Text, check: checkSummand, run: plusWhole},
		"starts_with": comparisonOp(bytes.HasPrefix),
		"ends_with":   comparisonOp(bytes.HasSuffix),
		"eq":          comparisonOp(bytes.Equal),
		"empty": {params: []Type{Bytes}, result: Bool,
			run: func(_ *Evaluation, a []Value) (Value, error) { return boolValue(len(a[0].Bytes) == 0), nil }},
		"not": {params: []Type{Bool}, result: Bool,
			run: func(_ *Evaluation, a []Value) (Value, error) { return boolValue(!a[0].IsTrue), nil }},
		"all": {params: []Type{Bool}, variadic: true, result: Bool, run: func(_ *Evaluation, a []Value) (Value, error) {
			return boolValue(!slices.ContainsFunc(a, func(v Value) bool { return !v.IsTrue })), nil
		}},
		"any": {params: []Type{Bool}, variadic: true, result: Bool, run: func(_ *Evaluation, a []Value) (Value, error) {
			return boolValue(slices.ContainsFunc(a, func(v Value) bool { return v.IsTrue })), nil
		}},
		"yes":     {result: Bool, run: func(*Evaluation, []Value) (Value, error) { return boolValue(true), nil }},
		"capture": {params: []Type{Text, typeLiteral}, result: Text, bind: compileCapture},
		"single":  {params: []Type{Text, typeLiteral}, result: Bool, bind: compileMatchesOnce},
	}
	for name, hash := range hashes {
		ops[name] = operation{params: []Type{Bytes}, result: Bytes, run: func(_ *Evaluation, a []Value) (Value, error) {
			return Value{Bytes: Digest(hash, a[0].Bytes)}, nil
		}}
	}
	addNumberOperations(ops)
	return ops
}

// textOp makes an operation from a function that converts a text.
func textOp(f func(string) string) operation {
	return operation{params: []Type{Text}, result: Text,
		run: func(_ *Evaluation, a []Value) (Value, error) { return textValue(f(string(a[0].Bytes))), nil }}
}

// comparisonOp makes an operation from a function that compares two values.
func comparisonOp(f func(a, b []byte) bool) operation {
	return operation{params: []Type{Bytes, Bytes}, result: Bool,
		run: func(_ *Evaluation, a []Value) (Value, error) { return boolValue(f(a[0].Bytes, a[1].Bytes)), nil }}
}

// encodeOp makes an operation from a function that encodes bytes as text.
func encodeOp(f func([]byte) string) operation {
	return operation{params: []Type{Bytes}, result: Text,
		run: func(_ *Evaluation, a []Value) (Value, error) { return textValue(f(a[0].Bytes)), nil }}
}

// decodeOp makes an operation from a function that decodes a text to bytes.
func decodeOp(f func(string) ([]byte, error)) operation {
	return operation{params: []Type{Text}, result: Bytes, run: func(_ *Evaluation, a []Value) (Value, error) {
		decoded, err := f(string(a[0].Bytes))
		if err != nil {
			return Value{}, wire.Malformedf("a value does not have the encoding that the exchange requires")
		}
		return Value{Bytes: decoded}, nil
	}}
}

func concat(_ *Evaluation, a []Value) (Value, error) {
	var out []byte
	for _, v := range a {
		out = append(out, v.Bytes...)
	}
	return Value{Bytes: out}, nil
}

// join implements the operation join(separator, a, b, …).
func join(_ *Evaluation, a []Value) (Value, error) {
	parts := make([][]byte, len(a)-1)
	for i, v := range a[1:] {
		parts[i] = v.Bytes
	}
	return Value{Bytes: bytes.Join(parts, a[0].Bytes)}, nil
}

// percentDecode implements the operation pctdec(text). It keeps "+" as it is.
func percentDecode(_ *Evaluation, a []Value) (Value, error) {
	decoded, err := url.PathUnescape(string(a[0].Bytes))
	if err != nil {
		return Value{}, wire.Malformedf("a value has an invalid percent escape")
	}
	return textValue(decoded), nil
}

// sortForm implements the operation form_sort(text). It sorts the parameters of a form or a query by name.
func sortForm(_ *Evaluation, a []Value) (Value, error) {
	p, err := wire.ParseParams(string(a[0].Bytes))
	return textValue(p.Sorted()), err
}

// hashes are the hash functions that expressions can use, by name.
var hashes = map[string]crypto.Hash{"md5": crypto.MD5, "sha1": crypto.SHA1, "sha256": crypto.SHA256, "sha384": crypto.SHA384, "sha512": crypto.SHA512}

func Digest(hash crypto.Hash, message []byte) []byte {
	h := hash.New()
	h.Write(message)
	return h.Sum(nil)
}

func checkHashName(literals []string) error {
	if hashes[literals[0]] == 0 {
		return fmt.Errorf("unknown hash %q", literals[0])
	}
	return nil
}

// keyedHash implements the operation hmac(hash, key, message).
func keyedHash(_ *Evaluation, a []Value) (Value, error) {
	mac := hmac.New(hashes[string(a[0].Bytes)].New, a[1].Bytes)
	mac.Write(a[2].Bytes)
	return Value{Bytes: mac.Sum(nil)}, nil
}

// splitAndSelect implements the operation part(text, separator, index). It splits a text at the separator and returns the part with the index, from 0.
func splitAndSelect(_ *Evaluation, a []Value) (Value, error) {
	skip := a[2].Bytes[0] - '0'
	for part := range bytes.SplitSeq(a[0].Bytes, a[1].Bytes) {
		if skip == 0 {
			return Value{Bytes: part}, nil
		}
		skip--
	}
	return Value{}, wire.ErrAbsent
}

func checkSplitArgs(literals []string) error {
	if literals[0] == "" || len(literals[1]) != 1 || literals[1] < "0" || literals[1] > "9" {
		return fmt.Errorf("the second argument must be a separator, and the third an index from 0 to 9")
	}
	return nil
}

// lookup implements the operation lookup(text, default, key, value, …). It returns the value after the key that equals the text.
func lookup(_ *Evaluation, a []Value) (Value, error) {
	for i := 2; i < len(a); i += 2 {
		if bytes.Equal(a[i].Bytes, a[0].Bytes) {
			return a[i+1], nil
		}
	}
	return a[1], nil
}

func checkLookupArgs(literals []string) error {
	if len(literals)%2 == 0 {
		return fmt.Errorf("lookup needs a value after each key: write lookup(text, default, key, value, ...)")
	}
	return nil
}

// plusWhole implements the operation plus_whole(time, summand). It refuses a time that is not a whole number. The summand can be negative.
func plusWhole(_ *Evaluation, a []Value) (Value, error) {
	n, err := strconv.ParseInt(string(a[0].Bytes), 10, 64)
	if err != nil || n < 0 || n > 1<<53 {
		return Value{}, wire.Malformedf("a time in the request must be a whole number")
	}
	summand, err := strconv.ParseInt(string(a[1].Bytes), 10, 64)
	return textValue(strconv.FormatInt(n+summand, 10)), err
}

func checkSummand(literals []string) error {
	if n, err := strconv.Atoi(literals[0]); err != nil || n < -1_000_000 || n > 1_000_000 {
		return fmt.Errorf("%q must be a whole number from -1000000 to 1000000", literals[0])
	}
	return nil
}

// extractJSONValue implements the operation json_of(text, pointer). It returns one value of a JSON text.
func extractJSONValue(_ *Evaluation, a []Value) (Value, error) {
	x, err := wire.ParseJSON(a[0].Bytes)
	if err != nil {
		return Value{}, err
	}
	return textOrAbsent(x.Value(string(a[1].Bytes)))
}

// compileMatchesOnce implements the operation single(text, pattern). It reports whether a regular expression matches exactly once in a text. Some
// exchanges sign the parts of a request as one text without separators. If one part, such as the nonce, matches only once, the text can be
// split in only one way.
func compileMatchesOnce(literals []string) (operationFunc, error) {
	pattern, err := regexp.Compile(literals[0])
	return func(_ *Evaluation, a []Value) (Value, error) {
		return boolValue(len(pattern.FindAllIndex(a[0].Bytes, 2)) == 1), nil
	}, err
}

// compileCapture implements the operation capture(text, pattern). It returns the group of the first match, which is absent if there is none.
func compileCapture(literals []string) (operationFunc, error) {
	pattern, err := regexp.Compile(literals[0])
	if err == nil && pattern.NumSubexp() != 1 {
		err = fmt.Errorf("the pattern %q must have exactly one group", literals[0])
	}
	return func(_ *Evaluation, a []Value) (Value, error) {
		if match := pattern.FindSubmatch(a[0].Bytes); match != nil {
			return Value{Bytes: match[1]}, nil
		}
		return Value{}, wire.ErrAbsent
	}, err
}

// sideFromSign returns the side of an order whose quantity has a sign: "sell" if it is negative, "buy" if it is positive, and "" if
// it is zero.
func sideFromSign(quantity string) string {
	switch {
	case strings.Trim(quantity, "-0.") == "":
		return ""
	case strings.HasPrefix(quantity, "-"):
		return "sell"
	}
	return "buy"
}

// fixMilliseconds implements the operation fix_ms(text). It converts a UTCTimestamp to milliseconds since 1970.
func fixMilliseconds(_ *Evaluation, a []Value) (Value, error) {
	t, err := time.Parse("20060102-15:04:05", string(a[0].Bytes)) // Parse also accepts a fraction of a second
	if err != nil {
		return Value{}, wire.Malformedf("SendingTime (52) must be a time in UTC, such as 20270115-08:05:00.000")
	}
	return textValue(strconv.FormatInt(t.UnixMilli(), 10)), nil
}

// addNumberOperations adds the operations on decimal numbers. Only divided rounds. Brokers write an empty text for a number that does not apply,
// so plus and minus read it as 0 if the other number is there. All other results with an empty number are empty.
func addNumberOperations(ops map[string]operation) {
	ops["plus"] = arithmeticOp(money.Amount.Add, true)
	ops["minus"] = arithmeticOp(money.Amount.Sub, true)
	ops["times"] = arithmeticOp(money.Amount.Mul, false)
	ops["neg"] = operation{params: []Type{Text}, result: Text, run: func(e *Evaluation, a []Value) (Value, error) {
		return ops["minus"].run(e, []Value{{}, a[0]})
	}}
	ops["divided"] = operation{params: []Type{Text, Text}, result: Text, run: divide}
	ops["max"] = operation{params: []Type{Text}, variadic: true, result: Text, run: largest}
	ops["positive"] = operation{params: []Type{Text}, result: Bool, run: func(_ *Evaluation, a []Value) (Value, error) {
		n, err := parseDecimal(a[0].Bytes)
		return boolValue(err == nil && n.Sign() > 0), err
	}}
}

func arithmeticOp(compute func(a, b money.Amount) money.Amount, emptyIsZero bool) operation {
	return operation{params: []Type{Text, Text}, result: Text, run: func(_ *Evaluation, args []Value) (Value, error) {
		a, err := parseDecimal(args[0].Bytes)
		if err != nil {
			return Value{}, err
		}
		b, err := parseDecimal(args[1].Bytes)
		if err != nil {
			return Value{}, err
		}
		if noA, noB := len(args[0].Bytes) == 0, len(args[1].Bytes) == 0; noA && noB || (noA || noB) && !emptyIsZero {
			return Value{}, nil
		}
		return textValue(compute(a, b).String()), nil
	}}
}

// divide implements the operation divided(a, b). It rounds to 8 decimals. The result is empty if a is empty, or b is empty or 0.
func divide(_ *Evaluation, args []Value) (Value, error) {
	a, err := parseDecimal(args[0].Bytes)
	if err != nil {
		return Value{}, err
	}
	b, err := parseDecimal(args[1].Bytes)
	if err != nil || len(args[0].Bytes) == 0 || b.IsZero() {
		return Value{}, err
	}
	return textValue(a.Div(b, money.Nearest).String()), nil
}

// largest implements the operation max(number, …). It ignores empty texts.
func largest(_ *Evaluation, args []Value) (result Value, err error) {
	var highest money.Amount
	for _, arg := range args {
		n, err := parseDecimal(arg.Bytes)
		if err != nil {
			return Value{}, err
		}
		if len(arg.Bytes) > 0 && (len(result.Bytes) == 0 || highest.Less(n)) {
			highest, result = n, arg
		}
	}
	return result, nil
}

// parseDecimal parses a decimal number. An empty text is 0.
func parseDecimal(text []byte) (money.Amount, error) {
	n, ok := money.Parse(string(text))
	if !ok && len(text) > 0 {
		return n, wire.Malformedf("a value must be a decimal number")
	}
	return n, nil
}
