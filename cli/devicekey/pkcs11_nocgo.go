//go:build !cgo

package devicekey

import (
	"cmp"
	"crypto"
	"errors"
)

// OpenURI fails, because a program without cgo cannot load a PKCS#11 module.
func OpenURI(uri string) (crypto.Signer, error) {
	_, err := parseURI(uri)
	return nil, cmp.Or(err, errors.New("this build of warder cannot load a PKCS#11 module: install the complete program"))
}
