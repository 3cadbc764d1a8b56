//go:build cgo

package devicekey

import (
	"crypto"
	"crypto/ecdsa"
	"encoding/asn1"
	"errors"
	"fmt"
	"slices"
	"strings"

	p11 "github.com/miekg/pkcs11"

	"warder/internal/signing"
	"warder/internal/usertext"
)

// OpenURI returns the ECDSA key that a PKCS#11 URI names. The token must also have its public key.
func OpenURI(uri string) (crypto.Signer, error) {
	attributes, err := parseURI(uri)
	if err != nil {
		return nil, err
	}
	key := signer{sign: func(digest []byte) (der []byte, err error) {
		err = withObject(attributes, p11.CKO_PRIVATE_KEY, func(module *p11.Ctx, session p11.SessionHandle, private p11.ObjectHandle) error {
			if err := module.SignInit(session, []*p11.Mechanism{p11.NewMechanism(p11.CKM_ECDSA, nil)}, private); err != nil {
				return err
			}
			raw, err := module.Sign(session, digest)
			if err == nil {
				der, err = signing.ECDSAToDER(raw)
			}
			return err
		})
		return der, err
	}}
	err = withObject(attributes, p11.CKO_PUBLIC_KEY, func(module *p11.Ctx, session p11.SessionHandle, public p11.ObjectHandle) error {
		values, err := module.GetAttributeValue(session, public, []*p11.Attribute{p11.NewAttribute(p11.CKA_EC_PARAMS, nil), p11.NewAttribute(p11.CKA_EC_POINT, nil)})
		for _, algorithm := range signing.All() {
			if err == nil && algorithm.Curve != nil && slices.Equal(algorithm.CurveOID(), values[0].Value) {
				point := values[1].Value // some modules leave out the OCTET STRING around it
				if len(point) != algorithm.Curve.Params().BitSize/4+1 {
					_, _ = asn1.Unmarshal(point, &point) // the next line refuses what remains after an error
				}
				key.public, err = ecdsa.ParseUncompressedPublicKey(algorithm.Curve, point)
				return err
			}
		}
		return errors.New("the key is not on P-256 or P-384")
	})
	return key, err
}

// withObject logs in to the URI's token, and finds its only object of a class.
func withObject(uri map[string]string, class uint, use func(*p11.Ctx, p11.SessionHandle, p11.ObjectHandle) error) (err error) {
	oneAtATime.Lock()
	defer oneAtATime.Unlock()
	defer func() {
		if err != nil {
			err = fmt.Errorf("PKCS#11 module %s: %w", uri["module-path"], err)
		}
	}()
	module := p11.New(uri["module-path"])
	if module == nil {
		return errors.New("cannot load it")
	}
	defer module.Destroy()
	if err := module.Initialize(); err != nil {
		return err
	}
	defer func() { _ = module.Finalize() }() // it closes the session
	session, err := logIn(module, uri)
	if err != nil {
		return err
	}
	template := []*p11.Attribute{p11.NewAttribute(p11.CKA_CLASS, class)}
	for name, kind := range map[string]uint{"object": p11.CKA_LABEL, "id": p11.CKA_ID} {
		if uri[name] != "" {
			template = append(template, p11.NewAttribute(kind, uri[name]))
		}
	}
	if err := module.FindObjectsInit(session, template); err != nil {
		return err
	}
	found, _, err := module.FindObjects(session, 2)
	if err := errors.Join(err, module.FindObjectsFinal(session)); err != nil {
		return err
	} else if len(found) != 1 {
		return errors.New("the URI must name exactly one private key and its public key")
	}
	return use(module, session, found[0])
}

func logIn(module *p11.Ctx, uri map[string]string) (p11.SessionHandle, error) {
	slots, err := module.GetSlotList(true)
	slots = slices.DeleteFunc(slots, func(slot uint) bool {
		info, err := module.GetTokenInfo(slot)
		differs := func(name, value string) bool { return uri[name] != "" && uri[name] != value }
		return err != nil || info.Flags&p11.CKF_TOKEN_INITIALIZED == 0 ||
			differs("token", info.Label) || differs("serial", info.SerialNumber) || differs("model", info.Model) || differs("manufacturer", info.ManufacturerID)
	})
	if err != nil || len(slots) != 1 {
		return 0, errors.Join(err, fmt.Errorf("the URI matches %d tokens instead of one", len(slots)))
	}
	session, err := module.OpenSession(slots[0], p11.CKF_SERIAL_SESSION)
	if err != nil || uri["pin-source"] == "" {
		return session, err
	}
	pin, err := usertext.ReadFile(strings.TrimPrefix(uri["pin-source"], "file:"))
	if err != nil {
		return session, err
	}
	if info, err := module.GetTokenInfo(slots[0]); err == nil && info.Flags&p11.CKF_USER_PIN_FINAL_TRY != 0 {
		return session, errors.New("one more wrong PIN would lock the token: log in once with its maker's tool")
	}
	return session, module.Login(session, p11.CKU_USER, strings.TrimSuffix(string(pin), "\n"))
}
