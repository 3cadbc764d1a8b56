package seal

import (
	"crypto/rsa"
	"crypto/x509"
	"fmt"

	"warder/daemon/core/base/problem"
	"warder/hsm"
	"warder/internal/roca"
	"warder/keystore/kv"
)

// ErrWeakerKey means that nobody has accepted a root key that would lower the strength of the keyring.
var ErrWeakerKey = problem.Public(problem.IllegalState, "a smaller root key would weaken the whole cluster",
	problem.Hint("remove hsm.root_key_bits from that node; or add --accept-weaker-key to the rotation, the recovery, or the command that creates the join token"))

// ErrROCA means that a node's token generates keys that can be factored.
var ErrROCA = problem.Public(problem.IllegalState, "the token's RSA keys have "+roca.Flaw, problem.Hint(roca.Remedy))

// HasROCA reports whether the root key or the transport key can be factored.
func (m Member) HasROCA() bool { return hasROCA(m.Root.Public) || hasROCA(m.TransportKey) }

func hasROCA(der []byte) bool {
	parsed, _ := x509.ParsePKIXPublicKey(der)
	public, isRSA := parsed.(*rsa.PublicKey)
	return isRSA && roca.Affects(public)
}

// Bits returns the size of the key, or 0 if it is no RSA key.
func (r RootKey) Bits() int {
	parsed, _ := x509.ParsePKIXPublicKey(r.Public)
	if public, ok := parsed.(*rsa.PublicKey); ok {
		return public.N.BitLen()
	}
	return 0
}

// WeakestRootBits returns the size of the members' smallest root key, up to [hsm.RSABits]. Any one root key opens the keyring.
func WeakestRootBits(tx *kv.Tx) (int, error) {
	members, err := Members(tx)
	weakest := hsm.RSABits
	for _, member := range members {
		weakest = min(weakest, member.Root.Bits())
	}
	return weakest, err
}

// CheckStrength returns an error unless the keyring may be sealed to a node's new root key of this size.
func CheckStrength(tx *kv.Tx, node string, bits int, acceptsWeaker bool) error {
	weakest, err := WeakestRootBits(tx)
	if err != nil || bits >= weakest {
		return err
	}
	if !acceptsWeaker {
		return fmt.Errorf("%w: that of node %s would have %d bits, and the weakest so far has %d", ErrWeakerKey, node, bits, weakest)
	}
	return nil
}
