package pkcs11

import (
	"context"
	"crypto"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/x509"
	"errors"
	"fmt"
	"strconv"
	"sync/atomic"

	"warder/hsm"
)

// token implements [hsm.Token]. It runs each operation in a child process.
type token struct {
	host   *childSupervisor
	slots  chan struct{} // limits concurrent operations to Config.Sessions
	canary chan struct{} // limits concurrent health checks to one

	isFailing atomic.Bool
}

// Open starts the child process, finds the token, logs in, and finds out what the token can do. Its errors name the module and
// the token and say what to do. They are [hsm.ErrModuleMissing], [hsm.ErrTokenMissing], [hsm.ErrPINRefused], [hsm.ErrPINLocked],
// [hsm.ErrLockedOut], [hsm.ErrMechanism], [hsm.ErrTimeout], [hsm.ErrUnavailable], and [hsm.ErrBadInput] for an invalid Config.
//
// After [hsm.ErrPINRefused], do not call Open again until somebody has corrected the PIN. Repeated attempts lock the token.
func Open(ctx context.Context, config Config) (hsm.Token, error) {
	config = config.withDefaults()
	if err := config.validate(); err != nil {
		return nil, err
	}
	if err := checkModule(config.Module); err != nil {
		return nil, err // before somebody has to enter the PIN
	}
	pin, err := config.PIN(ctx)
	if err != nil {
		return nil, fmt.Errorf("PIN of %s: %w", config.tokenName(), err)
	}
	login := loginState{pin: pin, hash: sha256.Sum256(pin), refused: map[pinHash]error{}}
	t := &token{
		host:   &childSupervisor{config: config, login: login, expected: newExpectedKeys(config.RequireNodeKey)},
		slots:  make(chan struct{}, config.Sessions),
		canary: make(chan struct{}, 1),
	}
	if _, err := t.host.runningChild(ctx); err != nil {
		t.host.close()
		return nil, err
	}
	return t, nil
}

// do runs an operation. If the token is unavailable and the operation is safe to repeat, do retries once in a new child process.
func (t *token) do(ctx context.Context, op operation, in ...[]byte) ([][]byte, error) {
	out, err := t.doOnce(ctx, op, in)
	if errors.Is(err, hsm.ErrUnavailable) && op.isRetryable() && ctx.Err() == nil && t.canRetryNow() {
		out, err = t.doOnce(ctx, op, in)
	}
	if err != nil && ctx.Err() == nil && !errors.Is(err, hsm.ErrBadInput) {
		t.isFailing.Store(true)
	} else if op == opCheck && err == nil {
		t.isFailing.Store(false)
	}
	return out, err
}

// IsFailing reports whether an operation with valid input has failed since the last successful Check. It does not ask the HSM.
func (t *token) IsFailing() bool { return t.isFailing.Load() }

// canRetryNow reports whether the supervisor can start another child process without delay.
func (t *token) canRetryNow() bool {
	t.host.mu.Lock()
	defer t.host.mu.Unlock()
	return t.host.finalErr == nil && t.host.failures <= 1
}

func (t *token) doOnce(ctx context.Context, op operation, in [][]byte) ([][]byte, error) {
	if err := ctx.Err(); err != nil {
		return nil, fmt.Errorf("%s: %w", t.host.config.tokenName(), err)
	}
	slot := t.slots
	if op == opCheck {
		slot = t.canary
	}
	select {
	case slot <- struct{}{}:
	case <-ctx.Done():
		return nil, fmt.Errorf("%s: waiting for a free session: %w", t.host.config.tokenName(), ctx.Err())
	}
	pin := t.host.readPIN(ctx, op)
	child, err := t.host.runningChild(ctx)
	if err == nil && child.pin != pin && !child.hasForgottenPIN.Load() {
		_, err = child.call(ctx, opForgetPIN, nil, t.host.config.Timeout, func() {})
		child.hasForgottenPIN.Store(err == nil)
	}
	if err != nil {
		<-slot
		return nil, err
	}
	limit := t.host.config.Timeout
	if op.isSlow() {
		limit *= SlowFactor
	}
	t.host.expected.beforeOperation(op, in)
	out, err := child.call(ctx, op, in, limit, func() { <-slot })
	switch {
	case err == nil:
		t.host.expected.afterOperation(op, in, out)
		t.host.recordSuccess(child)
	case errors.Is(err, hsm.ErrUnavailable), errors.Is(err, hsm.ErrTimeout), errors.Is(err, hsm.ErrLockedOut):
		t.host.discard(child, err)
	case isLoginRefusal(err):
		t.host.discardRefused(child, err)
	case ctx.Err() == nil:
		t.host.recordSuccess(child)
	}
	return out, err
}

func (t *token) Info() hsm.Info {
	t.host.mu.Lock()
	defer t.host.mu.Unlock()
	return t.host.info
}

func (t *token) Check(ctx context.Context) error { return t.run(ctx, opCheck) }

func (t *token) Close() error {
	t.host.close()
	return nil
}

func (t *token) CreateRootKey(ctx context.Context, label string) (hsm.RootKey, error) {
	if label == "" || len(label) > 255 {
		return nil, fmt.Errorf("%w: a key label must have 1 to 255 bytes", hsm.ErrBadInput)
	}
	return t.rootKey(t.runSingleResult(ctx, opCreateRoot, []byte(label)))
}

func (t *token) RootKey(ctx context.Context, fp hsm.Fingerprint) (hsm.RootKey, error) {
	return t.rootKey(t.runSingleResult(ctx, opFindRoot, fp[:]))
}

func (t *token) DestroyKey(ctx context.Context, fp hsm.Fingerprint) error {
	return t.run(ctx, opDestroyRoot, fp[:])
}

func (t *token) NodeKey(ctx context.Context) (hsm.Signer, error) {
	der, err := t.runSingleResult(ctx, opNodeKey)
	if err != nil {
		return nil, err
	}
	public, err := x509.ParsePKIXPublicKey(der)
	if err != nil {
		return nil, fmt.Errorf("%w: node key: %w", hsm.ErrMechanism, err)
	}
	fp, err := hsm.FingerprintOf(public)
	if err != nil {
		return nil, err
	}
	return &remoteNodeKey{token: t, fp: fp, public: public}, nil
}

func (t *token) CreateKEK(ctx context.Context, id hsm.KEKID) error {
	return t.run(ctx, opCreateKEK, id[:])
}

func (t *token) HasKEK(ctx context.Context, id hsm.KEKID) (bool, error) {
	yes, err := t.runSingleResult(ctx, opHasKEK, id[:])
	return err == nil && len(yes) == 1 && yes[0] == 1, err
}

func (t *token) TransportKey(ctx context.Context) (*rsa.PublicKey, error) {
	return parseRSA(t.runSingleResult(ctx, opTransport))
}

func (t *token) ExportKEK(ctx context.Context, id hsm.KEKID, to *rsa.PublicKey) ([]byte, error) {
	der, err := x509.MarshalPKIXPublicKey(to)
	if err != nil {
		return nil, fmt.Errorf("%w: transport key: %w", hsm.ErrBadInput, err)
	}
	return t.runSingleResult(ctx, opExportKEK, id[:], der)
}

func (t *token) ImportKEK(ctx context.Context, id hsm.KEKID, wrapped []byte) error {
	return t.run(ctx, opImportKEK, id[:], wrapped)
}

func (t *token) GenerateWrapped(ctx context.Context, id hsm.KEKID, alg hsm.SigningAlgorithm) (hsm.WrappedKey, error) {
	return t.newWrapped(ctx, opGenerate, id, alg)
}

// ImportWrapped implements [hsm.KeyImporter].
func (t *token) ImportWrapped(ctx context.Context, id hsm.KEKID, alg hsm.SigningAlgorithm, pkcs8 []byte) (hsm.WrappedKey, error) {
	return t.newWrapped(ctx, opImportKey, id, alg, pkcs8)
}

func (t *token) newWrapped(ctx context.Context, op operation, id hsm.KEKID, alg hsm.SigningAlgorithm, more ...[]byte) (hsm.WrappedKey, error) {
	out, err := t.do(ctx, op, append([][]byte{id[:], []byte(alg)}, more...)...)
	if err == nil && len(out) != 2 {
		err = errUnexpectedFieldCount
	}
	if err != nil {
		return hsm.WrappedKey{}, err
	}
	return hsm.WrappedKey{Algorithm: alg, Public: out[0], Blob: out[1]}, nil
}

func (t *token) SignWrapped(ctx context.Context, id hsm.KEKID, key hsm.WrappedKey, digest []byte) ([]byte, error) {
	if key.SaltLength != 0 {
		return t.runSingleResult(ctx, opSignSalted, id[:], []byte(key.Algorithm), key.Public, key.Blob, digest, []byte(strconv.Itoa(key.SaltLength)))
	}
	return t.runSingleResult(ctx, opSignWrapped, id[:], []byte(key.Algorithm), key.Public, key.Blob, digest)
}

func (t *token) run(ctx context.Context, op operation, in ...[]byte) error {
	_, err := t.do(ctx, op, in...)
	return err
}

// runSingleResult runs an operation and returns the only value in the child process's reply.
func (t *token) runSingleResult(ctx context.Context, op operation, in ...[]byte) ([]byte, error) {
	out, err := t.do(ctx, op, in...)
	if err == nil && len(out) != 1 {
		err = errUnexpectedFieldCount
	}
	if err != nil {
		return nil, err
	}
	return out[0], nil
}

// errUnexpectedFieldCount is the error for an answer with an unexpected number of fields.
var errUnexpectedFieldCount = fmt.Errorf("%w: the module process runs another version of Warder: restart the node", hsm.ErrUnavailable)

// parseRSA parses the DER public key that the child process has returned. A non-nil err is passed through.
func parseRSA(der []byte, err error) (*rsa.PublicKey, error) {
	if err != nil {
		return nil, err
	}
	parsed, err := x509.ParsePKIXPublicKey(der)
	public, ok := parsed.(*rsa.PublicKey)
	if err != nil || !ok {
		return nil, fmt.Errorf("%w: the token did not return an RSA key", hsm.ErrMechanism)
	}
	return public, nil
}

// rootKey returns the root key for the DER public key that the child process has returned. A non-nil err is passed through.
func (t *token) rootKey(der []byte, err error) (hsm.RootKey, error) {
	public, err := parseRSA(der, err)
	if err != nil {
		return nil, err
	}
	fp, err := hsm.FingerprintOf(public)
	if err != nil {
		return nil, err
	}
	return &rootKey{token: t, fp: fp, public: public}, nil
}

type rootKey struct {
	token  *token
	fp     hsm.Fingerprint
	public *rsa.PublicKey
}

func (k *rootKey) Fingerprint() hsm.Fingerprint { return k.fp }
func (k *rootKey) Public() *rsa.PublicKey       { return k.public }
func (k *rootKey) Hash() hsm.Hash               { return k.token.Info().OAEP }

func (k *rootKey) Decrypt(ctx context.Context, ciphertext []byte) ([]byte, error) {
	if want := k.public.Size(); len(ciphertext) != want { // RFC 8017 7.1.2, step 1
		return nil, fmt.Errorf("%w: the ciphertext has %d bytes, but the RSA key requires %d", hsm.ErrBadInput, len(ciphertext), want)
	}
	return k.token.runSingleResult(ctx, opDecrypt, k.fp[:], ciphertext)
}

type remoteNodeKey struct {
	token  *token
	fp     hsm.Fingerprint
	public crypto.PublicKey
}

func (k *remoteNodeKey) Fingerprint() hsm.Fingerprint { return k.fp }
func (k *remoteNodeKey) Public() crypto.PublicKey     { return k.public }

func (k *remoteNodeKey) Sign(ctx context.Context, digest []byte) ([]byte, error) {
	return k.token.runSingleResult(ctx, opSign, digest)
}
