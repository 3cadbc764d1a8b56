// Package broker parses, verifies and signs requests to brokers and exchanges.
//
// A [Profile] describes each broker in YAML: its hosts, the fields of a credential, the signing schemes, and the class of every
// endpoint. Warder signs only requests that a profile lists:
//
//	call, err := profile.Parse(request)           // checks host, endpoint and parameters
//	leased, err := call.Verify(lease, now)        // checks that the request is signed with the lease
//	…                                             // policy decides on call.PolicyContext()
//	signed, err := leased.Resign(credential, now) // returns the request to send
//
// No function signs arbitrary bytes. Signing keeps the request as the caller wrote it: it only sets, replaces or removes single
// headers and parameters. DESIGN.md describes profiles.
//
// # Expressions
//
// Profiles contain expressions such as hex(hmac('sha256', cred('secret'), body)). They are type-checked when the profile is loaded,
// and always terminate. The types are text, bytes, conditions and keys. Text can be used as bytes, but bytes cannot be used as text.
//
// These read the request, the credential, the time, or random values:
//
//	method host path query body ts uuid rand
//	origin                             the URL's beginning, such as https://api.example.com
//	path_strip('/p')                   the path without a prefix
//	query_sorted query_decoded body_sorted
//	query_sorted_with('a', text)       query_sorted with one more parameter, which the request does not have
//	param('a', 'b')                    the first of these parameters that the request has
//	param_named(text)                  the parameter with a computed name
//	only('a')                          the element of the JSON list a, if the list has exactly one
//	count('a')                         the number of elements in the JSON list a; param('a/0/b') reads the first
//	header('H') json('/pointer')
//	json_raw('/p')                     any JSON value, as it is written
//	json_query('/p', '/p/skip')        a JSON object as Binance signs it
//	json_queries('prefix')             a JSON object or a list of them as Backpack signs it
//	json_pairs(',', 'skip', …)         the members of the JSON body as name=value, as Independent Reserve signs them
//	json_form('/p')                    a JSON object as a form: a=1&list[]=2&list[]=3
//	json_flat('/p')                    a JSON value as Crypto.com signs it
//	symbol_of(id)                      the symbol with this ID in symbol_ids; only in attributes
//	stripped('header:H')               what the scheme removed; only while a lease is verified
//	recall(key, 'name')                a value that the WebSocket has remembered from the broker's frames
//	cred('field') time('ms')
//
// These compute a value:
//
//	cat join part upper abs no_spaces  texts and numbers
//	plus minus times neg               exact decimal numbers; plus and minus read one empty number as 0, otherwise the result is empty
//	divided(a, b) max(a, b, …)         the quotient with 8 decimals, empty if b is 0; the largest of the numbers that are not empty
//	plus_whole(time, '10')             the sum; refuses a time that is not a whole number
//	fix_ms(text)                       a UTCTimestamp of FIX in milliseconds since 1970
//	lookup(text, 'default', 'k', 'v')  v if the text is k; for any number of keys
//	bcat hex hexdec b64 b64dec b64url b64urldec pctenc pctdec jsonstr json_of
//	js_escapes(text)                   an escaped text with only the escapes that encodeURIComponent writes in JavaScript
//	form_sort('b=1&a=2')               the parameters of a form, sorted by name
//	md5 sha1 sha256 sha384 sha512 hmac rsa_pkcs1 ed25519 ecdsa_p256 jwt
//	address(text) address_of(key)      an Ethereum address in lower case: the text, which must be one, or that of a wallet's key
//	capture(text, 'pattern')           the one group of the regular expression; absent if it does not match
//	side(number)                       "sell" if the number is negative, otherwise "buy"
//
// These make decisions:
//
//	if(condition, a, b) all any not eq empty yes
//	starts_with(text, 'a') ends_with(text, 'a')
//	positive(number)                   the number is above 0; false for an empty text, and an error for any other text
//	opt(value)                         the value, or nothing if the request lacks what it reads; without opt, the expression would fail
//	is('param', 'a', 'b')              the parameter has one of these values; ignores case
//	contains('param', 'a', 'b')        the parameter contains one of these texts; ignores case
//	on('param')                        the parameter is set, and not to an empty value, false, 0, no, n or off
//	bit('param', '512')                the parameter is a number that has this bit
//	single(text, 'pattern')            the regular expression matches exactly once
package broker
