package broker

import (
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/tinylib/msgp/msgp"
)

// walletAction is the signing step for Hyperliquid's trading actions. It signs an object with the members action and nonce, and writes
// expiresAfter and signature into it. It refuses a vaultAddress: limits would read another account than the one that trades.
type walletAction struct {
	At        string   `yaml:"at"`  // a JSON pointer to the object
	Key       string   `yaml:"key"` // the name of a secret field
	TestHosts []string `yaml:"test_hosts"`
}

func (w *walletAction) compile(p *Profile) error {
	if p.SecretFields[w.Key] != fieldWallet {
		return fmt.Errorf("wallet_action: key must name a secret field of the type %s", fieldWallet)
	}
	return within("wallet_action", checkJSONPointers([]string{w.At}), (&match{Hosts: w.TestHosts}).check(p))
}

// sign signs the request in place. While a lease is verified, it checks the caller's signature instead.
func (w *walletAction) sign(e *signer) error {
	r := e.request
	key, hasKey := e.fields.get(w.Key).key.(walletKey)
	if r.json == nil || !hasKey {
		return errAbsent
	}
	sources := []string{"a", "b"}
	if slices.Contains(w.TestHosts, e.profile.listedHost(r.host)) {
		slices.Reverse(sources)
	}
	if e.purpose == verifying {
		hash, err := actionHash(r.json, w.At)
		// The Python SDK signs for the test network whenever its base URL is not the real one.
		isSigned := func(source string) bool {
			return key.hasSigned(agentDigest(source, hash), callerSignature(r.json, w.At))
		}
		if err == nil && !slices.ContainsFunc(sources, isSigned) {
			return ErrLease
		}
		return err
	}
	expires := e.now.Add(e.profile.Clock.Window).UnixMilli()
	if stated, err := strconv.ParseInt(r.jsonText(w.At+"/expiresAfter"), 10, 64); err == nil {
		expires = min(expires, stated)
	}
	if err := r.putJSON(w.At+"/expiresAfter", strconv.FormatInt(expires, 10)); err != nil {
		return err
	}
	hash, err := actionHash(r.json, w.At)
	if err != nil {
		return err
	}
	signature, _ := key.Sign(nil, agentDigest(sources[0], hash), nil) // cannot fail
	first, second := hex.EncodeToString(signature[1:33]), hex.EncodeToString(signature[33:])
	e.placed = append(e.placed, strings.TrimLeft(first, "0"), strings.TrimLeft(second, "0"))
	return r.putJSON(w.At+"/signature", fmt.Sprintf(`{"r":"0x%s","s":"0x%s","v":%d}`, first, second, signature[0]))
}

// callerSignature returns the signature in the object at a pointer as v │ r │ s, or nil. Some clients leave out the leading zeros of r and s.
func callerSignature(x *jsonIndex, at string) (signature []byte) {
	switch v, _ := x.value(at + "/signature/v"); v {
	case "27":
		signature = []byte{27}
	case "28":
		signature = []byte{28}
	default:
		return nil
	}
	for _, name := range []string{"r", "s"} {
		text, _ := x.value(at + "/signature/" + name)
		digits := strings.TrimPrefix(text, "0x")
		number, err := hex.DecodeString(strings.Repeat("0", max(0, 64-len(digits))) + digits)
		if err != nil || len(number) != 32 {
			return nil
		}
		signature = append(signature, number...)
	}
	return signature
}

// actionHash returns h for the object at a pointer.
//
//	h      = Keccak-256(MessagePack(action) │ nonce u64 │ 0 │ [0 │ expiresAfter u64])
//	digest = EIP-712 of Agent(string source, bytes32 connectionId) with h, in the domain Exchange, version 1, chain 1337, contract 0
//
// The source is "a" for the main network and "b" for the test network (hyperliquid-python-sdk, utils/signing.py).
func actionHash(x *jsonIndex, at string) ([]byte, error) {
	member := func(name string) (i int, isSet bool) {
		i, exists := x.byPointer[at+"/"+name]
		return i, exists && !x.isNull(i)
	}
	action, hasAction := member("action")
	nonce, hasNonce := member("nonce")
	if !hasAction || !hasNonce {
		return nil, errAbsent
	}
	if _, isSet := member("vaultAddress"); isSet {
		return nil, malformed("vaultAddress is not supported: Warder trades only for the account that owns the API wallet")
	}
	text, err := x.appendMessagePack(nil, action)
	appendTime := func(i int) {
		milliseconds, parseErr := strconv.ParseUint(x.raw(i), 10, 64)
		if text = binary.BigEndian.AppendUint64(text, milliseconds); parseErr != nil {
			err = malformed("nonce and expiresAfter must be whole numbers")
		}
	}
	appendTime(nonce)
	text = append(text, 0) // no vault
	if expires, isSet := member("expiresAfter"); isSet {
		text = append(text, 0)
		appendTime(expires)
	}
	return keccak(text), err
}

// The constant parts of the EIP-712 message.
var (
	agentType      = keccak([]byte("Agent(string source,bytes32 connectionId)"))
	exchangeDomain = keccak(keccak([]byte("EIP712Domain(string name,string version,uint256 chainId,address verifyingContract)")),
		keccak([]byte("Exchange")), keccak([]byte("1")), binary.BigEndian.AppendUint64(make([]byte, 24), 1337), make([]byte, 32))
)

// agentDigest returns the digest that a wallet signs, for the result of actionHash.
func agentDigest(source string, hash []byte) []byte {
	return keccak([]byte{0x19, 1}, exchangeDomain, keccak(agentType, keccak([]byte(source)), hash))
}

// appendMessagePack appends a JSON value as MessagePack, with the members of objects in the order of the text.
func (x *jsonIndex) appendMessagePack(out []byte, i int) (_ []byte, err error) {
	node := x.nodes[i]
	switch {
	case node.kind == jsonString:
		return msgp.AppendString(out, node.value), nil
	case node.kind == jsonLiteral:
		return appendLiteral(out, node.value)
	case node.kind == jsonObject:
		out = msgp.AppendMapHeader(out, uint32(node.members)) //nolint:gosec // indexJSON bounds the number of values
	default:
		out = msgp.AppendArrayHeader(out, uint32(node.members)) //nolint:gosec // as above
	}
	for _, child := range x.children(i) {
		if node.kind == jsonObject {
			out = msgp.AppendString(out, x.nodes[child].name)
		}
		if out, err = x.appendMessagePack(out, child); err != nil {
			return nil, err
		}
	}
	return out, nil
}

func appendLiteral(out []byte, literal string) ([]byte, error) {
	switch literal {
	case "null":
		return msgp.AppendNil(out), nil
	case "true", "false":
		return msgp.AppendBool(out, literal == "true"), nil
	}
	if n, err := strconv.ParseUint(literal, 10, 64); err == nil {
		return msgp.AppendUint64(out, n), nil
	}
	if n, err := strconv.ParseInt(literal, 10, 64); err == nil {
		return msgp.AppendInt64(out, n), nil
	}
	return nil, malformed("the numbers in an action must be whole; write prices and sizes as strings")
}

// putJSON writes a JSON value at a pointer in the body.
func (p *parsedRequest) putJSON(pointer, value string) (err error) {
	if _, exists := p.json.byPointer[pointer]; !exists {
		if err := p.put(place{placeJSON, pointer}, ""); err != nil {
			return err
		}
	}
	i, exists := p.json.byPointer[pointer]
	if !exists {
		return errors.New("the pointer has characters that need an escape")
	}
	p.json, err = indexJSON(p.json.replace(p.json.nodes[i].start, p.json.nodes[i].end, value))
	return err
}

// HasUnorderedNonce reports whether the broker accepts the request's nonce in any order, if it is unused. Such a nonce is a time in milliseconds.
func (c LeasedCall) HasUnorderedNonce() bool {
	return slices.ContainsFunc(c.profile.Schemes, func(s scheme) bool {
		return s.Nonce != nil && s.WalletAction != nil && s.Match.matches(c.profile, c.request)
	})
}

// KeylessURLs returns the hosts and paths of the requests that have a signature but no API key, such as api.example.com/exchange.
func (p *Profile) KeylessURLs() (urls []string) {
	for i := range p.Schemes {
		if s := &p.Schemes[i]; s.WalletAction != nil {
			for _, host := range p.Hosts {
				for _, path := range s.Match.Paths {
					urls = append(urls, host+path.String())
				}
			}
		}
	}
	for i := range p.Sockets {
		urls = append(urls, p.Sockets[i].profile.KeylessURLs()...)
	}
	return urls
}

// OpensSocketWithNonces reports whether the call opens a WebSocket whose messages need the gateway's nonces.
func (c *Call) OpensSocketWithNonces() bool {
	return c.profile.socket != nil && c.request.content == contentNone && c.profile.HasNonces()
}
