package p11

import (
	"bytes"
	"context"
	"crypto"
	"crypto/sha256"
	"errors"
	"fmt"
	"hash"

	"warder/internal/signing"
)

// The mechanisms and their parameters (PKCS #11 2.40, pkcs11t.h).
const (
	ckmRSAPKCS, ckmRSAPSS, ckmSHA256RSAPKCS, ckmSHA256RSAPSS = 0x1, 0xd, 0x40, 0x43
	ckmECDSA, ckmECDSASHA256, ckmECDSASHA384, ckmECDSASHA512 = 0x1041, 0x1044, 0x1045, 0x1046
	ckmSHA256, ckgMGF1SHA256                                 = 0x250, 2
)

// mechanisms returns the key's mechanisms, each with the hash that the token computes. That is 0 if the tool sends a digest.
func (k Key) mechanisms() map[uint64]crypto.Hash {
	switch {
	case k.Algorithm.Curve != nil:
		return map[uint64]crypto.Hash{ckmECDSA: 0, ckmECDSASHA256: crypto.SHA256, ckmECDSASHA384: crypto.SHA384, ckmECDSASHA512: crypto.SHA512}
	case k.Algorithm.PSS:
		return map[uint64]crypto.Hash{ckmRSAPSS: 0, ckmSHA256RSAPSS: crypto.SHA256}
	}
	return map[uint64]crypto.Hash{ckmRSAPKCS: 0, ckmSHA256RSAPKCS: crypto.SHA256}
}

// operation is a signature between C_SignInit and its last call.
type operation struct {
	hash       hash.Hash // nil if the tool sends a digest
	saltLength int       // 0 is the usual one
}

// beginSignature reads the arguments of C_SignInit from their end, because versions of p11-kit write the start of the parameters differently.
func (k Key) beginSignature(r *request) (*operation, uint64) {
	refuse := func(format string, args ...any) (*operation, uint64) {
		k.Refused(fmt.Errorf(format, args...))
		return nil, ckrMechanismInvalid
	}
	mechanism, o, tail := r.uint32(), &operation{}, 8
	kind, has := k.mechanisms()[uint64(mechanism)]
	if !has {
		return refuse("the tool has asked for another mechanism (%#x) than those of the key's %s", mechanism, k.Algorithm.Name)
	} else if kind != 0 {
		o.hash = kind.New()
	}
	if k.Algorithm.PSS {
		tail += 24
	}
	if r.take(len(r.String) - tail); k.Algorithm.PSS {
		if r.ulong() != ckmSHA256 || r.ulong() != ckgMGF1SHA256 {
			return refuse("the tool has asked for another hash than that of the key's %s", k.Algorithm.Name)
		}
		salt := k.saltLength(r.ulong())
		if _, err := k.Algorithm.WithSalt(int(min(salt, maxFrame))); err != nil || salt == 0 {
			return refuse("the tool has asked for a salt of %d bytes, which the key's %s cannot have", salt, k.Algorithm.Name)
		} else if salt != sha256.Size {
			o.saltLength = int(salt)
		}
	}
	if r.ulong() != privateHandle {
		return nil, ckrKeyHandleInvalid
	}
	return o, ckrOK
}

// saltLength resolves the negative lengths of OpenSSL's rsa.h, which its engine for PKCS #11 can pass on as unsigned numbers of 32 or 64 bits.
func (k Key) saltLength(given uint64) uint64 {
	const auto, longest = 2, 3 // without their sign; for a signature, both mean the longest
	if negated := -given; negated == auto || negated == longest || given == 1<<32-auto || given == 1<<32-longest {
		return uint64(k.Algorithm.Bits/8 - sha256.Size - 2)
	}
	return given
}

// sign answers C_Sign, C_SignUpdate and C_SignFinal.
func (t *token) sign(ctx context.Context, s *session, call uint32, r *request, w *response) uint64 {
	o, algorithm := s.signing, t.key.Algorithm
	size := algorithm.Bits / 8
	if algorithm.Curve != nil {
		size = algorithm.Curve.Params().BitSize / 4
	}
	var data []byte
	var room uint32
	if call != callSignFinal {
		data = r.bytes()
	}
	if call != callSignUpdate {
		room = r.uint32()
	}
	switch {
	case o == nil || r.broken:
		return ckrOperationNotInitialized
	case call != callSign && o.hash == nil:
		s.signing = nil
		t.key.Refused(errors.New("the tool has sent its data in parts, which needs a mechanism that hashes"))
		return ckrFunctionFailed
	case call == callSignUpdate:
		o.hash.Write(data)
		return ckrOK
	case int64(room) < int64(size): // the tool asks for the size, which must not use up a signature
		w.AddUint8(0)
		w.AddUint32(uint32(size))
		return ckrOK
	}
	s.signing = nil
	signature, err := o.digest(algorithm, data)
	if err == nil {
		signature, err = t.key.Sign(ctx, signature, o.saltLength)
	}
	if err == nil && algorithm.Curve != nil {
		signature, err = algorithm.ECDSAFromDER(signature)
	}
	if err != nil {
		t.key.Refused(err)
		return ckrFunctionFailed
	}
	w.AddUint8(1)
	w.sized(signature)
	return ckrOK
}

// digest returns what the cluster signs, after the last data. ECDSA reads a digest as a number of at most the key's size (FIPS 186-5,
// section 6.4.1). So a P-384 key can sign a SHA-256 digest with zeros before it.
func (o *operation) digest(algorithm signing.Algorithm, data []byte) ([]byte, error) {
	size, hasPrefix := algorithm.Hash.Size(), true
	if o.hash != nil {
		o.hash.Write(data)
		data = o.hash.Sum(nil)
	}
	if algorithm.Curve != nil && len(data) >= sha256.Size && len(data) <= 2*sha256.Size {
		data = append(make([]byte, max(0, size-len(data))), data...)[:size]
	} else if algorithm.Bits > 0 && !algorithm.PSS && o.hash == nil {
		data, hasPrefix = bytes.CutPrefix(data, []byte(signing.SHA256DigestInfo))
	}
	if !hasPrefix || len(data) != size {
		return nil, errors.New("the tool has not sent a SHA-256 digest, which for CKM_RSA_PKCS must be in a DigestInfo")
	}
	return data, nil
}
