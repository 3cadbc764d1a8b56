package p11_test

import (
	"bytes"
	"context"
	"crypto"
	"crypto/rand"
	"crypto/sha256"
	"crypto/sha512"
	"encoding/binary"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"

	"warder/cli/agent/p11"
	"warder/hsm/hsmtest"
	"warder/internal/signing"
)

// frame encodes a call. The arguments are integers of a fixed size, and bytes.
func frame(call uint32, arguments ...any) []byte {
	var body []byte
	for _, value := range append([]any{call, uint32(0)}, arguments...) {
		body, _ = binary.Append(body, binary.BigEndian, value)
	}
	return append(binary.BigEndian.AppendUint32(make([]byte, 8), uint32(len(body))), body...)
}

// lastResult sends calls to a token with an open session, and returns the results of the last one.
func lastResult(t *testing.T, key p11.Key, calls ...[]byte) (result []byte) {
	var output bytes.Buffer
	p11.ServeConn(t.Context(), struct {
		io.Reader
		io.Writer
	}{bytes.NewReader(slices.Concat([]byte{0}, frame(10, uint64(1), uint64(4)), slices.Concat(calls...))), &output}, key)
	for output.Next(1); output.Len() > 0; {
		body := output.Next(int(binary.BigEndian.Uint32(output.Next(12)[8:])))
		result = body[8+binary.BigEndian.Uint32(body[4:]):]
	}
	return result
}

func TestMechanisms(t *testing.T) {
	const one, sha256Mechanism, mgf1 = uint64(1), uint64(0x250), uint64(2)
	image := bytes.Repeat([]byte("firmware"), 1<<17+1) // more than 1 MiB
	sum256, sum384, sum512 := sha256.Sum256(image), sha512.Sum384(image), sha512.Sum512(image)
	rsaKey, err := hsmtest.NewRSAKey()
	if err != nil {
		t.Fatal(err)
	}
	pss := func(hash, salt uint64) []uint64 { return []uint64{hash, mgf1, salt} }
	const p256, p384, pkcs1, rsaPSS = "ecdsa-p256-sha256", "ecdsa-p384-sha384", "rsa-3072-pkcs1-sha256", "rsa-3072-pss-sha256"
	for name, c := range map[string]struct {
		algorithm    string
		mechanism    uint32
		parameters   []uint64
		data, digest []byte
		refusal      string
	}{
		"ECDSA":                   {p256, 0x1041, nil, sum256[:], sum256[:], ""},
		"ECDSA_SHA256":            {p256, 0x1044, nil, image, sum256[:], ""},
		"ECDSA_SHA256 with P-384": {p384, 0x1044, nil, image, sum256[:], ""},
		"ECDSA_SHA384":            {p384, 0x1045, nil, image, sum384[:], ""},
		"ECDSA_SHA512":            {p256, 0x1046, nil, image, sum512[:], ""},
		"RSA_PKCS":                {pkcs1, 0x1, nil, []byte(signing.SHA256DigestInfo + string(sum256[:])), sum256[:], ""},
		"SHA256_RSA_PKCS":         {pkcs1, 0x40, nil, image, sum256[:], ""},
		"SHA256_RSA_PKCS_PSS":     {rsaPSS, 0x43, pss(sha256Mechanism, 32), image, sum256[:], ""},
		"the longest salt":        {rsaPSS, 0xd, pss(sha256Mechanism, 350), sum256[:], sum256[:], ""},
		"OpenSSL's max":           {rsaPSS, 0xd, pss(sha256Mechanism, 1<<64-3), sum256[:], sum256[:], ""},
		"OpenSSL's auto":          {rsaPSS, 0xd, pss(sha256Mechanism, 1<<64-2), sum256[:], sum256[:], ""},
		"max in 32 bits":          {rsaPSS, 0xd, pss(sha256Mechanism, 1<<32-3), sum256[:], sum256[:], ""},
		"too long a salt":         {rsaPSS, 0xd, pss(sha256Mechanism, 351), sum256[:], nil, "salt of 351"},
		"no salt":                 {rsaPSS, 0xd, pss(sha256Mechanism, 0), sum256[:], nil, "salt of 0"},
		"PSS with SHA-1":          {rsaPSS, 0xd, pss(0x220, 32), sum256[:], nil, "another hash"},
		"another padding":         {rsaPSS, 0x40, nil, image, nil, "another mechanism"},
	} {
		t.Run(name, func(t *testing.T) {
			algorithm, _ := signing.ByName(c.algorithm)
			var private crypto.Signer = rsaKey
			if algorithm.Curve != nil {
				private, _ = algorithm.Generate()
			}
			signatures, refusal := 0, ""
			key := p11.Key{Algorithm: algorithm, Public: private.Public(), Refused: func(err error) { refusal = err.Error() }}
			key.Sign = func(_ context.Context, digest []byte, salt int) ([]byte, error) {
				signatures++
				return private.Sign(rand.Reader, digest, signing.Algorithm{Hash: algorithm.Hash, PSS: algorithm.PSS, Salt: salt}.Options())
			}
			begin := frame(42, one, c.mechanism, c.parameters, one)
			send := func(call uint32, data []byte, room ...uint32) []byte {
				return frame(call, one, uint8(1), uint32(len(data)), data, room)
			}
			dialogues := [][][]byte{{begin, send(43, c.data, 0), send(43, c.data, 512)}}
			if len(c.data) == len(image) {
				dialogues = append(dialogues, [][]byte{begin, send(44, image[:7]), send(44, image[7:]), frame(45, one, uint32(0)), frame(45, one, uint32(512))})
			}
			for i, calls := range dialogues {
				signature := lastResult(t, key, calls...)[5:]
				if c.refusal != "" {
					if !strings.Contains(refusal, c.refusal) || signatures > 0 {
						t.Errorf("got %d signatures and %q, want %q", signatures, refusal, c.refusal)
					}
					continue
				}
				if algorithm.Curve != nil {
					signature, _ = signing.ECDSAToDER(signature)
				} else if algorithm.PSS {
					algorithm.Salt = int(min(c.parameters[2], 350))
				}
				if signatures != i+1 || !algorithm.Verify(private.Public(), c.digest, signature) {
					t.Errorf("dialogue %d: %d signatures, or an invalid one (%s)", i, signatures, refusal)
				}
			}
		})
	}
}

// FuzzServeConn checks that only whole digests reach the cluster. The end-to-end tests run real tools.
func FuzzServeConn(f *testing.F) {
	const one, ecdsa = uint64(1), uint32(0x1041)
	f.Add(slices.Concat([]byte{2}, frame(10, one, one), frame(26, one, uint32(1), uint32(0), uint8(1), uint32(8), uint64(3)), frame(27, one, uint32(4)),
		frame(24, one, one, uint32(1), uint32(0x181), uint32(99)), frame(42, one, ecdsa, one), frame(43, one, uint8(1), uint32(32), make([]byte, 32), uint32(64))))
	f.Add(slices.Concat([]byte{0}, frame(10, one, one), frame(42, one, uint32(0x1044), one), frame(44, one, uint8(1), uint32(4), []byte("code")), frame(45, one, uint32(64))))
	algorithm := signing.All()[0]
	private, err := algorithm.Generate()
	if err != nil {
		f.Fatal(err)
	}
	f.Fuzz(func(t *testing.T, input []byte) {
		key := p11.Key{Algorithm: algorithm, Public: private.Public(), Refused: func(error) {}, Sign: func(_ context.Context, digest []byte, _ int) ([]byte, error) {
			if len(digest) != 32 {
				t.Errorf("a digest has %d bytes", len(digest))
			}
			return nil, errors.New("refused")
		}}
		if p11.ServeConn(t.Context(), struct {
			io.Reader
			io.Writer
		}{bytes.NewReader(input), io.Discard}, key) == nil {
			t.Error("the connection has ended without an error")
		}
	})
}
