package broker

import (
	"crypto"
	"crypto/ecdsa"
	"encoding/asn1"
	"encoding/base64"
	"math/big"
)

// addKeyOperations adds the operations that sign with a private key.
func addKeyOperations(ops map[string]operation) {
	addWalletOperations(ops)
	ops["ed25519"] = operation{params: []valueType{typeEd25519, typeBytes}, result: typeBytes, run: (*evaluation).sign}
	ops["ecdsa_p256"] = operation{params: []valueType{typeP256, typeBytes}, result: typeBytes, run: (*evaluation).sign}
	ops["rsa_pkcs1"] = operation{params: []valueType{typeLiteral, typeRSA, typeBytes}, result: typeBytes, check: checkHashName, run: signRSA}
	ops["jwt"] = operation{params: []valueType{typeSigner, typeBytes, typeBytes}, result: typeText, run: (*evaluation).jwt}
}

// signRSA implements the operation rsa_pkcs1(hash, key, message): RSASSA-PKCS1-v1_5 (RFC 8017 section 8.2).
func signRSA(_ *evaluation, a []value) (value, error) {
	hash := hashes[string(a[0].bytes)]
	signature, err := a[1].key.Sign(nil, digest(hash, a[2].bytes), hash)
	return value{bytes: signature}, err
}

// sign implements the operations ed25519(key, message) and ecdsa_p256(key, message).
func (e *evaluation) sign(a []value) (value, error) {
	key, message := a[0].key, a[1].bytes
	if p256, ok := key.(*ecdsa.PrivateKey); ok {
		signature, err := e.signP256(p256, message)
		return value{bytes: signature}, err
	}
	signature, err := key.Sign(nil, message, crypto.Hash(0))
	return value{bytes: signature}, err
}

// signP256 returns the signature r || s, 64 bytes, of the message's SHA-256 digest (RFC 7518 section 3.4). It is deterministic
// (RFC 6979). But a message has many valid signatures, and a lease holder's client can choose another one. If the caller's
// signature is valid, signP256 returns that one, so that [Call.Verify] finds it equal.
func (e *evaluation) signP256(key *ecdsa.PrivateKey, message []byte) ([]byte, error) {
	sum := digest(crypto.SHA256, message)
	if verifyP256(&key.PublicKey, sum, e.callerSignature) {
		return e.callerSignature, nil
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

// verifyP256 verifies a signature r || s, 64 bytes.
func verifyP256(key *ecdsa.PublicKey, digest, signature []byte) bool {
	if len(signature) != 64 {
		return false
	}
	r, s := new(big.Int).SetBytes(signature[:32]), new(big.Int).SetBytes(signature[32:])
	return ecdsa.Verify(key, digest, r, s)
}

// jwt implements the operation jwt(key, header, claims). It returns a signed JSON Web Token (RFC 7515 section 3.1).
func (e *evaluation) jwt(a []value) (value, error) {
	for _, part := range a[1:] {
		if _, err := indexJSON(part.bytes); err != nil {
			return value{}, err
		}
	}
	b64 := base64.RawURLEncoding
	input := b64.EncodeToString(a[1].bytes) + "." + b64.EncodeToString(a[2].bytes)
	signature, err := e.sign([]value{a[0], textValue(input)})
	return textValue(input + "." + b64.EncodeToString(signature.bytes)), err
}

// addWalletOperations adds address(text) and address_of(key).
func addWalletOperations(ops map[string]operation) {
	ops["address"] = operation{params: []valueType{typeText}, result: typeText, run: func(_ *evaluation, a []value) (value, error) {
		address, err := normalizeAddress(a[0].bytes)
		return textValue(address), err
	}}
	ops["address_of"] = operation{params: []valueType{typeWallet}, result: typeText, run: func(_ *evaluation, a []value) (value, error) {
		return textValue(a[0].key.(walletKey).address()), nil
	}}
}
