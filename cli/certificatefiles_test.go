package cli_test

import (
	"bytes"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/base64"
	"encoding/binary"
	"encoding/pem"
	"slices"
	"strings"
	"testing"

	"warder/cli/internal/input"
)

func FuzzCertificateFiles(f *testing.F) {
	read := func(file []byte) (string, error) {
		return (&input.Reader{Stdin: bytes.NewReader(file)}).ReadCertificates("-")
	}
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	certificate, err := x509.CreateCertificate(rand.Reader, &x509.Certificate{}, &x509.Certificate{}, key.Public(), key)
	if err != nil {
		f.Fatal(err)
	}
	want := string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate}))
	open := func(tag byte, parts ...[]byte) []byte {
		return slices.Concat([]byte{tag, 0x80}, slices.Concat(parts...), []byte{0, 0})
	}
	padded := func(tag byte, parts ...[]byte) []byte {
		content := slices.Concat(parts...)
		return append(binary.BigEndian.AppendUint32([]byte{tag, 0x84}, uint32(len(content))), content...)
	}
	bundle := func(value func(byte, ...[]byte) []byte) []byte {
		const pkcs7 = "\x06\x09\x2a\x86\x48\x86\xf7\x0d\x01\x07"
		signed := value(0x30, []byte{2, 1, 1}, value(0x31), value(0x30, []byte(pkcs7+"\x01")), value(0xa0, certificate, certificate), value(0x31))
		return value(0x30, []byte(pkcs7+"\x02"), value(0xa0, signed))
	}
	for content, count := range map[string]int{string(bundle(open)): 2, string(bundle(padded)): 2, string(certificate): 1} {
		text := base64.StdEncoding.EncodeToString([]byte(content))
		labelled := string(pem.EncodeToMemory(&pem.Block{Type: "PKCS7", Bytes: []byte(content)}))
		for _, file := range []string{content, labelled, text, "\ufeff" + text[:64] + " \r\n" + text[64:] + "\r\n"} {
			if got, err := read([]byte(file)); got != strings.Repeat(want, count) {
				f.Errorf("%.30q: got %q, %v", file, got, err)
			}
			f.Add([]byte(file))
		}
		for size := range len(content) {
			if _, err := read([]byte(content[:size])); err == nil {
				f.Errorf("%d of %d bytes count as a whole file", size, len(content))
			}
		}
	}
	f.Add(bytes.Repeat([]byte{0x30, 0x80}, 1000))
	f.Add([]byte("\x30\x88\xff\xff\xff\xff\xff\xff\xff\xff"))
	f.Fuzz(func(t *testing.T, file []byte) {
		if text, err := read(file); err == nil {
			if again, err := read([]byte(text)); again != text {
				t.Errorf("%q became %q: %v", text, again, err)
			}
		}
	})
}
