package broker

import (
	"bytes"
	"crypto/ed25519"
	"slices"
)

// base58Alphabet is Bitcoin's: without 0, O, I and l, which look alike.
const base58Alphabet = "123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz"

// base58Prefix says which kind of key a text in base58 contains.
const base58Prefix = "ed25519:"

// decodeBase58 decodes 32 bytes. ok is false if the text has another length or an invalid character.
func decodeBase58(text []byte) (decoded [ed25519.SeedSize]byte, ok bool) {
	for _, c := range text {
		carry := bytes.IndexByte([]byte(base58Alphabet), c)
		if carry < 0 {
			return decoded, false
		}
		for i := len(decoded) - 1; i >= 0; i-- {
			carry += 58 * int(decoded[i])
			decoded[i] = byte(carry)
			carry >>= 8
		}
		if carry > 0 {
			return decoded, false
		}
	}
	return decoded, countLeading(text, base58Alphabet[0]) == countLeading(decoded[:], 0)
}

// countLeading returns how often a byte is repeated at the start of a text. Base58 writes each zero byte at the start as a 1.
func countLeading(text []byte, b byte) int { return len(text) - len(bytes.TrimLeft(text, string(b))) }

// encodeBase58 encodes 32 bytes.
func encodeBase58(value [ed25519.SeedSize]byte) []byte {
	var out []byte
	zeros := countLeading(value[:], 0)
	for value != [ed25519.SeedSize]byte{} {
		remainder := 0
		for i, b := range value {
			remainder = remainder<<8 | int(b)
			value[i] = byte(remainder / 58)
			remainder %= 58
		}
		out = append(out, base58Alphabet[remainder])
	}
	out = append(out, bytes.Repeat([]byte{base58Alphabet[0]}, zeros)...)
	slices.Reverse(out)
	return out
}
