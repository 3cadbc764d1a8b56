package trading

import (
	"crypto/sha256"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/certfile"
	"warder/cli/internal/failure"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
	"warder/cli/internal/settings"
	"warder/internal/durable"
)

// The files in a bot's directory. Only the key is secret.
const (
	botKeyFile         = "key.pem"
	botCertificateFile = "certificate.pem"
	botCAFile          = "ca.pem"
	botContextFile     = "context.yaml"
)

// botDirectory is the directory into which "warder bot add" writes a bot's files.
type botDirectory struct {
	path string
	csr  *x509.CertificateRequest // set if the bot's key is on another machine

	isComplete bool // it has the files of this bot, with a valid certificate
	isOutdated bool // it has the files of a removed bot with this name
}

// inspectBotDirectory finds out what a directory has. It returns an error if files of something else are in the way, or if the bot has a
// certificate for another key. identity is nil for a new bot.
func inspectBotDirectory(sess *session.Session, files session.CertificateFiles, b tradingBot, identity *warderv1.Identity) (d botDirectory, err error) {
	d.path = files.Dir
	if files.CsrFile != "" {
		if d.csr, err = sess.ReadCSR(files.CsrFile); err != nil {
			return d, err
		}
	}
	var validKeys []string
	if identity.GetState() == warderv1.IdentityState_IDENTITY_STATE_ACTIVE {
		validKeys = identity.GetKeyFingerprints()
	}
	key, err := d.keyFingerprint()
	if err != nil {
		return d, err
	}
	if len(validKeys) > 0 && !slices.Contains(validKeys, key) {
		return d, failure.Refusal(`choose another name; for a new lease, run "warder bot connect" with the bot's directory`, "the bot %s exists already", b)
	}
	switch file, err := settings.ReadBotFile(d.path); {
	case errors.Is(err, fs.ErrNotExist):
		if err := certfile.CheckNotExist(d.file(botCertificateFile), d.file(botCAFile), d.file(botContextFile)); err != nil {
			return d, failure.New("choose another directory with --out", "%w", err)
		}
	case err != nil || file.Bot != b.String() || identity == nil:
		return d, failure.New("choose another directory with --out", "%s has the files of another bot", d.path)
	case len(validKeys) > 0:
		d.isComplete = certfile.CheckNotExist(d.file(botContextFile)) != nil
	default:
		d.isOutdated = true
		if old, err := certfile.Read(d.file(botCertificateFile)); err == nil && d.csr != nil && fingerprintOf(old.RawSubjectPublicKeyInfo) == key {
			return d, failure.New(`create a new key on the bot's machine with "warder bot key"`, "the certificate request has the key of the removed bot, whose certificate would work again")
		}
	}
	return d, d.checkWritable()
}

func (d botDirectory) file(name string) string { return filepath.Join(d.path, name) }

// checkWritable checks that files can be created in the directory, or in the nearest one above it that exists.
func (d botDirectory) checkWritable() error {
	dir := d.path
	for certfile.CheckNotExist(dir) == nil && dir != filepath.Dir(dir) {
		dir = filepath.Dir(dir)
	}
	probe, err := os.MkdirTemp(dir, ".warder-")
	if err != nil {
		return failure.New("choose another directory with --out", "cannot write the bot's files: %w", err)
	}
	return os.Remove(probe)
}

// fingerprintOf returns the fingerprint of a SubjectPublicKeyInfo, as in Identity.key_fingerprints.
func fingerprintOf(publicKey []byte) string {
	return fmt.Sprintf("sha256:%x", sha256.Sum256(publicKey))
}

// keyFingerprint returns the fingerprint of the bot's key, or "" if there is no key yet.
func (d botDirectory) keyFingerprint() (string, error) {
	if d.csr == nil && certfile.CheckNotExist(d.file(botKeyFile)) == nil {
		return "", nil
	}
	csr, err := d.certificateRequest("bot")
	if err != nil {
		return "", err
	}
	return fingerprintOf(csr.RawSubjectPublicKeyInfo), nil
}

// certificateRequest returns a request for the bot's key. It creates the key if there is none.
func (d botDirectory) certificateRequest(name string) (*x509.CertificateRequest, error) {
	if d.csr != nil {
		return d.csr, nil
	}
	key, err := certfile.LoadOrCreateKey(d.file(botKeyFile))
	if err != nil {
		return nil, err
	}
	return certfile.CreateCSR(key, name)
}

// moveOldFilesAside moves the files of a removed bot into a subdirectory. Its key must not be used again: certificates are valid for as long
// as their key is registered.
func (d botDirectory) moveOldFilesAside() error {
	if !d.isOutdated {
		return nil
	}
	old, err := os.MkdirTemp(d.path, "removed-")
	for _, name := range []string{botKeyFile, botCertificateFile, botCAFile, botContextFile, settings.BotFileName} {
		if err == nil && certfile.CheckNotExist(d.file(name)) != nil && (name != botKeyFile || d.csr == nil) {
			err = os.Rename(d.file(name), filepath.Join(old, name))
		}
	}
	if err != nil {
		return failure.New("choose another directory with --out", "move the files of the removed bot: %w", err)
	}
	return nil
}

// write writes the bot's files. bot.json comes first, because it marks the others as the bot's. The context comes last.
func (d botDirectory) write(certificate *warderv1.Certificate, s settings.Context, file settings.BotFile) error {
	s.CA, s.Certificate, s.Key = botCAFile, botCertificateFile, botKeyFile
	if err := os.MkdirAll(d.path, 0o700); err != nil {
		return failure.New("choose another directory with --out", "write the bot's files: %w", err)
	}
	if err := file.Write(d.path); err != nil {
		return err
	}
	for _, f := range [][2]string{{botCertificateFile, certificate.GetChainPem()}, {botCAFile, certificate.GetCaCertificatePem()}, {botContextFile, string(s.YAML())}} {
		if err := durable.WriteFile(d.file(f[0]), []byte(f[1]), 0o600); err != nil {
			return failure.New("check the disk", "write the bot's files: %w", err)
		}
	}
	return nil
}

// shellWord quotes a path for a command that the user copies, if that is needed.
func shellWord(text string) string {
	if strings.Trim(text, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-./,:") == "" {
		return text
	}
	return output.ShellQuote(text)
}
