// Package wallet has the keys of Ethereum wallets, and the digest that they sign for an action at Hyperliquid.
package wallet

import (
	"bytes"
	"crypto"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"io"
	"strconv"
	"strings"

	"github.com/decred/dcrd/dcrec/secp256k1/v4"
	"github.com/decred/dcrd/dcrec/secp256k1/v4/ecdsa"
	"golang.org/x/crypto/sha3"

	"warder/daemon/exchange/wire"
)

// Key is a private key on the curve secp256k1.
type Key struct {
	private *secp256k1.PrivateKey
	public  *secp256k1.PublicKey
}

func ParseKey(text []byte) (Key, error) {
	raw, err := hex.AppendDecode(nil, bytes.TrimPrefix(text, []byte("0x")))
	defer clear(raw)
	var number secp256k1.ModNScalar
	defer number.Zero()
	if err != nil || len(raw) != 32 || number.SetByteSlice(raw) || number.IsZero() {
		return Key{}, errors.New("the value must be a wallet's private key: 0x and 64 hexadecimal digits")
	}
	private := secp256k1.NewPrivateKey(&number)
	return Key{private, private.PubKey()}, nil
}

// Public implements crypto.Signer.
func (k Key) Public() crypto.PublicKey { return k.public }

// Sign implements crypto.Signer. The signature is v │ r │ s, 65 bytes, with 27 or 28 as v. It is deterministic (RFC 6979).
func (k Key) Sign(_ io.Reader, digest []byte, _ crypto.SignerOpts) ([]byte, error) {
	return ecdsa.SignCompact(k.private, digest, false), nil
}

// HasSigned reports whether the key has made a signature. Recovery yields some key for any digest, so the comparison is the check.
func (k Key) HasSigned(digest, signature []byte) bool {
	signer, _, err := ecdsa.RecoverCompact(signature, digest)
	return err == nil && signer.IsEqual(k.public)
}

// Address returns the wallet's address in lower case.
func (k Key) Address() string {
	return "0x" + hex.EncodeToString(keccak(k.public.SerializeUncompressed()[1:])[12:])
}

// keccak returns the Keccak-256 digest of the joined parts.
func keccak(parts ...[]byte) []byte {
	h := sha3.NewLegacyKeccak256()
	for _, part := range parts {
		h.Write(part)
	}
	return h.Sum(nil)
}

// ActionHash returns h for the object at a pointer.
//
//	h      = Keccak-256(MessagePack(action) │ nonce u64 │ 0 │ [0 │ expiresAfter u64])
//	digest = EIP-712 of Agent(string source, bytes32 connectionId) with h, in the domain Exchange, version 1, chain 1337, contract 0
//
// The source is "a" for the main network and "b" for the test network (hyperliquid-python-sdk, utils/signing.py).
func ActionHash(x *wire.JSON, at string) ([]byte, error) {
	member := func(name string) (i int, isSet bool) {
		i, exists := x.ByPointer[at+"/"+name]
		return i, exists && !x.IsNull(i)
	}
	action, hasAction := member("action")
	nonce, hasNonce := member("nonce")
	if !hasAction || !hasNonce {
		return nil, wire.ErrAbsent
	}
	if _, isSet := member("vaultAddress"); isSet {
		return nil, wire.Malformedf("vaultAddress is not supported: Warder trades only for the account that owns the API wallet")
	}
	text, err := x.AppendMessagePack(nil, action)
	appendTime := func(i int) {
		milliseconds, parseErr := strconv.ParseUint(x.Raw(i), 10, 64)
		if text = binary.BigEndian.AppendUint64(text, milliseconds); parseErr != nil {
			err = wire.Malformedf("nonce and expiresAfter must be whole numbers")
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

// CallerSignature returns the signature in the object at a pointer as v │ r │ s, or nil. Some clients leave out the leading zeros of r and s.
func CallerSignature(x *wire.JSON, at string) (signature []byte) {
	switch v, _ := x.Value(at + "/signature/v"); v {
	case "27":
		signature = []byte{27}
	case "28":
		signature = []byte{28}
	default:
		return nil
	}
	for _, name := range []string{"r", "s"} {
		text, _ := x.Value(at + "/signature/" + name)
		digits := strings.TrimPrefix(text, "0x")
		number, err := hex.DecodeString(strings.Repeat("0", max(0, 64-len(digits))) + digits)
		if err != nil || len(number) != 32 {
			return nil
		}
		signature = append(signature, number...)
	}
	return signature
}

// The constant parts of the EIP-712 message.
var (
	agentType      = keccak([]byte("Agent(string source,bytes32 connectionId)"))
	exchangeDomain = keccak(keccak([]byte("EIP712Domain(string name,string version,uint256 chainId,address verifyingContract)")),
		keccak([]byte("Exchange")), keccak([]byte("1")), binary.BigEndian.AppendUint64(make([]byte, 24), 1337), make([]byte, 32))
)

// AgentDigest returns the digest that a wallet signs, for the result of ActionHash.
func AgentDigest(source string, hash []byte) []byte {
	return keccak([]byte{0x19, 1}, exchangeDomain, keccak(agentType, keccak([]byte(source)), hash))
}
