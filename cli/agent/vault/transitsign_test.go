package vault_test

import (
	"context"
	"regexp"
	"strings"
	"testing"

	warderv1 "warder/api/warder/v1"
)

// signingKeys have their algorithms as their names in the cluster.
var signingKeys = map[string]string{
	"p256": "a/ECDSA_P256_SHA256", "p384": "a/ECDSA_P384_SHA384", "pkcs": "a/RSA_2048_PKCS1_SHA256", "pss": "a/RSA_3072_PSS_SHA256",
	"ed": "a/ED25519", "ml": "a/ML_DSA_44", "aes": "a/AES_256_GCM",
}

func (echoCluster) GetKey(_ context.Context, r *warderv1.GetKeyRequest) (*warderv1.GetKeyResponse, error) {
	algorithm := warderv1.KeyAlgorithm(warderv1.KeyAlgorithm_value["KEY_ALGORITHM_"+r.GetName()])
	return &warderv1.GetKeyResponse{Key: &warderv1.Key{Algorithm: algorithm, Versions: []*warderv1.KeyVersion{{Number: 1}}}}, nil
}

func (echoCluster) SignWithKey(_ context.Context, r *warderv1.SignWithKeyRequest) (*warderv1.SignWithKeyResponse, error) {
	return &warderv1.SignWithKeyResponse{Signature: r.GetDigest(), Version: 1}, nil
}

func TestAClientGetsOnlyTheSignatureThatItExpects(t *testing.T) {
	for line, pattern := range map[string]string{
		`sign/p256 {"input":"","prehashed":"false","marshaling_algorithm":"asn1"}`: `^200 .*vault:v1:47DEQpj8`,
		`sign/p384 {"input":"","hash_algorithm":"sha2-384"}`:                       `^200 .*vault:v1:OLBgp1Gs`,
		`sign/p384 {"input":""}`:                                 `^400 .*sha2-384`,
		`sign/p256/sha2-512 {"input":""}`:                        `^400 .*sha2-256`,
		`sign/p256 {"input":"","algorithm":"sha3-256"}`:          `^400 .*sha2-256`,
		`sign/pss {"input":""}`:                                  `^200`,
		`sign/pss {"input":"","signature_algorithm":"pkcs1v15"}`: `^400 .*signature_algorithm pss`,
		`sign/pss {"input":"","salt_length":"auto"}`:             `^200`,
		`sign/pss {"input":"","salt_length":32}`:                 `^200`,
		`sign/pss {"input":"","salt_length":20}`:                 `^400 .*salt_length auto, hash or 32`,
		`sign/p256 {"input":"","salt_length":20}`:                `^200`,
		`sign/p256 {"input":"","salt_length":"long"}`:            `^400 .*salt_length`,
		`sign/pss {"input":"","marshaling_algorithm":"jws"}`:     `^200 .*vault:v1:47DEQpj8HBSa-_TI[^=]{27}"`,
		`sign/pkcs {"input":""}`:                                 `^400 .*pkcs1v15`,
		`sign/p256 {"input":"","marshaling_algorithm":"der"}`:    `^400 .*marshaling_algorithm`,
		`sign/p256 {"input":"YQ==","prehashed":true}`:            `^400 .*32 bytes`,
		`sign/p256 {"input":"YQ==","prehashed":"no"}`:            `^400 .*true or false`,
		`sign/p256 {"batch_input":[{},{"input":""}]}`:            `^200 .*"missing input".*vault:v1:47DEQpj8`,
		`sign/p256 {}`: `^400 .*missing input`,
		`sign/ed {"input":"YQ==","prehashed":true}`:         `^400 .*no prehashed`,
		`sign/ml {"input":""}`:                              `^400 .*ML-DSA`,
		`sign/aes {"input":""}`:                             `^400 .*does not support signing`,
		`verify/p256 {"input":"","signature":"vault:v1:?"}`: `^400 .*base64`,
		`verify/p256 {"input":"","signature":"vault:v11:"}`: `^400 .*version`,
	} {
		path, body, _ := strings.Cut(line, " ")
		if got := askTransit(t, "PUT", path, body); !regexp.MustCompile(pattern).MatchString(got) {
			t.Errorf("%s: got %s, want %s", line, got, pattern)
		}
	}
}

func FuzzTransitSign(f *testing.F) {
	f.Add(`{"input":"YQ==","prehashed":false,"key_version":"1"}`)
	f.Fuzz(func(t *testing.T, body string) {
		if got := askTransit(t, "PUT", "sign/pss", body); !regexp.MustCompile(`"vault:v1:|"error"|^400 `).MatchString(got) {
			t.Errorf("neither a signature nor a refusal: %s", got)
		}
	})
}
