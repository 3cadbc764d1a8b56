package hsmtest

import (
	"crypto/rsa"
	_ "embed" // for testdata/primes.txt
	"errors"
	"math/big"
	"strings"
	"sync/atomic"
)

// primes are 48 primes of 1,536 bits, in hexadecimal. They are public, so keys made of them protect nothing.
//
//go:embed testdata/primes.txt
var primes string

// keysMade counts the keys that NewRSAKey has returned in this process.
var keysMade atomic.Uint32

// NewRSAKey returns an RSA-3072 key made of two known primes. It is about 50 times faster than rsa.GenerateKey, so tests use
// it as the key generator of software tokens. Keys repeat after 1,128 calls.
func NewRSAKey() (*rsa.PrivateKey, error) {
	known := strings.Fields(primes)
	pairs := len(known) * (len(known) - 1) / 2
	pair, second := int(keysMade.Add(1)-1)%pairs, 1
	for pair >= second { // pair 0 is (0, 1); 1 and 2 are (0, 2) and (1, 2); and so on
		pair -= second
		second++
	}
	p, pOK := new(big.Int).SetString(known[pair], 16)
	q, qOK := new(big.Int).SetString(known[second], 16)
	if !pOK || !qOK {
		return nil, errors.New("testdata/primes.txt is damaged")
	}
	one := big.NewInt(1)
	order := new(big.Int).Mul(new(big.Int).Sub(p, one), new(big.Int).Sub(q, one))
	key := &rsa.PrivateKey{N: new(big.Int).Mul(p, q), E: 65537, Primes: []*big.Int{p, q}}
	key.D = new(big.Int).ModInverse(big.NewInt(int64(key.E)), order)
	key.Precomputed = rsa.PrecomputedValues{ // Precompute would calculate them in constant time, which is slow
		Dp: new(big.Int).Mod(key.D, new(big.Int).Sub(p, one)), Dq: new(big.Int).Mod(key.D, new(big.Int).Sub(q, one)),
		Qinv: new(big.Int).ModInverse(q, p),
	}
	key.Precompute()
	return key, nil
}
