package seal

import (
	"context"

	"warder/hsm"
)

// Custody lets a product use keys with custody "hsm". It gives no access to the HSM's root key or node key, and cannot export the
// custody key.
type Custody struct {
	token func() (hsm.Token, error)
	id    func(context.Context) (hsm.KEKID, error)
}

// NewCustody returns the operations of the custody key with this ID, in this HSM.
func NewCustody(token func() (hsm.Token, error), id func(context.Context) (hsm.KEKID, error)) Custody {
	return Custody{token, id}
}

func (c Custody) open(ctx context.Context) (hsm.Token, hsm.KEKID, error) {
	id, err := c.id(ctx)
	if err != nil {
		return nil, id, err
	}
	token, err := c.token()
	return token, id, err
}

// Wrap lets the HSM encrypt a private key in PKCS #8. If pkcs8 is empty, the HSM generates the key.
func (c Custody) Wrap(ctx context.Context, algorithm hsm.SigningAlgorithm, pkcs8 []byte) (hsm.WrappedKey, error) {
	token, id, err := c.open(ctx)
	if err != nil {
		return hsm.WrappedKey{}, err
	}
	if len(pkcs8) == 0 {
		return token.GenerateWrapped(ctx, id, algorithm)
	}
	if importer, canImport := token.(hsm.KeyImporter); canImport {
		return importer.ImportWrapped(ctx, id, algorithm, pkcs8)
	}
	return hsm.WrappedKey{}, hsm.ErrMechanism
}

// Sign lets the HSM sign with a wrapped key.
func (c Custody) Sign(ctx context.Context, key hsm.WrappedKey, input []byte) ([]byte, error) {
	token, id, err := c.open(ctx)
	if err != nil {
		return nil, err
	}
	return token.SignWrapped(ctx, id, key, input)
}
