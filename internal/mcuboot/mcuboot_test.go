package mcuboot_test

import (
	"bytes"
	"crypto"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"errors"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"warder/internal/ihex"
	"warder/internal/mcuboot"
	"warder/internal/signing"
)

// zeroKey has signed the images in testdata/signed; see testdata/make-images.
var zeroKey = ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func read(name string) []byte { return must(os.ReadFile("testdata/" + name)) }

func newKey(name string) crypto.Signer {
	algorithm, _ := signing.ByName(name)
	return must(algorithm.Generate())
}

// sign does the work of the node and of the command.
func sign(file mcuboot.File, private crypto.Signer) ([]byte, error) {
	key, err := mcuboot.ParseKey(must(x509.MarshalPKIXPublicKey(private.Public())), file.Scheme)
	if err != nil {
		return nil, err
	}
	image, err := must(mcuboot.Parse(file.Signed)).WithSigner(key)
	if err != nil {
		return nil, err
	}
	algorithm := signing.All()[slices.IndexFunc(signing.All(), func(a signing.Algorithm) bool { return a.Fits(private.Public()) })]
	return file.WithSignature(key, must(private.Sign(rand.Reader, key.Input(image), algorithm.Options())))
}

func wantError(t *testing.T, what string, err error, text string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), text) {
		t.Errorf("%s: got %v, want %q", what, err, text)
	}
}

func sameContent(a, b []byte) bool {
	if ihex.Is(a) && ihex.Is(b) {
		return reflect.DeepEqual(must(ihex.Parse(a)), must(ihex.Parse(b)))
	}
	return bytes.Equal(a, b)
}

func TestResultEqualsThatOfImgtool(t *testing.T) {
	for _, entry := range must(os.ReadDir("testdata/signed")) {
		want := read("signed/" + entry.Name())
		for _, input := range [][]byte{read(entry.Name()), want} {
			file := must(mcuboot.Load(input))
			if got, err := sign(file, zeroKey); errors.Join(err, file.Check()) != nil || !sameContent(got, want) {
				t.Errorf("%s differs (%v):\n%q\n%q", entry.Name(), err, got, want)
			}
		}
	}
}

func TestConversions(t *testing.T) {
	for name, address := range map[string]int64{"plain": 0xfff0, "confirmed": 0xc000} {
		file := must(mcuboot.Load(read(name + ".bin")))
		if err := file.ToHex(-1); !errors.Is(err, mcuboot.ErrAddress) {
			t.Errorf("%s without an address: %v", name, err)
		}
		wantError(t, name, file.ToHex(1<<32-100), "within 4 GiB")
		if err := file.ToHex(address); err != nil || !sameContent(must(sign(file, zeroKey)), read("signed/"+name+".hex")) {
			t.Errorf("%s differs from imgtool's HEX (%v)", name, err)
		}
	}
	fixed := must(mcuboot.Load(read("rom-fixed.bin")))
	if err := fixed.ToHex(-1); err != nil || must(ihex.Parse(must(sign(fixed, zeroKey)))).Segments[0].Address != 0x1fff0 {
		t.Errorf("an image with --rom-fixed has another address (%v)", err)
	}
	plain := must(mcuboot.Load(read("plain.hex")))
	if err := plain.ToBinary(); err != nil || !bytes.Equal(must(sign(plain, zeroKey)), read("signed/plain.bin")) {
		t.Errorf("the binary differs from imgtool's (%v)", err)
	}
	padded := must(mcuboot.Load(read("erased-zero.hex")))
	wantError(t, "padded HEX as a binary", padded.ToBinary(), "has a gap")
}

func TestEachChangedByteIsRefused(t *testing.T) {
	for _, name := range []string{"protected.bin", "sha384.bin", "pure.bin"} {
		data := read(name)
		for at := range must(mcuboot.Parse(data)).Signed {
			data[at] ^= 1
			if _, err := mcuboot.Load(data); err == nil {
				t.Errorf("%s is accepted with another byte at %d", name, at)
			}
			data[at] ^= 1
		}
	}
}

func TestRefusalsNameTheirCause(t *testing.T) {
	plain := read("plain.bin")
	tlvs := len(must(mcuboot.Parse(plain)).Signed)
	merged := ihex.File{Segments: []ihex.Segment{{Data: []byte("a boot loader")}, {Address: 0xc000, Data: plain}}}
	for cause, data := range map[string][]byte{
		"--encrypt": read("encrypted.bin"), "--compression": read("compressed.bin"), "--endian big": read("big-endian.bin"),
		"damaged":       bytes.Replace(plain, []byte("text"), []byte("test"), 1),
		"merged file":   merged.Encode(),
		"no data":       []byte(":00000001FF\n"),
		"0 hashes":      slices.Concat(plain[:tlvs], []byte{7, 0x69, 4, 0}),
		"TLV 0x26":      slices.Concat(plain[:tlvs], []byte{7, 0x69, 44, 0}, plain[tlvs+4:], []byte{0x26, 0, 0, 0}),
		"TLVs are miss": plain[:len(plain)-1],
	} {
		_, err := mcuboot.Load(data)
		wantError(t, cause, err, cause)
	}
	for name, option := range map[string]string{"sha384.bin": "--sha 384", "sha512.bin": "--sha 512", "pure.bin": "--pure"} {
		_, err := sign(must(mcuboot.Load(read(name))), newKey("ecdsa-p256-sha256"))
		wantError(t, name, err, option)
	}
	key := must(mcuboot.ParseKey(must(x509.MarshalPKIXPublicKey(zeroKey.Public())), mcuboot.Default))
	if _, err := must(mcuboot.Load(plain)).WithSignature(key, ed25519.Sign(zeroKey, plain)); !errors.Is(err, mcuboot.ErrSignature) {
		t.Errorf("with a wrong signature: %v", err)
	}
}

func TestJoinedImagesAreRefused(t *testing.T) {
	plain, room := read("plain.bin"), bytes.Repeat([]byte{0xff}, 501)
	for _, joined := range [][]byte{
		slices.Concat(plain, plain), slices.Concat(read("signed/plain.bin"), plain), slices.Concat(plain, room, read("protected.bin")),
		slices.Concat(read("padded.bin"), read("encrypted.bin")),
	} {
		for _, data := range [][]byte{joined, ihex.File{Segments: []ihex.Segment{{Data: joined}}}.Encode()} {
			if _, err := mcuboot.Load(data); !errors.Is(err, mcuboot.ErrMerged) {
				t.Errorf("%d bytes: got %v", len(data), err)
			}
		}
	}
	if _, err := mcuboot.Load(slices.Concat(plain, room, plain[:4], room)); err != nil {
		t.Errorf("with only a header's magic in other data: %v", err)
	}
}

func TestSignatureStaysOutOfTheTrailer(t *testing.T) {
	const growth, room = 104, 3140
	for _, name := range []string{"nearly-full.bin", "nearly-full.hex"} {
		for size, want := range map[int64]error{0: mcuboot.ErrTrailer, room - growth + 1: mcuboot.ErrTrailer, room - growth: nil} {
			file := must(mcuboot.Load(read(name)))
			file.TrailerSize = size
			if _, err := sign(file, zeroKey); !errors.Is(err, want) || !errors.Is(file.Check(), want) {
				t.Errorf("%s with a trailer of %d bytes: got %v, want %v", name, size, err, want)
			}
		}
	}
	if _, err := sign(must(mcuboot.Load(read("full.bin"))), newKey("ecdsa-p256-sha256")); !errors.Is(err, mcuboot.ErrTrailer) {
		t.Errorf("a longer signature in a full slot: %v", err)
	}
	plain := read("plain.bin")
	neighbour := ihex.File{Segments: []ihex.Segment{{Data: plain}, {Address: int64(len(plain)) + growth - 1, Data: []byte("settings")}}}
	for _, data := range [][]byte{neighbour.Encode(), slices.Concat(plain, bytes.Repeat([]byte("more"), growth))} {
		wantError(t, "data after the image", must(mcuboot.Load(data)).Check(), "no room")
	}
}

func TestPaddedSignatureStaysPadded(t *testing.T) {
	input, key := read("pad-sig.bin"), newKey("ecdsa-p256-sha256")
	for range 10 { // most signatures need padding
		if got := must(sign(must(mcuboot.Load(input)), key)); len(got) != len(input) {
			t.Errorf("got %d bytes, want %d", len(got), len(input))
		}
	}
}

// FuzzParse checks that a signature changes nothing of what was approved, except for the boot record.
func FuzzParse(f *testing.F) {
	for _, path := range must(filepath.Glob("testdata/*.???")) {
		f.Add(must(os.ReadFile(path)), true)
	}
	f.Fuzz(func(t *testing.T, data []byte, asHex bool) {
		file, err := mcuboot.Load(data)
		if err != nil || asHex && file.ToHex(0xc000) != nil {
			return
		}
		signed, err := sign(file, zeroKey)
		if errors.Is(err, mcuboot.ErrSignature) {
			t.Fatal(err)
		} else if err != nil {
			return
		}
		again := must(mcuboot.Load(signed))
		if again.Version != file.Version || again.SecurityCounter != file.SecurityCounter || !file.HasBootRecord() && !bytes.Equal(again.Signed, file.Signed) {
			t.Error("the signed image differs")
		}
	})
}

func TestASignedImageNamesItsBootLoader(t *testing.T) {
	for _, c := range []struct{ image, key, want string }{
		{"full-key.bin", "ecdsa-p256-sha256", ""},
		{"full-key.bin", "ed25519", "signed with ECDSA, but this key needs a boot loader for Ed25519"},
		{"full-key.bin", "ecdsa-p384-sha384", "needs a boot loader for SHA-384"},
		{"signed/plain.bin", "ecdsa-p256-sha256", "signed with Ed25519"},
		{"signed/sha512.bin", "ed25519", ""},
		{"plain.bin", "ecdsa-p384-sha384", ""}, // it is unsigned
	} {
		file := must(mcuboot.Load(read(c.image)))
		key := must(mcuboot.ParseKey(must(x509.MarshalPKIXPublicKey(newKey(c.key).Public())), file.Scheme))
		if err := key.CheckBootLoader(file.SignatureTLV(), file.Scheme); c.want != "" {
			wantError(t, c.image, err, c.want)
		} else if err != nil {
			t.Errorf("%s with %s: %v", c.image, c.key, err)
		}
	}
}
