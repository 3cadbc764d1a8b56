package mcuboot_test

import (
	"bytes"
	"os"
	"testing"

	"warder/internal/mcuboot"
	"warder/internal/signing"
)

// FuzzParse checks that a signature changes nothing of what was approved. imgtool has made the seeds.
func FuzzParse(f *testing.F) {
	for _, path := range []string{"testdata/padded.bin", "../../deploy/demo/meter-1.2.bin"} {
		file, err := os.ReadFile(path)
		if _, invalid := mcuboot.Parse(file); err != nil || invalid != nil {
			f.Fatal(err, invalid)
		}
		f.Add(file)
	}
	f.Fuzz(func(t *testing.T, file []byte) {
		image, err := mcuboot.Parse(file)
		if err != nil {
			return
		}
		signed, err := image.WithSignature(signing.All()[0], []byte("key"), []byte("signature"))
		if err != nil {
			return
		}
		if again, err := mcuboot.Parse(signed); err != nil || !bytes.Equal(again.Signed, image.Signed) || !bytes.Contains(again.Rest, []byte("signature")) {
			t.Errorf("the signed image differs (%v)", err)
		}
	})
}
