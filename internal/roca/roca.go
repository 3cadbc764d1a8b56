// Package roca recognizes the RSA keys of Infineon's flawed library, which unpatched TPMs and smart cards use (CVE-2017-15361).
package roca

import (
	"crypto/rsa"
	"math/big"
)

// Flaw and Remedy are for messages.
const (
	Flaw   = "the ROCA flaw (CVE-2017-15361), so the private key can be computed from the public one"
	Remedy = "update the firmware of the TPM or token, or use another seal"
)

// Affects reports whether the modulus is a power of 65537 modulo each prime up to 167. Fewer than one in 100 million other keys are.
func Affects(key *rsa.PublicKey) bool {
	for p := int64(3); p <= 167; p += 2 {
		residue, power := new(big.Int).Mod(key.N, big.NewInt(p)).Int64(), 65537%p
		for power != residue && power != 1 {
			power = power * 65537 % p
		}
		if power != residue && big.NewInt(p).ProbablyPrime(0) {
			return false
		}
	}
	return true
}
