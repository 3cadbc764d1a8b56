//go:build !cgo

package devicekey

import (
	"crypto"
	"errors"
)

// OpenURI fails, because a program without cgo cannot load a PKCS#11 module.
func OpenURI(uri string) (crypto.Signer, error) {
	_, err := parseURI(uri)
	if err != nil {
		return nil, err
	}
	return nil, errors.New("this build of warder cannot load a PKCS#11 module: install the complete program")
}
