package signing_test

import (
	"crypto/mldsa"
	"crypto/sha256"
	"crypto/sha3"
	"crypto/x509"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
	"testing"

	"warder/internal/signing"
)

// The vectors are the first for each parameter set in table 1 of NIST's ACVP specification for ML-DSA,
// https://pages.nist.gov/ACVP/draft-celi-acvp-ml-dsa.html, as the tests of filippo.io/mldsa v1.0.0 quote it. message is the input M' of
// ML-DSA.Sign_internal, and signatureHash the SHA-256 of the deterministic signature.
var nistVectors = []struct{ algorithm, lastOfOID, seed, message, signatureHash string }{{
	"ml-dsa-44", "11", "5C624FCC1862452452D0C665840D8237F43108E5499EDCDC108FBC49D596E4B7",
	"951FDF5473A4CBA6D9E5B5DB7E79FB8173921BA5B13E9271401B8F907B8B7D5B", "DCC71A421BC6FFAFB7DF0C7F6D018A19ADA154D1E2EE360ED533CECD5DC980AD",
}, {
	"ml-dsa-65", "12", "464756A985E5DF03739D95DD309C1ED9C5B04254CC294E7E7EB9B9365EE15117",
	"491101BBA044DE6E44A63796C33CDA051BB05A60725B87AF4BA9DB940C03AC09", "8E08EA0C8DB941685B9905A73B0B57BAD3500B1F73490480B24375B41230CC04",
}, {
	"ml-dsa-87", "13", "0D58219132746BE077DFE821E9F8FD87857B28AB91D6A567E312A73E2636032C",
	"3AA49EF72D010AEC19383BA1E83EC2DD3DCC207A96FFCEB9FFA269E3E3D66400", "5049DC39045618B903C71595B3A3E07A731F95D37304623ACC98BCEF4258B4CA",
}}

func TestMLDSAMatchesNISTsVectors(t *testing.T) {
	for i, vector := range nistVectors {
		algorithm, _ := signing.ByName(vector.algorithm)
		stored, _ := hex.DecodeString("3034020100300B06096086480165030403" + vector.lastOfOID + "04228020" + vector.seed) // PKCS #8
		signer, err := algorithm.ParsePrivateKey(stored)
		if err != nil {
			t.Fatal(err)
		}
		key := signer.(*mldsa.PrivateKey)
		message, _ := hex.DecodeString(vector.message)
		input := sha3.SumSHAKE256(slices.Concat(sha3.SumSHAKE256(key.PublicKey().Bytes(), 64), message), signing.MuSize)
		signature, err := key.SignDeterministic(input, algorithm.Options())
		if got := fmt.Sprintf("%X", sha256.Sum256(signature)); err != nil || got != vector.signatureHash {
			t.Errorf("%s: the signature has the hash %s: %v", vector.algorithm, got, err)
		}
		other, _ := signing.ByName(nistVectors[(i+1)%len(nistVectors)].algorithm)
		if _, err := other.ParsePrivateKey(stored); err == nil {
			t.Errorf("%s accepts a key for %s", other.Name, algorithm.Name)
		}
	}
}

func TestASignatureOfMuIsOneOfTheMessage(t *testing.T) {
	algorithm, _ := signing.ByName("ml-dsa-44")
	key, err := algorithm.Generate()
	if err != nil {
		t.Fatal(err)
	}
	spki, _ := x509.MarshalPKIXPublicKey(key.Public())
	for _, message := range []string{"", strings.Repeat("image", 100)} {
		mu, err := signing.NewMu(spki)
		if err != nil {
			t.Fatal(err)
		}
		mu.Write([]byte(message))
		signature, _ := key.Sign(nil, mu.Sum(), algorithm.Options())
		if !algorithm.Verify(key.Public(), []byte(message), signature) || algorithm.Verify(key.Public(), []byte(message+"x"), signature) {
			t.Errorf("the signature does not cover exactly the %d bytes", len(message))
		}
	}
	if _, err := signing.NewMu(spki[:100]); err == nil {
		t.Error("NewMu accepts a part of a key")
	}
}
