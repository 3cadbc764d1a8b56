package acme

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"

	"warder/internal/testkit/ruletest"
)

func unsignedJWS(header string) []byte {
	return fmt.Appendf(
		nil, `{"protected":%q,"payload":"","signature":"AA"}`, base64.RawURLEncoding.EncodeToString([]byte(`{"alg":"ES256"`+header+`}`)),
	)
}

func TestWhichHeadersARequestNeeds(t *testing.T) {
	const usual = `,"url":"u","kid":"k"`
	algorithms := []jose.SignatureAlgorithm{jose.ES256}
	parse := func(text []byte) error { return ruletest.Err(parseMessage(text, algorithms)) }
	renamed := func(from, to string) []byte { return bytes.Replace(unsignedJWS(usual), []byte(from), []byte(to), 1) }
	inner := func(header string) error {
		return ruletest.Err((&message{url: "u"}).parseInner(unsignedJWS(header), algorithms))
	}
	ruletest.Accepted(t, map[string]error{
		"a URL and an account":            parse(unsignedJWS(usual)),
		"the same inside another request": inner(usual),
	})
	ruletest.RefusedAs(t, errMalformed, map[string]error{
		"no URL":                          parse(unsignedJWS(`,"kid":"k"`)),
		"neither an account nor a key":    parse(unsignedJWS(`,"url":"u"`)),
		"b64":                             parse(unsignedJWS(usual + `,"b64":true`)),
		"an unprotected header":           parse(renamed("{", `{"header":"",`)),
		"no protected header":             parse(renamed("protected", "header")),
		"no payload":                      parse(renamed("payload", "header")),
		"no signature":                    parse(renamed("signature", "header")),
		"inside a request to another URL": inner(`,"url":"v","kid":"k"`),
		"inside, with a nonce":            inner(usual + `,"nonce":"n"`),
	})
}

func TestWhichAddressesCanBeOrdered(t *testing.T) {
	order := func(address string) error { return ruletest.Err(parseNames([]identifier{{"ip", address}})) }
	ruletest.Accepted(t, map[string]error{"IPv4": order("192.0.2.1"), "IPv6": order("2001:db8::1")})
	ruletest.RefusedAs(t, errName, map[string]error{
		"a zone":       order("fe80::1%eth0"),
		"unspecified":  order("0.0.0.0"),
		"IPv4 in IPv6": order("::ffff:192.0.2.1"),
	})
}

func TestWhichContactsAnAccountMayHave(t *testing.T) {
	longest := "mailto:" + strings.Repeat("a", 249)
	check := func(urls ...string) error { return ruletest.Err(accountPayload{Contact: &urls}.contact(nil)) }
	ruletest.Accepted(t, map[string]error{"eight long addresses": check(slices.Repeat([]string{longest}, 8)...)})
	ruletest.RefusedAs(t, errContact, map[string]error{
		"nine":        check(slices.Repeat([]string{longest}, 9)...),
		"too long":    check(longest + "a"),
		"a telephone": check("tel:1"),
	})
}

func TestAnOrderIsValidUntilItsCertificateExpires(t *testing.T) {
	end := time.Unix(10_000, 0)
	issued := Order{Chain: [][]byte{{1}}, Expires: end}
	ruletest.True(t, map[string]bool{"at its end": issued.IsValid(end)})
	ruletest.False(t, map[string]bool{
		"after it":              issued.IsValid(end.Add(time.Second)),
		"without a certificate": Order{Expires: end}.IsValid(end),
	})
}

func TestWhatIsAnID(t *testing.T) {
	start := strings.Repeat("A", 23)
	ruletest.True(t, map[string]bool{"base 32": isID(start + "Z27")})
	ruletest.False(t, map[string]bool{
		"short":      isID(start + "Z2"),
		"a 1":        isID(start + "Z21"),
		"an 8":       isID(start + "Z28"),
		"lower case": isID(start + "z27"),
	})
}
