// Package rocatest has RSA keys like those of Infineon's flawed library (CVE-2017-15361).
package rocatest

import (
	"crypto/rsa"
	_ "embed" // for primes.txt
	"math/big"
	"strings"
)

// Primes has three primes of 1,536 bits in hexadecimal, one on each line. Each is k·M + (65537^a mod M) for random k and a, where M is the
// product of the first 126 primes.
//
//go:embed primes.txt
var Primes string

// NewKey returns the key of the first two primes.
func NewKey() (*rsa.PrivateKey, error) {
	key, order := &rsa.PrivateKey{N: big.NewInt(1), E: 65537}, big.NewInt(1)
	for _, text := range strings.Fields(Primes)[:2] {
		prime, _ := new(big.Int).SetString(text, 16)
		key.Primes = append(key.Primes, prime)
		key.N.Mul(key.N, prime)
		order.Mul(order, new(big.Int).Sub(prime, big.NewInt(1)))
	}
	key.D = new(big.Int).ModInverse(big.NewInt(int64(key.E)), order)
	key.Precompute()
	return key, key.Validate()
}
