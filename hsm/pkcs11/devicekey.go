package pkcs11

import (
	"cmp"
	"crypto"
	"crypto/ecdsa"
	"crypto/rsa"
	"errors"
	"math/big"

	p11 "github.com/miekg/pkcs11"

	"warder/hsm"
	"warder/internal/signing"
)

// p256 is the algorithm of the node's key, and of the device key with which a module is probed.
var p256, _ = signing.ByName(hsm.ECDSAP256SHA256)

// wrappedKey is a device key: its public key, and its private key wrapped under a KEK.
type wrappedKey struct {
	algorithm signing.Algorithm
	public    crypto.PublicKey
	blob      []byte
}

// wrappable returns the algorithm of a device key that a module may be able to wrap.
func (e *engine) wrappable(name hsm.SigningAlgorithm) (signing.Algorithm, error) {
	algorithm, ok := signing.ByName(name)
	if !ok || name == hsm.Ed25519 || algorithm.IsMLDSA() {
		return algorithm, e.errorf(hsm.ErrMechanism, "cannot wrap %.40q keys: use %q, or custody level sealed", name, hsm.ECDSAP256SHA256)
	}
	return algorithm, nil
}

func keyTypeOf(algorithm signing.Algorithm) uint {
	if algorithm.Curve != nil {
		return p11.CKK_EC
	}
	return p11.CKK_RSA
}

// createWrappedKey generates a device key and wraps it. No object stays on the token.
func (e *engine) createWrappedKey(s *session, kek p11.ObjectHandle, algorithm signing.Algorithm) (key wrappedKey, err error) {
	spec := ecPairSpec(algorithm)
	if algorithm.Bits > 0 {
		spec = pairSpec{
			what: "private RSA key", mechanism: p11.CKM_RSA_PKCS_KEY_PAIR_GEN, keyType: p11.CKK_RSA,
			public:  []*p11.Attribute{attr(p11.CKA_MODULUS_BITS, algorithm.Bits), attr(p11.CKA_PUBLIC_EXPONENT, []byte{1, 0, 1}), attr(p11.CKA_VERIFY, true)},
			private: []*p11.Attribute{attr(p11.CKA_SIGN, true), attr(p11.CKA_DECRYPT, false), attr(p11.CKA_UNWRAP, false)},
		}
	}
	spec.extractable = true
	pair, err := e.generatePair(s, spec)
	if err != nil {
		return key, err
	}
	if key.algorithm = algorithm; algorithm.Bits > 0 {
		key.public, err = e.rsaPublic(s, pair.public)
	} else {
		key.public, err = e.ecPublic(s, pair.public, algorithm.Curve)
	}
	if err == nil {
		key.blob, err = e.ctx.WrapKey(s.handle, e.wrap.mechanisms(), kek, pair.private)
	}
	return key, errors.Join(err, e.destroyObjects(s, pair.public, pair.private))
}

// wrapForeignKey wraps a private key that was generated elsewhere. No object stays on the token.
func (e *engine) wrapForeignKey(s *session, kek p11.ObjectHandle, algorithm signing.Algorithm, private crypto.Signer) (wrappedKey, error) {
	key := wrappedKey{algorithm: algorithm, public: private.Public()}
	template, err := e.privateKeyTemplate(key, true)
	if err != nil {
		return key, err
	}
	switch private := private.(type) {
	case *ecdsa.PrivateKey:
		value, err := private.Bytes()
		if err != nil {
			return key, err
		}
		template = append(template, attr(p11.CKA_EC_PARAMS, algorithm.CurveOID()), attr(p11.CKA_VALUE, value))
	case *rsa.PrivateKey:
		for kind, value := range map[uint]*big.Int{
			p11.CKA_MODULUS: private.N, p11.CKA_PUBLIC_EXPONENT: big.NewInt(int64(private.E)), p11.CKA_PRIVATE_EXPONENT: private.D,
			p11.CKA_PRIME_1: private.Primes[0], p11.CKA_PRIME_2: private.Primes[1],
			p11.CKA_EXPONENT_1: private.Precomputed.Dp, p11.CKA_EXPONENT_2: private.Precomputed.Dq, p11.CKA_COEFFICIENT: private.Precomputed.Qinv,
		} {
			if value == nil {
				return key, e.errorf(hsm.ErrBadInput, "an RSA key must have two primes")
			}
			template = append(template, attr(kind, value.Bytes()))
		}
	}
	handle, err := e.ctx.CreateObject(s.handle, template)
	if err != nil {
		return key, err
	}
	key.blob, err = e.ctx.WrapKey(s.handle, e.wrap.mechanisms(), kek, handle)
	return key, errors.Join(err, e.destroyObjects(s, handle))
}

// privateKeyTemplate returns the attributes of a device key that exists only until the session closes.
func (e *engine) privateKeyTemplate(key wrappedKey, extractable bool) (template []*p11.Attribute, err error) {
	template = []*p11.Attribute{
		attr(p11.CKA_CLASS, p11.CKO_PRIVATE_KEY), attr(p11.CKA_KEY_TYPE, keyTypeOf(key.algorithm)), attr(p11.CKA_TOKEN, false),
		attr(p11.CKA_PRIVATE, true), attr(p11.CKA_SENSITIVE, true), attr(p11.CKA_EXTRACTABLE, extractable), attr(p11.CKA_SIGN, true),
	}
	var public []byte
	switch key := key.public.(type) {
	case *ecdsa.PublicKey:
		public, err = key.Bytes()
	case *rsa.PublicKey:
		public, template = key.N.Bytes(), append(template, attr(p11.CKA_DECRYPT, false), attr(p11.CKA_UNWRAP, false))
	}
	if e.unwrap == unwrapWithPoint {
		template = append(template, attr(netscapeDB, public))
	}
	return template, err
}

// unwrapKey decrypts a device key inside the HSM. The resulting key is not extractable and exists only until the session closes.
func (e *engine) unwrapKey(s *session, kek p11.ObjectHandle, key wrappedKey) (p11.ObjectHandle, error) {
	template, err := e.privateKeyTemplate(key, false)
	if err != nil {
		return 0, err
	}
	handle, err := e.ctx.UnwrapKey(s.handle, e.wrap.mechanisms(), kek, key.blob, template)
	if err != nil {
		return 0, err
	}
	return handle, e.checkProtection(s, "device key", handle, false)
}

// signDigest signs a precomputed digest with an unwrapped key.
func (e *engine) signDigest(s *session, key p11.ObjectHandle, algorithm signing.Algorithm, digest []byte) ([]byte, error) {
	mechanism := p11.NewMechanism(p11.CKM_RSA_PKCS, nil)
	switch {
	case algorithm.Curve != nil:
		return e.signECDSA(s, key, digest)
	case algorithm.PSS:
		mechanism = p11.NewMechanism(p11.CKM_RSA_PKCS_PSS, p11.NewPSSParams(p11.CKM_SHA256, p11.CKG_MGF1_SHA256, uint(cmp.Or(algorithm.Salt, hsm.DigestSize))))
	default:
		digest = append([]byte(signing.SHA256DigestInfo), digest...)
	}
	if err := e.ctx.SignInit(s.handle, []*p11.Mechanism{mechanism}, key); err != nil {
		return nil, err
	}
	return e.ctx.Sign(s.handle, digest)
}

// signAndVerify signs with a key that was just unwrapped, and verifies the signature. This shows that the wrapped private key
// belongs to the public key.
func (e *engine) signAndVerify(s *session, handle p11.ObjectHandle, key wrappedKey, digest []byte) ([]byte, error) {
	signature, err := e.signDigest(s, handle, key.algorithm, digest)
	if err != nil {
		return nil, err
	}
	if !key.algorithm.Verify(key.public, digest, signature) {
		return nil, e.errorf(hsm.ErrBadInput, "the wrapped private key does not belong to the device's public key: restore the record from a backup")
	}
	return signature, nil
}

// tryUnwrap checks that the module can sign with a wrapped key.
func (e *engine) tryUnwrap(s *session, kek p11.ObjectHandle, key wrappedKey) error {
	handle, err := e.unwrapKey(s, kek, key)
	if err != nil {
		return err
	}
	_, err = e.signAndVerify(s, handle, key, key.algorithm.Input([]byte("probe")))
	return errors.Join(err, e.destroyObjects(s, handle))
}
