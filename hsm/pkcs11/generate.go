package pkcs11

import (
	"crypto/rand"
	"encoding/hex"
	"errors"
	"strings"

	p11 "github.com/miekg/pkcs11"

	"warder/internal/lazy"
	"warder/internal/signing"
)

// keyPair contains the handles of a key pair's two objects.
type keyPair struct{ public, private p11.ObjectHandle }

// pairSpec describes a key pair to generate.
type pairSpec struct {
	what                 string // in messages
	mechanism, keyType   uint
	label                string
	owner                string // see Config.Owner
	onToken, extractable bool
	public, private      []*p11.Attribute // besides those that the fields above determine
	kmsAlgorithm         uint             // for Google's Cloud KMS
}

// Google's Cloud KMS takes a key's properties from one attribute of its own (kmsp11.h), whose values are those of CryptoKeyVersionAlgorithm.
const (
	kmsAlgorithm   = 0x8001E101
	kmsRSAOAEP3072 = 9
	kmsP256        = 12
)

var notInKMSName = lazy.Regexp(`[^a-zA-Z0-9_-]`)

func (e *engine) isCloudKMS() bool {
	return e.info.Manufacturer == "Google" && e.info.Model == "Cloud KMS Token"
}

// generateRSA generates an RSA key pair. use is the only permitted use of the private key: CKA_DECRYPT or CKA_UNWRAP. The template sets every
// use of the private key, because modules differ in their defaults. It leaves out CKA_ENCRYPT and CKA_VERIFY, which tpm2-pkcs11 would
// apply to the private key. If onToken is false, the pair ends with the session.
func (e *engine) generateRSA(s *session, bits int, label string, use uint, onToken bool) (keyPair, error) {
	decrypt := use == p11.CKA_DECRYPT
	return e.generatePair(s, pairSpec{
		what: "private RSA key", mechanism: p11.CKM_RSA_PKCS_KEY_PAIR_GEN, keyType: p11.CKK_RSA, label: label, onToken: onToken, kmsAlgorithm: kmsRSAOAEP3072,
		public:  []*p11.Attribute{attr(p11.CKA_MODULUS_BITS, bits), attr(p11.CKA_PUBLIC_EXPONENT, []byte{1, 0, 1}), attr(p11.CKA_WRAP, !decrypt)},
		private: []*p11.Attribute{attr(p11.CKA_DECRYPT, decrypt), attr(p11.CKA_UNWRAP, !decrypt), attr(p11.CKA_SIGN, false)},
	})
}

// generateEC generates a P-256 key pair on the token, for signatures only.
func (e *engine) generateEC(s *session, label string) (keyPair, error) {
	spec := ecPairSpec(p256)
	spec.label, spec.onToken = label, true
	return e.generatePair(s, spec)
}

func ecPairSpec(algorithm signing.Algorithm) pairSpec {
	return pairSpec{
		what: "private EC key", mechanism: p11.CKM_EC_KEY_PAIR_GEN, keyType: p11.CKK_EC, kmsAlgorithm: kmsP256,
		public:  []*p11.Attribute{attr(p11.CKA_EC_PARAMS, algorithm.CurveOID()), attr(p11.CKA_VERIFY, true)},
		private: []*p11.Attribute{attr(p11.CKA_SIGN, true), attr(p11.CKA_DERIVE, false)},
	}
}

func (e *engine) generatePair(s *session, spec pairSpec) (keyPair, error) {
	spec.owner = e.config.Owner
	if e.isYubiHSM() && spec.onToken {
		return e.generateOnYubiHSM(s, spec)
	}
	return e.generateAndCheck(s, spec)
}

func (e *engine) generateAndCheck(s *session, spec pairSpec) (pair keyPair, err error) {
	public, private := spec.templates()
	if e.isCloudKMS() {
		if !spec.onToken {
			return pair, p11.Error(p11.CKR_TEMPLATE_INCONSISTENT)
		}
		public, private = nil, spec.kmsTemplate()
	}
	if err := e.makeRoomFor(0); err != nil {
		return pair, err
	}
	defer e.lockObjects(spec.onToken)()
	pair.public, pair.private, err = e.ctx.GenerateKeyPair(s.handle, []*p11.Mechanism{p11.NewMechanism(spec.mechanism, nil)}, public, private)
	if e.tpm != nil {
		e.tpm.loaded = pair.public // no request asks for this handle, so the next one unloads both objects
	}
	if err != nil {
		return keyPair{}, err
	}
	if err := e.checkProtection(s, spec.what, pair.private, spec.extractable); err != nil {
		_ = e.destroyObjects(s, pair.public) // useless without the private key
		return keyPair{}, err
	}
	return pair, nil
}

// newID returns the CKA_ID of a new key pair. NetHSM's module keeps only one name, which it takes from the ID and also reports as the
// label. So the ID contains as much of the label as a search needs.
func (spec pairSpec) newID() []byte {
	random := rand.Text()[:16]
	switch {
	case strings.HasPrefix(spec.label, rootLabelPrefix):
		return []byte(rootLabelWithOwner(rootLabelPrefix+random, spec.owner))
	case spec.onToken && strings.HasPrefix(spec.label, "warder-"): // each node has one such key
		return []byte(spec.label)
	}
	return []byte(random)
}

func (spec pairSpec) templates() (public, private []*p11.Attribute) {
	id := spec.newID()
	shared := func(class uint) []*p11.Attribute {
		return []*p11.Attribute{
			attr(p11.CKA_CLASS, class), attr(p11.CKA_KEY_TYPE, spec.keyType), attr(p11.CKA_TOKEN, spec.onToken), attr(p11.CKA_LABEL, spec.label), attr(p11.CKA_ID, id),
		}
	}
	private = append(shared(p11.CKO_PRIVATE_KEY), attr(p11.CKA_PRIVATE, true), attr(p11.CKA_SENSITIVE, true), attr(p11.CKA_EXTRACTABLE, spec.extractable))
	return append(shared(p11.CKO_PUBLIC_KEY), spec.public...), append(private, spec.private...)
}

// kmsTemplate returns the only template that Cloud KMS accepts. There the label is the key's name, which can never be used again. So it gets a
// random suffix, unless the key is found by its label.
func (spec pairSpec) kmsTemplate() []*p11.Attribute {
	name := spec.label
	if !strings.HasPrefix(name, nodeLabel) {
		suffix := make([]byte, 6)
		rand.Read(suffix)
		name = notInKMSName().ReplaceAllString(name, "-")
		name = name[:min(len(name), 50)] + "-" + hex.EncodeToString(suffix)
	}
	return []*p11.Attribute{attr(p11.CKA_LABEL, name), attr(kmsAlgorithm, spec.kmsAlgorithm)}
}

// destroyKey destroys a private key that is on the token, and then its public objects. Some modules destroy those with it.
func (e *engine) destroyKey(s *session, private p11.ObjectHandle, publics ...p11.ObjectHandle) error {
	if err := e.makeRoomFor(0); err != nil {
		return err
	}
	defer e.lockObjects(true)()
	if err := e.destroyObjects(s, private); err != nil {
		return err
	}
	for _, public := range publics {
		if err := e.destroyObjects(s, public); err != nil && !errors.Is(err, p11.Error(p11.CKR_OBJECT_HANDLE_INVALID)) {
			return err
		}
	}
	return nil
}

// trialLabel returns the label of keys that exist only to try the module.
func (e *engine) trialLabel() string { return withOwner("warder-trial", e.config.Owner) }

// withTrialKey generates an RSA or EC key pair on the token, calls use, and destroys the pair.
func (e *engine) withTrialKey(s *session, keyType uint, use func(keyPair) error) (err error) {
	if err := e.destroyTrialKeys(s); err != nil { // they have the ID of the new key
		return err
	}
	var pair keyPair
	if keyType == p11.CKK_RSA {
		pair, err = e.generateRSA(s, e.config.rootKeyBits(), e.trialLabel(), p11.CKA_DECRYPT, true)
	} else {
		pair, err = e.generateEC(s, e.trialLabel())
	}
	if err != nil {
		return err
	}
	return errors.Join(use(pair), e.destroyKey(s, pair.private, pair.public))
}

// destroyTrialKeys destroys the keys that a killed process has left.
func (e *engine) destroyTrialKeys(s *session) error {
	for _, class := range []uint{p11.CKO_PRIVATE_KEY, p11.CKO_PUBLIC_KEY} {
		found, err := e.findObjects(s, attr(p11.CKA_CLASS, class), attr(p11.CKA_TOKEN, true), attr(p11.CKA_LABEL, e.trialLabel()))
		for _, key := range found {
			err = errors.Join(err, e.destroyKey(s, key))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// destroyIfOnToken destroys a key that was meant to end with its session, if the module has stored it on the token. OpenSC does that. It
// reports whether the key was there.
func (e *engine) destroyIfOnToken(s *session, key p11.ObjectHandle, publics ...p11.ObjectHandle) (bool, error) {
	values, err := e.ctx.GetAttributeValue(s.handle, key, []*p11.Attribute{attr(p11.CKA_TOKEN, nil)})
	if err != nil || !isTrue(values[0].Value) {
		return false, err
	}
	return true, e.destroyKey(s, key, publics...)
}
