package pkcs11

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"time"

	"warder/hsm"
)

const (
	defaultSessions = 4
	maxSessions     = 64
	defaultTimeout  = 10 * time.Second
	maxText         = 4096
)

// SlowFactor multiplies Config.Timeout when the module starts or generates a key. A smart card needs 40 s for an RSA key, at times much
// longer, and a start can generate two.
const SlowFactor = 18

// Config says which token to open, and how.
type Config struct {
	Module string // absolute path of the PKCS#11 library
	Label  string // the token's label; may be empty if Serial is set
	Serial string // the token's serial number; may be empty if Label is set

	// PIN returns the user PIN. Open calls it once and keeps the PIN in memory, because the child process may have to log in again.
	// The PIN is wiped when the token refuses it, and by Close.
	PIN func(ctx context.Context) ([]byte, error)

	// CurrentPIN reads the PIN again while the token is open, so that the next login uses a changed PIN. If it is nil or fails, the
	// last PIN stays in use.
	CurrentPIN func(ctx context.Context) ([]byte, error)

	// Sessions is the number of concurrent operations: 1 to 64; 0 means 4. Two more sessions are opened for the login and for the
	// health check. To choose a value, multiply the wanted operations per second by the module's latency in seconds.
	Sessions int

	// Timeout limits one operation in the module; 0 means 10 s. Starting the module and generating keys may take SlowFactor times as
	// long. After the limit, the operation fails with hsm.ErrTimeout, and the child process is killed and replaced. An
	// operation that may have waited for the generation of an RSA key also gets that longer limit.
	Timeout time.Duration

	// Owner keeps this node's keys apart from those of other nodes in the token, see [hsm.OwnerTag]. Without it, the keys have the labels of
	// releases before 0.9.0.
	Owner string

	// RequireNodeKey makes Open fail if the token has no node key. Set it for a node that is a member of a cluster: its token was
	// replaced or emptied if the key is missing.
	RequireNodeKey bool
	// NodeKey is the key with which such a member has joined. If the owner's node key is another one, the member uses the one
	// without an owner.
	NodeKey hsm.Fingerprint

	// SmallRootKeys gives new root keys [hsm.SmallRSABits]. Existing keys of both sizes work without it.
	SmallRootKeys bool

	Init string   // the reserved argument of C_Initialize, which NSS uses for its parameters
	Env  []string // additional environment variables of the child, such as SOFTHSM2_CONF=/path

	// Executable is the command that starts the child process, with its arguments. The command must call ServeChild.
	Executable []string

	Logger *slog.Logger // nil discards all messages
}

func (c Config) withDefaults() Config {
	c.Sessions = cmp.Or(c.Sessions, defaultSessions)
	c.Timeout = cmp.Or(c.Timeout, defaultTimeout)
	c.Logger = cmp.Or(c.Logger, slog.New(slog.DiscardHandler))
	return c
}

func (c Config) rootKeyBits() int { return hsm.Info{SmallRootKeys: c.SmallRootKeys}.RootKeyBits() }

func (c Config) validate() error {
	var errs []error
	check := func(ok bool, text string) {
		if !ok {
			errs = append(errs, fmt.Errorf("%w: pkcs11 config: %s", hsm.ErrBadInput, text))
		}
	}
	check(filepath.IsAbs(c.Module) && len(c.Module) <= maxText, "module must be the absolute path of the PKCS#11 library")
	check(c.Label != "" || c.Serial != "", "set the token's label, its serial number, or both")
	check(len(c.Label) <= 32 && len(c.Serial) <= 16, "a label has at most 32 bytes, a serial number 16 (PKCS #11 2.40, CK_TOKEN_INFO)")
	check(c.PIN != nil, "pin must be set")
	check(c.Sessions >= 1 && c.Sessions <= maxSessions, fmt.Sprintf("sessions must be 1 to %d", maxSessions))
	check(c.Timeout > 0, "timeout must be positive")
	check(len(c.Init) <= maxText, "init must have at most 4096 bytes")
	check(len(c.Executable) > 0, "executable must be set")
	return errors.Join(errs...)
}

// tokenName describes the token in error messages.
func (c Config) tokenName() string {
	switch {
	case c.Serial == "":
		return fmt.Sprintf("token %q of %s", c.Label, c.Module)
	case c.Label == "":
		return fmt.Sprintf("token with serial %q of %s", c.Serial, c.Module)
	}
	return fmt.Sprintf("token %q with serial %q of %s", c.Label, c.Serial, c.Module)
}
