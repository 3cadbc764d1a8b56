package verify_test

import (
	"bytes"
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"slices"
	"testing"

	"warder/api/verify"
)

// FuzzCosignature checks that only the witness's own key accepts its cosignature, and only for the cosigned text and time.
func FuzzCosignature(f *testing.F) {
	const text, seconds = "log.example\n3\nAAAA\n", 1_800_000_000
	private := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	public := append([]byte{4}, private[ed25519.SeedSize:]...)
	id := sha256.Sum256(append([]byte("witness.example\n"), public...))
	signature := ed25519.Sign(private, fmt.Appendf(nil, "cosignature/v1\ntime %d\n%s", seconds, text))
	key := fmt.Sprintf("witness.example+%x+%s", id[:4], base64.StdEncoding.EncodeToString(public))
	signed := fmt.Appendf(nil, "%s\n— witness.example %s\n", text,
		base64.StdEncoding.EncodeToString(slices.Concat(id[:4], binary.BigEndian.AppendUint64(nil, seconds), signature)))
	f.Add(key, signed)
	f.Fuzz(func(t *testing.T, otherKey string, other []byte) {
		witness, err := verify.ParseWitness(otherKey)
		var cosignature verify.Cosignature
		if err == nil {
			cosignature, err = witness.Verify(other)
		}
		switch {
		case err != nil && otherKey == key && bytes.Equal(other, signed):
			t.Fatal(err)
		case err == nil && (witness.Name() != "witness.example" || cosignature.Time.Unix() != seconds || !bytes.HasPrefix(other, []byte(text+"\n"))):
			t.Fatalf("%q accepts %q", otherKey, other)
		}
	})
}
