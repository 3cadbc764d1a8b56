package daemon

import (
	"cmp"
	"context"
	"crypto/sha256"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"strings"
	"sync"

	"warder/daemon/core/authorization/pki"
	"warder/daemon/core/base/config"
	"warder/daemon/core/custody/seal"
	"warder/hsm"
	"warder/hsm/pkcs11"
	"warder/hsm/softtoken"
)

var errPINNeedsRestart = errors.New("hsm.pin names no file, so restart the node to change the PIN")

// localHSM opens the node's HSM. A node without a cluster keeps it open for status requests; a member takes it over. localHSM
// never sends a PIN again that the HSM has refused, because HSMs lock after a few wrong PINs.
type localHSM struct {
	cfg     config.Config
	program Program
	logger  *slog.Logger

	mu      sync.Mutex
	token   hsm.Token                   // guarded by mu; nil if closed or taken over
	refused map[[sha256.Size]byte]error // guarded by mu; the HSM's error for each refused PIN, by the PIN's hash
}

func newLocalHSM(cfg config.Config, program Program, logger *slog.Logger) *localHSM {
	return &localHSM{cfg: cfg, program: program, logger: logger, refused: map[[sha256.Size]byte]error{}}
}

// open returns the open HSM. The caller must not close it.
func (h *localHSM) open(ctx context.Context) (hsm.Token, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.token != nil {
		return h.token, nil
	}
	token, err := h.login(ctx)
	if err != nil {
		return nil, err
	}
	h.token = token
	return token, nil
}

// takeOwnership returns the open HSM. From now on only the caller uses it, and the caller must close it.
func (h *localHSM) takeOwnership(ctx context.Context) (hsm.Token, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if token := h.token; token != nil {
		h.token = nil
		return token, nil
	}
	return h.login(ctx)
}

// takeBack keeps the HSM open after the node's member has stopped, so that the member can use it again when it restarts.
func (h *localHSM) takeBack(token hsm.Token) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.token = token
}

// login reads the PIN and opens the HSM with it. A development node uses a software token instead, and KMS has no PIN.
func (h *localHSM) login(ctx context.Context) (hsm.Token, error) {
	if h.cfg.Dev {
		token, err := softtoken.Open(softtoken.Config{Dir: filepath.Join(h.cfg.DataDir, "software-token"), NewRSAKey: h.program.NewRSAKey})
		if err == nil && h.program.WrapToken != nil {
			token = h.program.WrapToken(token)
		}
		return token, err
	}
	saved, noIdentity := seal.LoadNodeIdentity(h.cfg.DataDir)
	if h.cfg.HSM.AWSKMS.Region != "" {
		if h.program.OpenKMS == nil {
			return nil, fmt.Errorf("%w: this program was built without AWS KMS", hsm.ErrModuleMissing)
		}
		return h.program.OpenKMS(ctx, h.cfg, noIdentity == nil)
	}
	source, err := hsm.ParsePIN(h.cfg.HSM.PIN)
	if err != nil {
		return nil, err
	}
	pin, err := source(ctx)
	if err != nil {
		return nil, err
	}
	hash := sha256.Sum256(pin)
	if err, refused := h.refused[hash]; refused {
		clear(pin)
		return nil, err
	}
	if h.cfg.HSM.PIN == "prompt" || strings.HasPrefix(h.cfg.HSM.PIN, "fd:") || strings.HasPrefix(h.cfg.HSM.PIN, "env:") {
		source = func(context.Context) ([]byte, error) { return nil, errPINNeedsRestart }
	}
	token, err := pkcs11.Open(ctx, pkcs11.Config{
		Module: h.cfg.HSM.Module, Label: h.cfg.HSM.Label, Serial: h.cfg.HSM.Serial, Sessions: h.cfg.HSM.Sessions,
		Timeout: h.cfg.HSM.Timeout, Init: h.cfg.HSM.InitArgs, Executable: h.program.HSMChild, Logger: h.logger,
		Owner:          hsm.OwnerTag(cmp.Or(saved.TrustDomain, h.cfg.TrustDomain), h.cfg.Node),
		RequireNodeKey: noIdentity == nil,
		NodeKey:        joinedWith(saved),
		SmallRootKeys:  h.cfg.HSM.RootKeyBits == hsm.SmallRSABits,
		PIN:            func(context.Context) ([]byte, error) { return pin, nil },
		CurrentPIN:     source,
	})
	if errors.Is(err, hsm.ErrPINRefused) { // not ErrPINLocked: the same PIN can work again after the security officer has unlocked it
		h.refused[hash] = err
	}
	return token, err
}

// joinedWith returns the node key to which a member's certificate is bound. It is zero for a node without a cluster.
func joinedWith(saved seal.NodeIdentity) hsm.Fingerprint {
	pair, err := tls.X509KeyPair(saved.Certificate, saved.PrivateKey)
	if err != nil {
		return hsm.Fingerprint{}
	}
	fingerprint, _ := pki.HSMFingerprint(pair.Leaf)
	return fingerprint
}

func (h *localHSM) close() error {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.token == nil {
		return nil
	}
	token := h.token
	h.token = nil
	return token.Close()
}
