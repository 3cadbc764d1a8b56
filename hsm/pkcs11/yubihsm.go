package pkcs11

import (
	"errors"
	"slices"

	p11 "github.com/miekg/pkcs11"

	"warder/hsm"
)

func (e *engine) isYubiHSM() bool { return e.info.Model == "YubiHSM" }

// generateOnYubiHSM generates a key pair, and names the capability that the authentication key lacks. The module first generates the key,
// and then stores its CKA_ID as an opaque object. If that is refused, the key stays on the device, so this function destroys it.
func (e *engine) generateOnYubiHSM(s *session, spec pairSpec) (keyPair, error) {
	withLabel := func() (all []p11.ObjectHandle, err error) {
		for _, class := range []uint{p11.CKO_PRIVATE_KEY, p11.CKO_PUBLIC_KEY} {
			found, findErr := e.findObjects(s, attr(p11.CKA_CLASS, class), attr(p11.CKA_TOKEN, true), attr(p11.CKA_LABEL, spec.label))
			all, err = append(all, found...), errors.Join(err, findErr)
		}
		return all, err
	}
	before, err := withLabel()
	if err != nil {
		return keyPair{}, err
	}
	pair, err := e.generateAndCheck(s, spec)
	if !errors.Is(err, p11.Error(p11.CKR_FUNCTION_REJECTED)) {
		return pair, err
	}
	after, err := withLabel()
	if err != nil {
		return keyPair{}, err
	}
	left := slices.DeleteFunc(after, func(key p11.ObjectHandle) bool { return slices.Contains(before, key) })
	const lacks = "generating a %s was refused: log in with an authentication key that has "
	switch {
	case len(left) == 0:
		return keyPair{}, e.errorf(hsm.ErrMechanism, lacks+"the capability generate-asymmetric-key, and delegates decrypt-oaep, decrypt-pkcs and sign-ecdsa", spec.what)
	case e.destroyKey(s, left[0], left[1:]...) != nil:
		return keyPair{}, e.errorf(hsm.ErrMechanism, lacks+"the capabilities put-opaque, get-opaque, delete-opaque and delete-asymmetric-key; "+
			"the unused key with the label %q is still on the device", spec.what, spec.label)
	}
	return keyPair{}, e.errorf(hsm.ErrMechanism, lacks+"the capabilities put-opaque, get-opaque and delete-opaque", spec.what)
}
