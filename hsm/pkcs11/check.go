package pkcs11

import (
	"context"
	"crypto/sha256"
	"fmt"

	p11 "github.com/miekg/pkcs11"

	"warder/hsm"
	"warder/internal/roca"
)

// Report says what works on a token.
type Report struct {
	Info    hsm.Info
	RootKey error // from generating a root key on the token, decrypting with it, and destroying it
	NodeKey error // from generating a P-256 key on the token, signing with it, and destroying it
}

// Check tries everything that a node needs from a token, with keys that it destroys again. It changes no other key. Its errors are those of
// [Open]. When ctx ends, Check still waits until the keys are destroyed.
func Check(ctx context.Context, config Config) (Report, error) {
	opened, err := Open(ctx, config)
	if err != nil {
		return Report{}, err
	}
	t := opened.(*token)
	defer t.host.close()
	report := Report{Info: t.Info()}
	report.RootKey = t.run(context.WithoutCancel(ctx), opTryRootKey)
	report.NodeKey = t.run(context.WithoutCancel(ctx), opTryNodeKey)
	return report, ctx.Err()
}

func (e *engine) tryRootKey() ([][]byte, error) {
	what := fmt.Sprintf("generating an RSA-%d key and decrypting with it", e.config.rootKeyBits())
	return e.runWithRetry(what, hsm.ErrMechanism, func(s *session) ([][]byte, error) {
		return nil, e.withTrialKey(s, p11.CKK_RSA, func(pair keyPair) error {
			public, err := e.rsaPublic(s, pair.public)
			if err != nil {
				return err
			}
			if roca.Affects(public) {
				return e.errorf(hsm.ErrMechanism, "its RSA keys have %s: %s", roca.Flaw, roca.Remedy)
			}
			fp, err := hsm.FingerprintOf(public)
			if err != nil {
				return err
			}
			found, err := e.findRootKey(s, fp) // as a node does at each start
			if err != nil {
				return err
			}
			return (&canary{session: s, key: found}).encrypt(e, public, e.info.OAEP)
		})
	})
}

func (e *engine) tryNodeKey() ([][]byte, error) {
	return e.runWithRetry("generating a P-256 key and signing with it", hsm.ErrMechanism, func(s *session) ([][]byte, error) {
		return nil, e.withTrialKey(s, p11.CKK_EC, func(pair keyPair) error {
			private, err := e.findTrialKey(s, pair)
			if err != nil {
				return err
			}
			public, err := e.ecPublicOf(s, "new key", private)
			if err == nil {
				_, err = e.signAndVerify(s, private, wrappedKey{algorithm: p256, public: public}, make([]byte, sha256.Size))
			}
			return err
		})
	})
}

// findTrialKey searches for a new private EC key by its label, as a node does for its own.
func (e *engine) findTrialKey(s *session, generated keyPair) (p11.ObjectHandle, error) {
	if e.isCloudKMS() { // there the label has a random suffix
		return generated.private, nil
	}
	const what = "private key with the label that it was just given, so a node would not find its key"
	return e.findOne(s, what, ecKeySearchTemplate(p11.CKO_PRIVATE_KEY, e.trialLabel())...)
}

// CreateToken initializes a new token with config's label and PIN, in the first slot that has none. It never erases a token, and refuses
// a label that a token has. The same PIN becomes that of the security officer.
func CreateToken(ctx context.Context, config Config) error {
	config = config.withDefaults()
	if err := config.validate(); err != nil {
		return err
	}
	pin, err := config.PIN(ctx)
	if err != nil {
		return fmt.Errorf("PIN of %s: %w", config.tokenName(), err)
	}
	defer clear(pin)
	p, err := startProcess(config)
	if err != nil {
		return err
	}
	defer p.stopGracefully()
	_, err = p.call(ctx, opCreateToken, openRequest(config, pin, nil), SlowFactor*config.Timeout, func() {})
	return err
}

func (e *engine) createToken() error {
	if err := e.loadModule(); err != nil {
		return err
	}
	defer e.close()
	if e.findToken() == nil {
		return e.errorf(hsm.ErrBadInput, "exists already: choose another label")
	}
	slot, err := e.freeSlot()
	if err == nil {
		err = e.ctx.InitToken(slot, string(e.pin), e.config.Label)
	}
	if err == nil {
		err = e.findToken() // SoftHSM moves a new token to another slot
	}
	if err == nil {
		e.login, err = e.openSession()
	}
	if err == nil {
		err = e.ctx.Login(e.login, p11.CKU_SO, string(e.pin))
	}
	if err == nil {
		err = e.ctx.InitPIN(e.login, string(e.pin))
	}
	if err != nil {
		return e.startupError("creating the token", err)
	}
	return nil
}

func (e *engine) freeSlot() (uint, error) {
	slots, err := e.ctx.GetSlotList(true)
	if err != nil {
		return 0, err
	}
	for _, slot := range slots {
		if t, err := e.ctx.GetTokenInfo(slot); err == nil && t.Flags&p11.CKF_TOKEN_INITIALIZED == 0 {
			return slot, nil
		}
	}
	return 0, e.errorf(hsm.ErrTokenFull, "the module has no free slot for a new token")
}
