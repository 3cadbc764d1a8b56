package broker

import (
	"bytes"
	"cmp"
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
)

// operations returns what all expressions can use, besides if and opt.
func operations() map[string]operation {
	ops := map[string]operation{
		"cat":       {params: []valueType{typeText}, variadic: true, result: typeText, run: concat},
		"bcat":      {params: []valueType{typeBytes}, variadic: true, result: typeBytes, run: concat},
		"join":      {params: []valueType{typeText, typeText}, variadic: true, result: typeText, run: join},
		"fix_ms":    {params: []valueType{typeText}, result: typeText, run: fixMilliseconds},
		"upper":     textOp(strings.ToUpper),
		"no_spaces": textOp(func(s string) string { return strings.ReplaceAll(s, " ", "") }),
		"form_sort": {params: []valueType{typeText}, result: typeText, run: sortForm},
		"pctenc":    textOp(percentEncode),
		"js_escapes": textOp(func(s string) string {
			return strings.NewReplacer("%21", "!", "%27", "'", "%28", "(", "%29", ")", "%2A", "*").Replace(s)
		}),
		"pctdec":      {params: []valueType{typeText}, result: typeText, run: percentDecode},
		"jsonstr":     textOp(quoteJSON),
		"side":        textOp(sideFromSign),
		"abs":         textOp(func(number string) string { return strings.TrimPrefix(number, "-") }),
		"hex":         encodeOp(hex.EncodeToString),
		"b64":         encodeOp(base64.StdEncoding.EncodeToString),
		"b64url":      encodeOp(base64.RawURLEncoding.EncodeToString),
		"hexdec":      decodeOp(hex.DecodeString),
		"b64dec":      decodeOp(base64.StdEncoding.DecodeString),
		"b64urldec":   decodeOp(base64.RawURLEncoding.DecodeString),
		"hmac":        {params: []valueType{typeLiteral, typeBytes, typeBytes}, result: typeBytes, check: checkHashName, run: keyedHash},
		"part":        {params: []valueType{typeBytes, typeLiteral, typeLiteral}, result: typeText, check: checkSplitArgs, run: splitAndSelect},
		"json_of":     {params: []valueType{typeBytes, typeLiteral}, result: typeText, run: extractJSONValue},
		"lookup":      {params: []valueType{typeText, typeLiteral}, variadic: true, result: typeText, check: checkLookupArgs, run: lookup},
		"plus_whole":  {params: []valueType{typeText, typeLiteral}, result: typeText, check: checkSummand, run: plusWhole},
		"starts_with": comparisonOp(bytes.HasPrefix),
		"ends_with":   comparisonOp(bytes.HasSuffix),
		"eq":          comparisonOp(bytes.Equal),
		"empty": {params: []valueType{typeBytes}, result: typeBool,
			run: func(_ *evaluation, a []value) (value, error) { return boolValue(len(a[0].bytes) == 0), nil }},
		"not": {params: []valueType{typeBool}, result: typeBool,
			run: func(_ *evaluation, a []value) (value, error) { return boolValue(!a[0].isTrue), nil }},
		"all": {params: []valueType{typeBool}, variadic: true, result: typeBool, run: func(_ *evaluation, a []value) (value, error) {
			return boolValue(!slices.ContainsFunc(a, func(v value) bool { return !v.isTrue })), nil
		}},
		"any": {params: []valueType{typeBool}, variadic: true, result: typeBool, run: func(_ *evaluation, a []value) (value, error) {
			return boolValue(slices.ContainsFunc(a, func(v value) bool { return v.isTrue })), nil
		}},
		"yes":     {result: typeBool, run: func(*evaluation, []value) (value, error) { return boolValue(true), nil }},
		"capture": {params: []valueType{typeText, typeLiteral}, result: typeText, bind: compileCapture},
		"single":  {params: []valueType{typeText, typeLiteral}, result: typeBool, bind: compileMatchesOnce},
	}
	for name, hash := range hashes {
		ops[name] = operation{params: []valueType{typeBytes}, result: typeBytes, run: func(_ *evaluation, a []value) (value, error) {
			return value{bytes: digest(hash, a[0].bytes)}, nil
		}}
	}
	addNumberOperations(ops)
	return ops
}

// textOp makes an operation from a function that converts a text.
func textOp(f func(string) string) operation {
	return operation{params: []valueType{typeText}, result: typeText,
		run: func(_ *evaluation, a []value) (value, error) { return textValue(f(string(a[0].bytes))), nil }}
}

// comparisonOp makes an operation from a function that compares two values.
func comparisonOp(f func(a, b []byte) bool) operation {
	return operation{params: []valueType{typeBytes, typeBytes}, result: typeBool,
		run: func(_ *evaluation, a []value) (value, error) { return boolValue(f(a[0].bytes, a[1].bytes)), nil }}
}

// encodeOp makes an operation from a function that encodes bytes as text.
func encodeOp(f func([]byte) string) operation {
	return operation{params: []valueType{typeBytes}, result: typeText,
		run: func(_ *evaluation, a []value) (value, error) { return textValue(f(a[0].bytes)), nil }}
}

// decodeOp makes an operation from a function that decodes a text to bytes.
func decodeOp(f func(string) ([]byte, error)) operation {
	return operation{params: []valueType{typeText}, result: typeBytes, run: func(_ *evaluation, a []value) (value, error) {
		decoded, err := f(string(a[0].bytes))
		if err != nil {
			return value{}, malformed("a value does not have the encoding that the exchange requires")
		}
		return value{bytes: decoded}, nil
	}}
}

func concat(_ *evaluation, a []value) (value, error) {
	var out []byte
	for _, v := range a {
		out = append(out, v.bytes...)
	}
	return value{bytes: out}, nil
}

// join implements the operation join(separator, a, b, …).
func join(_ *evaluation, a []value) (value, error) {
	parts := make([][]byte, len(a)-1)
	for i, v := range a[1:] {
		parts[i] = v.bytes
	}
	return value{bytes: bytes.Join(parts, a[0].bytes)}, nil
}

// percentDecode implements the operation pctdec(text). It keeps "+" as it is.
func percentDecode(_ *evaluation, a []value) (value, error) {
	decoded, err := url.PathUnescape(string(a[0].bytes))
	if err != nil {
		return value{}, malformed("a value has an invalid percent escape")
	}
	return textValue(decoded), nil
}

// sortForm implements the operation form_sort(text). It sorts the parameters of a form or a query by name.
func sortForm(_ *evaluation, a []value) (value, error) {
	p, err := parseParams(string(a[0].bytes))
	return textValue(p.sorted()), err
}

// hashes are the hash functions that expressions can use, by name.
var hashes = map[string]crypto.Hash{"md5": crypto.MD5, "sha1": crypto.SHA1, "sha256": crypto.SHA256, "sha384": crypto.SHA384, "sha512": crypto.SHA512}

func digest(hash crypto.Hash, message []byte) []byte {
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
func keyedHash(_ *evaluation, a []value) (value, error) {
	mac := hmac.New(hashes[string(a[0].bytes)].New, a[1].bytes)
	mac.Write(a[2].bytes)
	return value{bytes: mac.Sum(nil)}, nil
}

// splitAndSelect implements the operation part(text, separator, index). It splits a text at the separator and returns the part with the index, from 0.
func splitAndSelect(_ *evaluation, a []value) (value, error) {
	skip := a[2].bytes[0] - '0'
	for part := range bytes.SplitSeq(a[0].bytes, a[1].bytes) {
		if skip == 0 {
			return value{bytes: part}, nil
		}
		skip--
	}
	return value{}, errAbsent
}

func checkSplitArgs(literals []string) error {
	if literals[0] == "" || len(literals[1]) != 1 || literals[1] < "0" || literals[1] > "9" {
		return fmt.Errorf("the second argument must be a separator, and the third an index from 0 to 9")
	}
	return nil
}

// lookup implements the operation lookup(text, default, key, value, …). It returns the value after the key that equals the text.
func lookup(_ *evaluation, a []value) (value, error) {
	for i := 2; i < len(a); i += 2 {
		if bytes.Equal(a[i].bytes, a[0].bytes) {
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
func plusWhole(_ *evaluation, a []value) (value, error) {
	n, err := strconv.ParseInt(string(a[0].bytes), 10, 64)
	if err != nil || n < 0 || n > 1<<53 {
		return value{}, malformed("a time in the request must be a whole number")
	}
	summand, err := strconv.ParseInt(string(a[1].bytes), 10, 64)
	return textValue(strconv.FormatInt(n+summand, 10)), err
}

func checkSummand(literals []string) error {
	if n, err := strconv.Atoi(literals[0]); err != nil || n < -1_000_000 || n > 1_000_000 {
		return fmt.Errorf("%q must be a whole number from -1000000 to 1000000", literals[0])
	}
	return nil
}

// extractJSONValue implements the operation json_of(text, pointer). It returns one value of a JSON text.
func extractJSONValue(_ *evaluation, a []value) (value, error) {
	x, err := indexJSON(a[0].bytes)
	if err != nil {
		return value{}, err
	}
	v, ok := x.value(string(a[1].bytes))
	if !ok {
		return value{}, errAbsent
	}
	return textValue(v), nil
}

// compileMatchesOnce implements the operation single(text, pattern). It reports whether a regular expression matches exactly once in a text. Some
// exchanges sign the parts of a request as one text without separators. If one part, such as the nonce, matches only once, the text can be
// split in only one way.
func compileMatchesOnce(literals []string) (operationFunc, error) {
	pattern, err := regexp.Compile(literals[0])
	return func(_ *evaluation, a []value) (value, error) {
		return boolValue(len(pattern.FindAllIndex(a[0].bytes, 2)) == 1), nil
	}, err
}

// compileCapture implements the operation capture(text, pattern). It returns the group of the first match, which is absent if there is none.
func compileCapture(literals []string) (operationFunc, error) {
	pattern, err := regexp.Compile(literals[0])
	if err == nil && pattern.NumSubexp() != 1 {
		err = fmt.Errorf("the pattern %q must have exactly one group", literals[0])
	}
	return func(_ *evaluation, a []value) (value, error) {
		if match := pattern.FindSubmatch(a[0].bytes); match != nil {
			return value{bytes: match[1]}, nil
		}
		return value{}, errAbsent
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
func fixMilliseconds(_ *evaluation, a []value) (value, error) {
	t, err := time.Parse("20060102-15:04:05", string(a[0].bytes)) // Parse also accepts a fraction of a second
	if err != nil {
		return value{}, malformed("SendingTime (52) must be a time in UTC, such as 20270115-08:05:00.000")
	}
	return textValue(strconv.FormatInt(t.UnixMilli(), 10)), nil
}

// addNumberOperations adds the operations on decimal numbers. Only divided rounds. Brokers write an empty text for a number that does not apply,
// so plus and minus read it as 0 if the other number is there. All other results with an empty number are empty.
func addNumberOperations(ops map[string]operation) {
	ops["plus"] = arithmeticOp(money.Amount.Add, true)
	ops["minus"] = arithmeticOp(money.Amount.Sub, true)
	ops["times"] = arithmeticOp(money.Amount.Mul, false)
	ops["neg"] = operation{params: []valueType{typeText}, result: typeText, run: func(e *evaluation, a []value) (value, error) {
		return ops["minus"].run(e, []value{{}, a[0]})
	}}
	ops["divided"] = operation{params: []valueType{typeText, typeText}, result: typeText, run: divide}
	ops["max"] = operation{params: []valueType{typeText}, variadic: true, result: typeText, run: largest}
	ops["positive"] = operation{params: []valueType{typeText}, result: typeBool, run: func(_ *evaluation, a []value) (value, error) {
		n, err := parseDecimal(a[0].bytes)
		return boolValue(err == nil && n.Sign() > 0), err
	}}
}

func arithmeticOp(compute func(a, b money.Amount) money.Amount, emptyIsZero bool) operation {
	return operation{params: []valueType{typeText, typeText}, result: typeText, run: func(_ *evaluation, args []value) (value, error) {
		a, errA := parseDecimal(args[0].bytes)
		b, errB := parseDecimal(args[1].bytes)
		if err := cmp.Or(errA, errB); err != nil {
			return value{}, err
		}
		if noA, noB := len(args[0].bytes) == 0, len(args[1].bytes) == 0; noA && noB || (noA || noB) && !emptyIsZero {
			return value{}, nil
		}
		return textValue(compute(a, b).String()), nil
	}}
}

// divide implements the operation divided(a, b). It rounds to 8 decimals. The result is empty if a is empty, or b is empty or 0.
func divide(_ *evaluation, args []value) (value, error) {
	a, errA := parseDecimal(args[0].bytes)
	b, errB := parseDecimal(args[1].bytes)
	if err := cmp.Or(errA, errB); err != nil || len(args[0].bytes) == 0 || b.IsZero() {
		return value{}, err
	}
	return textValue(a.Div(b, money.Nearest).String()), nil
}

// largest implements the operation max(number, …). It ignores empty texts.
func largest(_ *evaluation, args []value) (result value, err error) {
	var highest money.Amount
	for _, arg := range args {
		n, err := parseDecimal(arg.bytes)
		if err != nil {
			return value{}, err
		}
		if len(arg.bytes) > 0 && (len(result.bytes) == 0 || highest.Less(n)) {
			highest, result = n, arg
		}
	}
	return result, nil
}

// parseDecimal parses a decimal number. An empty text is 0.
func parseDecimal(text []byte) (money.Amount, error) {
	n, ok := money.Parse(string(text))
	if !ok && len(text) > 0 {
		return n, malformed("a value must be a decimal number")
	}
	return n, nil
}
