package setup

import (
	"cmp"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"time"

	"warder/cli/internal/certfile"
	"warder/cli/internal/failure"
	"warder/cli/internal/input"
	"warder/cli/internal/session"
)

const (
	tokenLabel = "warder"
	tpmDevice  = "/dev/tpmrm0"
	// tctiVariable tells tpm2-pkcs11 how to reach the TPM.
	tctiVariable = "TPM2_PKCS11_TCTI"
	// hsmTimeout is the setting hsm.timeout. Generating a key may take 18 times as long, and a TPM can need minutes.
	hsmTimeout = time.Minute
)

// tokenKind is a kind of token that the command can create.
type tokenKind struct {
	name, debianPackage, protection string
	modules                         string // a pattern for the library's path
	isTPM                           bool
	rootKeyBits                     int // 0 is the default
}

var hsmChoices = []string{"auto", "tpm", "tpm-2048", "kms", "softhsm"}

var (
	tpm = tokenKind{
		name: "TPM", debianPackage: "libtpm2-pkcs11-1", modules: "/usr/lib/*/libtpm2_pkcs11.so.1", isTPM: true,
		protection: "The TPM keeps your secrets from someone who has a copy of this disk. Bots and other users\n" +
			"cannot read the node's files. Nothing keeps them from root, or from someone who has the\nwhole machine.",
	}
	smallTPM = tokenKind{
		name: "TPM-2048", debianPackage: tpm.debianPackage, modules: tpm.modules, isTPM: true, rootKeyBits: 2048,
		protection: tpm.protection + " Its root key is RSA-2048, which gives 112 bits of security instead of 128.",
	}
	softHSM = tokenKind{
		name: "SoftHSM", debianPackage: "softhsm2", modules: "/usr/lib/softhsm/libsofthsm2.so",
		protection: "SoftHSM keeps its keys in files on this disk. Bots and other users cannot read them. Nothing\n" +
			"keeps your secrets from root, or from someone who has a copy of this disk, such as your\nhosting provider.",
	}
)

// token is a token that works.
type token struct {
	tokenKind
	module string
}

// createToken creates a token in the new directory dir.
func (in *installer) createToken(dir, pin string) (token, error) {
	hasTPM := in.Getenv(tctiVariable) != "" || certfile.MayExist(tpmDevice)
	switch {
	case strings.HasPrefix(in.hsm, "tpm") && !hasTPM:
		return token{}, failure.New("turn the TPM on in the machine's firmware, or leave out --hsm", "this machine has no TPM 2.0: %s does not exist", tpmDevice)
	case in.hsm == "softhsm":
	case in.hsm == "tpm-2048":
		return in.tryToken(smallTPM, dir, pin)
	case !hasTPM:
		in.Notice("this machine has no TPM 2.0")
	default:
		return in.createTPMToken(dir, pin)
	}
	return in.tryToken(softHSM, dir, pin)
}

// createTPMToken takes a weaker token only if a person at a terminal chooses it.
func (in *installer) createTPMToken(dir, pin string) (token, error) {
	created, err := in.tryToken(tpm, dir, pin)
	if !errors.Is(err, errUnusable) || !input.IsTerminal(in.Env.Stdin) {
		return created, err
	}
	small, smallErr := in.tryToken(smallTPM, dir, pin)
	if smallErr != nil {
		return token{}, err
	}
	if in.acceptsSmallTPM() {
		return small, nil
	}
	if in.hsm == "tpm" || in.Context().Err() != nil {
		return token{}, err
	}
	return in.tryToken(softHSM, dir, pin)
}

func (in *installer) acceptsSmallTPM() bool {
	in.Notice("this TPM holds only RSA-2048, with 112 bits of security instead of 128; SoftHSM would keep its keys in files on this disk")
	return in.Confirm(false, "use the TPM, which protects your secrets better than SoftHSM") == nil
}

var errUnusable = errors.New("a node cannot use the token")

func (in *installer) tryToken(kind tokenKind, dir, pin string) (token, error) {
	modules, _ := filepath.Glob(kind.modules) // the pattern is valid
	if len(modules) == 0 {
		return token{}, failure.New("run sudo apt install "+kind.debianPackage+", or choose another --hsm", "the PKCS#11 library for %s is not installed", kind.name)
	}
	if kind.isTPM && in.Getenv(tctiVariable) == "" {
		if _, err := in.execute("", "runuser", "-u", "warder", "-g", "warder", "-G", "tss", "--", "test", "-w", tpmDevice); err != nil {
			return token{}, failure.New("restart the machine, so that the group tss gets the device, or give --hsm softhsm", "the service may not use %s", tpmDevice)
		}
	}
	in.Noticef("creating and trying a %s token", kind.name)
	if err := errors.Join(os.RemoveAll(dir), os.MkdirAll(filepath.Join(dir, "tokens"), 0o700), writeSoftHSMConfig(dir, dir)); err != nil {
		return token{}, fileError(err)
	}
	spec := session.HSMToken{Module: modules[0], Label: tokenLabel, PIN: pin, Env: in.moduleEnv(kind, dir), Timeout: hsmTimeout}
	spec.RootKeyBits = kind.rootKeyBits
	err := in.Env.HSM.CreateToken(in.Context(), spec)
	if err == nil {
		var report session.HSMReport
		report, err = in.Env.HSM.CheckToken(in.Context(), spec)
		if err == nil {
			err = report.RootKey
		}
		if err == nil {
			err = report.NodeKey
		}
	}
	if err != nil {
		return token{}, failure.New("choose another --hsm, such as tpm-2048 or softhsm, or see docs/operate/hsm.md",
			"%w: %v", errUnusable, err)
	}
	return token{kind, modules[0]}, nil
}

// moduleEnv returns the variables that lead a module to the token in dir.
func (in *installer) moduleEnv(kind tokenKind, dir string) []string {
	if kind.isTPM {
		return []string{"TPM2_PKCS11_STORE=" + filepath.Join(dir, "tokens"), tctiVariable + "=" + cmp.Or(in.Getenv(tctiVariable), "device:"+tpmDevice)}
	}
	return []string{"SOFTHSM2_CONF=" + filepath.Join(dir, "softhsm2.conf")}
}
