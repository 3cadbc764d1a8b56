// Package sharefile encodes and decodes the files in which holders keep their recovery shares: text, QR code, or age file.
// An age file contains the text, so the program age can decrypt it too.
package sharefile

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"

	"filippo.io/age"
	"filippo.io/age/armor"
	"rsc.io/qr"

	"warder/api/recovery"
	"warder/internal/usertext"
)

// ErrNoIdentity means that a file is encrypted, and none of the given age identities decrypts it.
var ErrNoIdentity = errors.New("the share is encrypted, and no given age identity decrypts it")

// Text returns a page to print: the share's numbered words, below comments that say what they are for.
func Text(share recovery.Share, cluster, holder string) []byte {
	const wordsPerLine = 4
	var page bytes.Buffer
	fmt.Fprintf(&page, "# Warder recovery share %d of cluster %q, for %q. Keep it secret.\n", share.Index(), cluster, holder)
	fmt.Fprintf(&page, "# Recovery key ID: %s. Shares needed: %d. See: warder recovery --help\n", share.KeyID(), share.Threshold())
	for i, word := range share.Words() {
		if number := i + 1; number%wordsPerLine == 0 {
			fmt.Fprintf(&page, "%2d. %s\n", number, word)
		} else {
			fmt.Fprintf(&page, "%2d. %-10s", number, word)
		}
	}
	return page.Bytes()
}

// QRCode returns a PNG image of a QR code that contains the share's words.
func QRCode(share recovery.Share) ([]byte, error) {
	// QR codes store upper-case text more compactly. Level Q corrects damage to a quarter of the data.
	code, err := qr.Encode(strings.ToUpper(strings.Join(share.Words(), " ")), qr.Q)
	if err != nil {
		return nil, fmt.Errorf("encode the QR code: %w", err)
	}
	return code.PNG(), nil
}

// Encrypt encrypts the result of [Text] to a holder. It returns an age file in ASCII armor.
func Encrypt(text []byte, to age.Recipient) ([]byte, error) {
	var file bytes.Buffer
	armored := armor.NewWriter(&file)
	encrypted, err := age.Encrypt(armored, to)
	if err != nil {
		return nil, fmt.Errorf("encrypt the share: %w", err)
	}
	_, err = encrypted.Write(text)
	if err := errors.Join(err, encrypted.Close(), armored.Close()); err != nil {
		return nil, fmt.Errorf("encrypt the share: %w", err)
	}
	return file.Bytes(), nil
}

// Parse returns the shares in a text file or an age file. It returns [ErrNoIdentity] if no identity decrypts an age file.
func Parse(file []byte, identities []age.Identity) ([]recovery.Share, error) {
	text := usertext.Normalize(file)
	defer clear(text)
	switch {
	case bytes.HasPrefix(bytes.TrimSpace(text), []byte(armor.Header)):
		return parseEncrypted(armor.NewReader(bytes.NewReader(bytes.TrimSpace(text))), identities)
	case bytes.HasPrefix(file, []byte("age-encryption.org/")):
		return parseEncrypted(bytes.NewReader(file), identities)
	case bytes.HasPrefix(file, []byte("\x89PNG")):
		return nil, fmt.Errorf("%w: the file is an image: scan the QR code and give its text", recovery.ErrInvalidShare)
	}
	if bytes.IndexByte(text, 0) >= 0 {
		return nil, fmt.Errorf("%w: the file is not plain text: copy the words to a text file", recovery.ErrInvalidShare)
	}
	return recovery.ParseShares(string(text))
}

func parseEncrypted(file io.Reader, identities []age.Identity) ([]recovery.Share, error) {
	if len(identities) == 0 {
		return nil, ErrNoIdentity
	}
	decrypted, err := age.Decrypt(file, identities...)
	if _, ok := errors.AsType[*age.NoIdentityMatchError](err); ok {
		return nil, ErrNoIdentity
	}
	if err != nil {
		return nil, fmt.Errorf("decrypt the share: %w", err)
	}
	text, err := io.ReadAll(decrypted)
	if err != nil {
		return nil, fmt.Errorf("decrypt the share: %w", err)
	}
	defer clear(text)
	return recovery.ParseShares(string(usertext.Normalize(text)))
}
