package encryption

import (
	"encoding/base64"
	"fmt"
	"strconv"
	"strings"

	"warder/daemon/core/base/problem"
)

// A ciphertext has the form of Vault's transit engine, so that programs which store or check it need no change:
//
//	"vault:v" │ version in decimal │ ":" │ base64(nonce 12 │ encrypted data │ tag 16)
const (
	ciphertextStart = "vault:v"
	overhead        = 12 + 16
)

// ErrMalformed means that a text is no ciphertext.
var ErrMalformed = problem.Public(problem.InvalidArgument, "invalid ciphertext", problem.Hint("give the whole text that the encryption has returned"))

// Ciphertext is encrypted data with the version of its key.
type Ciphertext struct {
	Version uint32
	box     []byte
}

// ParseCiphertext parses the result of [Ciphertext.String]. Its errors do not quote the text, which could be a secret.
func ParseCiphertext(text string) (Ciphertext, error) {
	rest, hasStart := strings.CutPrefix(text, ciphertextStart)
	digits, encoded, hasData := strings.Cut(rest, ":")
	number, err := strconv.ParseUint(digits, 10, 32)
	if !hasStart || !hasData || err != nil || number == 0 {
		return Ciphertext{}, fmt.Errorf("%w: it must begin with %s and the number of a version", ErrMalformed, ciphertextStart)
	}
	box, err := base64.StdEncoding.DecodeString(encoded)
	if err != nil || len(box) < overhead {
		return Ciphertext{}, fmt.Errorf("%w: it is cut off, or is not in base64", ErrMalformed)
	}
	return Ciphertext{uint32(number), box}, nil
}

func (c Ciphertext) String() string {
	return ciphertextStart + strconv.FormatUint(uint64(c.Version), 10) + ":" + base64.StdEncoding.EncodeToString(c.box)
}
