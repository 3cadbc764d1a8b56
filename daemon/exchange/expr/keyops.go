package expr

import (
	"crypto"
	"crypto/ecdsa"
	"encoding/asn1"
	"encoding/base64"
	"math/big"

	"warder/daemon/exchange/secretfield"
	"warder/daemon/exchange/wallet"
	"warder/daemon/exchange/wire"
)

// addKeyOperations adds the operations that sign with a private key.
func addKeyOperations(ops map[string]operation) {
	addWalletOperations(ops)
	ops["ed25519"] = operation{params: []Type{typeEd25519, Bytes}, result: Bytes, run: (*Evaluation).sign}
	ops["ecdsa_p256"] = operation{params: []Type{typeP256, Bytes}, result: Bytes, run: (*Evaluation).sign}
	ops["rsa_pkcs1"] = operation{params: []Type{typeLiteral, typeRSA, Bytes}, result: Bytes, check: checkHashName, run: signRSA}
	ops["jwt"] = operation{params: []Type{typeSigner, Bytes, Bytes}, result: Text, run: (*Evaluation).jwt}
}

// signRSA implements the operation rsa_pkcs1(hash, key, message): RSASSA-PKCS1-v1_5 (RFC 8017 section 8.2).
func signRSA(_ *Evaluation, a []Value) (Value, error) {
	hash := hashes[string(a[0].Bytes)]
	signature, err := a[1].key.Sign(nil, Digest(hash, a[2].Bytes), hash)
	return Value{Bytes: signature}, err
}

// sign implements the operations ed25519(key, message) and ecdsa_p256(key, message).
func (e *Evaluation) sign(a []Value) (Value, error) {
	key, message := a[0].key, a[1].Bytes
	if p256, ok := key.(*ecdsa.PrivateKey); ok {
		signature, err := e.signP256(p256, message)
		return Value{Bytes: signature}, err
	}
	signature, err := key.Sign(nil, message, crypto.Hash(0))
	return Value{Bytes: signature}, err
}

// signP256 returns the signature r || s, 64 bytes, of the message's SHA-256 digest (RFC 7518 section 3.4). It is deterministic
// (RFC 6979). But a message has many valid signatures, and a lease holder's client can choose another one. If the caller's
// signature is valid, signP256 returns that one, so that [broker.Call.Verify] finds it equal.
func (e *Evaluation) signP256(key *ecdsa.PrivateKey, message []byte) ([]byte, error) {
	sum := Digest(crypto.SHA256, message)
	if VerifyP256(&key.PublicKey, sum, e.CallerSignature) {
		return e.CallerSignature, nil
	}
	der, err := key.Sign(nil, sum, crypto.SHA256)
	if err != nil {
		return nil, err
	}
	var parts struct{ R, S *big.Int }
	if _, err := asn1.Unmarshal(der, &parts); err != nil {
		return nil, err
	}
	signature := make([]byte, 64)
	parts.R.FillBytes(signature[:32])
	parts.S.FillBytes(signature[32:])
	return signature, nil
}

// VerifyP256 verifies a signature r || s, 64 bytes.
func VerifyP256(key *ecdsa.PublicKey, digest, signature []byte) bool {
	if len(signature) != 64 {
		return false
	}
	r, s := new(big.Int).SetBytes(signature[:32]), new(big.Int).SetBytes(signature[32:])
	return ecdsa.Verify(key, digest, r, s)
}

// jwt implements the operation jwt(key, header, claims). It returns a signed JSON Web Token (RFC 7515 section 3.1).
func (e *Evaluation) jwt(a []Value) (Value, error) {
	for _, part := range a[1:] {
		if _, err := wire.ParseJSON(part.Bytes); err != nil {
			return Value{}, err
		}
	}
	b64 := base64.RawURLEncoding
	input := b64.EncodeToString(a[1].Bytes) + "." + b64.EncodeToString(a[2].Bytes)
	signature, err := e.sign([]Value{a[0], textValue(input)})
	return textValue(input + "." + b64.EncodeToString(signature.Bytes)), err
}

// addWalletOperations adds address(text) and address_of(key).
func addWalletOperations(ops map[string]operation) {
	ops["address"] = operation{params: []Type{Text}, result: Text, run: func(_ *Evaluation, a []Value) (Value, error) {
		address, err := secretfield.NormalizeAddress(a[0].Bytes)
		return textValue(address), err
	}}
	ops["address_of"] = operation{params: []Type{typeWallet}, result: Text, run: func(_ *Evaluation, a []Value) (Value, error) {
		return textValue(a[0].key.(wallet.Key).Address()), nil
	}}
}
