package stubexchange

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"math/big"
	"strings"

	"github.com/decred/dcrd/dcrec/secp256k1/v4"
	"github.com/decred/dcrd/dcrec/secp256k1/v4/ecdsa"
	"golang.org/x/crypto/sha3"
)

// Wallet returns the key as Hyperliquid knows it: the account's address, and the private key of its API wallet.
func (k Key) Wallet() (address, privateKey string) {
	account, private := sha256.Sum256([]byte(k.ID)), sha256.Sum256([]byte(k.Secret))
	return "0x" + hex.EncodeToString(account[:20]), "0x" + hex.EncodeToString(private[:])
}

// apiWallet returns the address of the API wallet.
func (k Key) apiWallet() string {
	private := sha256.Sum256([]byte(k.Secret))
	return ethereumAddress(secp256k1.PrivKeyFromBytes(private[:]).PubKey())
}

func ethereumAddress(key *secp256k1.PublicKey) string {
	return "0x" + hex.EncodeToString([]byte(keccak256(string(key.SerializeUncompressed()[1:]))[12:]))
}

func keccak256(text string) string {
	h := sha3.NewLegacyKeccak256()
	h.Write([]byte(text))
	return string(h.Sum(nil))
}

// hyperliquidRequest is the body of a request to /exchange.
type hyperliquidRequest struct {
	Action       json.RawMessage
	Nonce        uint64
	ExpiresAfter *uint64
	VaultAddress *string
	Signature    struct {
		R, S string
		V    byte
	}
}

// signer returns the address that has signed a request. Like the exchange, it finds some address for a changed request too.
// Unlike the exchange, it accepts the members of an action in any order.
func (r *hyperliquidRequest) signer(isTestnet bool) (string, error) {
	decoder := json.NewDecoder(strings.NewReader(string(r.Action)))
	decoder.UseNumber()
	data, err := packJSON(decoder)
	if err != nil {
		return "", err
	}
	data = binary.BigEndian.AppendUint64(data, r.Nonce)
	if r.VaultAddress == nil {
		data = append(data, 0)
	} else if data, err = hex.AppendDecode(append(data, 1), []byte(strings.TrimPrefix(*r.VaultAddress, "0x"))); err != nil {
		return "", err
	}
	if r.ExpiresAfter != nil {
		data = binary.BigEndian.AppendUint64(append(data, 0), *r.ExpiresAfter)
	}
	word := func(digits string) string {
		n, isValid := new(big.Int).SetString(digits, 0)
		if !isValid || n.BitLen() > 256 {
			n = new(big.Int)
		}
		return string(n.FillBytes(make([]byte, 32)))
	}
	source := map[bool]string{false: "a", true: "b"}[isTestnet]
	domain := keccak256(keccak256("EIP712Domain(string name,string version,uint256 chainId,address verifyingContract)") +
		keccak256("Exchange") + keccak256("1") + word("1337") + word("0"))
	agent := keccak256(keccak256("Agent(string source,bytes32 connectionId)") + keccak256(source) + keccak256(string(data)))
	key, _, err := ecdsa.RecoverCompact(append([]byte{r.Signature.V}, word(r.Signature.R)+word(r.Signature.S)...), []byte(keccak256("\x19\x01"+domain+agent)))
	if err != nil {
		return "", err
	}
	return ethereumAddress(key), nil
}

// packJSON converts the next JSON value to MessagePack (github.com/msgpack/msgpack, spec.md).
func packJSON(decoder *json.Decoder) ([]byte, error) {
	token, err := decoder.Token()
	switch token := token.(type) {
	case nil:
		return []byte{0xc0}, err
	case bool:
		return []byte{map[bool]byte{false: 0xc2, true: 0xc3}[token]}, nil
	case string:
		if len(token) < 32 {
			return append([]byte{0xa0 | byte(len(token))}, token...), nil
		}
		return append(packSized(0xd9, uint64(len(token)), uint64(len(token))), token...), nil
	case json.Number:
		n, err := token.Int64()
		switch bits := uint64(n); { //nolint:gosec // two's complement is wanted
		case -32 <= n && n < 128:
			return []byte{byte(bits)}, err
		case n < 0:
			return packSized(0xd0, bits, ^bits<<1), err
		default:
			return packSized(0xcc, bits, bits), err
		}
	case json.Delim:
		return packMembers(decoder, token == '{')
	}
	return nil, fmt.Errorf("unexpected token %v", token)
}

// packSized writes bits in as many of 1, 2, 4 or 8 bytes as size needs. first is the type for 1 byte; the longer types follow it.
func packSized(first byte, bits, size uint64) []byte {
	length := 1
	for ; length < 8 && size>>(8*length) != 0; length *= 2 {
		first++
	}
	return append([]byte{first}, binary.BigEndian.AppendUint64(nil, bits)[8-length:]...)
}

func packMembers(decoder *json.Decoder, isObject bool) ([]byte, error) {
	var content []byte
	var count uint16
	for ; decoder.More(); count++ {
		packed, err := packJSON(decoder)
		if err != nil {
			return nil, err
		}
		content = append(content, packed...)
	}
	if _, err := decoder.Token(); err != nil {
		return nil, errors.New("the closing bracket is missing")
	}
	short, long := byte(0x90), byte(0xdc)
	if isObject {
		short, long, count = 0x80, 0xde, count/2
	}
	if count < 16 {
		return append([]byte{short | byte(count)}, content...), nil
	}
	return append(binary.BigEndian.AppendUint16([]byte{long}, count), content...), nil
}

// HasSignedAction reports whether the key's API wallet has signed the body of a request to Hyperliquid's main network.
func (k Key) HasSignedAction(body string) bool {
	var request hyperliquidRequest
	if json.Unmarshal([]byte(body), &request) != nil {
		return false
	}
	signer, err := request.signer(false)
	return err == nil && signer == k.apiWallet()
}
