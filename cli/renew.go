package cli

import (
	"context"
	"crypto"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"warder/api/client"
	"warder/api/sessioncert"
	warderv1 "warder/api/warder/v1"
	"warder/internal/durable"
)

func (a *app) newIdentityRenewCmd() *cobra.Command {
	var files certificateFiles
	var daemon bool
	var hook string
	cmd := &cobra.Command{
		Use:   "renew",
		Short: "Renew your own certificate, once or (with --daemon) whenever it is due",
		Long: `Renew the certificate that the context names. Operators, workloads and devices may always renew their own certificate, until
they are disabled or revoked. The new certificate has the same validity period as the old one. The certificate of a sign-in
cannot be renewed: sign in again.

The certificate file is replaced in one step: programs that read it see either the old or the new certificate. The key stays
the same. To get a new key as well, give --out with a new directory. The command writes the key, the certificate, the CA
certificate and a context file there.

If the cluster's certificate authority was rotated, the command also updates the context's CA file.

With --daemon, the command runs until it is stopped. It renews the certificate when about a third of its validity period is
left, and retries failed renewals with growing pauses. It exits with an error if the certificate expires. It can run as a
systemd service with Type=notify.`,
		Example: `  warder identity renew
  warder identity renew --daemon --exec 'systemctl reload bot'`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			switch {
			case files.csrFile != "" && files.dir == "":
				return errorWithHint("add --out with a directory for the certificate", "--csr requires --out")
			case files.dir != "" && (daemon || hook != ""):
				return errorWithHint("leave out --out", "--out cannot be combined with --daemon or --exec, which replace the context's own certificate")
			case files.dir != "":
				return a.renewIntoDirectory(cmd, files)
			}
			s, err := a.settings()
			if err != nil {
				return err
			}
			if s.Certificate == "" {
				return errorWithHint("choose a context file with a certificate: --context FILE", "the context names no certificate")
			}
			if daemon {
				return a.keepRenewing(cmd.Context(), s, hook)
			}
			reply, err := a.renew(cmd.Context(), s)
			if err != nil {
				return err
			}
			if err := a.runHook(cmd.Context(), hook); err != nil {
				return err
			}
			return a.show(reply, func(t *table) { addCertificateRows(t, reply.GetCertificate(), s.Certificate) })
		},
	}
	files.addFlags(cmd)
	cmd.Flags().BoolVar(&daemon, "daemon", false, "keep running, and renew the certificate whenever about a third of its validity period is left")
	cmd.Flags().StringVar(&hook, "exec", "", "shell command to run after each renewal, for example to reload a service")
	return cmd
}

// renewIntoDirectory gets a certificate for a new key, or for the key of --csr, and writes it to a new directory.
func (a *app) renewIntoDirectory(cmd *cobra.Command, files certificateFiles) error {
	return a.withClient(cmd, func(c *client.Client, s settings) error {
		var reply *warderv1.RenewCertificateResponse
		err := a.obtainCertificate(files, "renewal", func(csr []byte) (_ *warderv1.Certificate, _ settings, err error) {
			reply, err = c.Identities.RenewCertificate(cmd.Context(), &warderv1.RenewCertificateRequest{Csr: csr})
			return reply.GetCertificate(), s, err
		})
		return a.showResponse(reply, err, func(t *table) { addCertificateRows(t, reply.GetCertificate(), files.dir) })
	})
}

// renew replaces the context's certificate with a new one for the same key. It leaves the key file alone and replaces the
// certificate file by a rename. Parallel renewals and a crash at any moment therefore leave a certificate that matches the
// key.
func (a *app) renew(ctx context.Context, s settings) (*warderv1.RenewCertificateResponse, error) {
	path, err := filepath.EvalSymlinks(s.Certificate)
	if err != nil {
		return nil, errorWithHint("check the context file", "certificate: %w", err)
	}
	pair, err := tls.LoadX509KeyPair(path, s.Key)
	if err != nil {
		return nil, errorWithHint("check certificate and key in the context file", "certificate %s: %w", path, err)
	}
	if err := checkOnlyCertificates(path); err != nil {
		return nil, err
	}
	// Create the file before the request: if it cannot be written, no certificate is issued in vain.
	file, err := os.CreateTemp(filepath.Dir(path), ".renewal-*")
	if err != nil {
		return nil, errorWithHint("make the directory writable, or write a new certificate elsewhere with --out", "replace certificate %s: %w", path, err)
	}
	defer func() { _ = os.Remove(file.Name()) }() // a successful renewal has renamed it already
	defer func() { _ = file.Close() }()           // a successful renewal has closed it already
	csr, err := createCSR(pair.PrivateKey.(crypto.Signer), "renewal")
	if err != nil {
		return nil, err
	}
	config, err := a.configWithoutToken(s)
	if err != nil {
		return nil, err
	}
	c, err := newClient(config)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	reply, err := c.Identities.RenewCertificate(ctx, &warderv1.RenewCertificateRequest{Csr: csr})
	if err != nil {
		return nil, err
	}
	// An old CA file works until its certificate expires, so a read-only file must not prevent the renewal.
	if err := updateCAFile(s.CA, []byte(reply.GetCertificate().GetCaCertificatePem())); err != nil {
		a.printNoticef("CA file %s was not updated: %v; make its directory writable, or copy the file of another caller", s.CA, err)
	}
	return reply, replaceCertificate(file, path, s.Key, reply.GetCertificate().GetChainPem())
}

// replaceCertificate writes the certificate chain to a temporary file, checks that it matches the key, and renames the file
// to path.
func replaceCertificate(file *os.File, path, key, chain string) error {
	_, err := file.WriteString(chain)
	if err := errors.Join(err, file.Chmod(0o644), file.Sync(), file.Close()); err != nil {
		return errorWithHint("check the disk; the old certificate is still in place", "write the new certificate: %w", err)
	}
	if _, err := tls.LoadX509KeyPair(file.Name(), key); err != nil {
		return errorWithHint("report this as a bug of the server; the old certificate is still in place", "the new certificate does not match the key: %w", err)
	}
	if err := durable.Rename(file.Name(), path); err != nil {
		return errorWithHint("check the directory; the old certificate is still in place", "replace certificate: %w", err)
	}
	return nil
}

// checkOnlyCertificates returns an error if the file also holds something else, such as the key, which a replacement would delete.
func checkOnlyCertificates(path string) error {
	text, err := os.ReadFile(path)
	if err != nil {
		return errorWithHint("check the file", "certificate: %w", err)
	}
	for {
		var block *pem.Block
		if block, text = pem.Decode(text); block == nil {
			return nil
		}
		if block.Type != "CERTIFICATE" {
			return errorWithHint("store certificate and key in separate files, or renew with --out", "certificate %s cannot be replaced: the file also holds a %s", path, block.Type)
		}
	}
}

func readCertificate(path string) (*x509.Certificate, error) {
	text, err := os.ReadFile(path) //nolint:gosec // the user's own file
	if err != nil {
		return nil, errorWithHint("check the context file", "certificate: %w", err)
	}
	block, _ := pem.Decode(text)
	if block == nil {
		return nil, errorWithHint("check the context file", "certificate %s is not in PEM format", path)
	}
	certificate, err := x509.ParseCertificate(block.Bytes)
	if err != nil {
		return nil, errorWithHint("check the context file", "certificate %s: %w", path, err)
	}
	return certificate, nil
}

// renewalDueAt returns the time at which a third of the certificate's validity period is left.
func renewalDueAt(certificate *x509.Certificate) time.Time {
	return certificate.NotAfter.Add(-validityPeriod(certificate) / 3)
}

// validityPeriod returns the length of the certificate's validity period.
func validityPeriod(certificate *x509.Certificate) time.Duration {
	return certificate.NotAfter.Sub(certificate.NotBefore)
}

const (
	// warnBefore is how long before a certificate expires the user is warned. For a short-lived certificate, it is half of the
	// validity period.
	warnBefore = 14 * 24 * time.Hour
	// renewalTimeout limits an automatic renewal. The user is waiting for the command to end.
	renewalTimeout = 5 * time.Second
)

// renewIfDue runs after each command that used the context's certificate. If a third of the validity period is left and the
// command succeeded, it renews the certificate. Otherwise it warns if the certificate expires soon. Its errors do not change the
// command's exit code.
func (a *app) renewIfDue(ctx context.Context, succeeded bool) {
	if a.renewable == nil {
		return
	}
	own, err := readCertificate(a.renewable.Certificate)
	now := time.Now()
	if err != nil || now.After(own.NotAfter) {
		return // the command has already reported the unreadable or expired certificate
	}
	if sessioncert.Read(own) != nil {
		return // only a new sign-in replaces such a certificate
	}
	end := own.NotAfter.UTC().Format(time.RFC3339)
	if now.After(renewalDueAt(own)) && succeeded {
		ctx, cancel := context.WithTimeout(ctx, renewalTimeout)
		defer cancel()
		reply, err := a.renew(ctx, *a.renewable)
		if err == nil {
			a.printNotice("renewed certificate " + a.renewable.Certificate + "; it now expires at " + formatTime(reply.GetCertificate().GetNotAfter()))
			return
		}
		a.printNotice("certificate " + a.renewable.Certificate + " expires at " + end + " and could not be renewed: " + shortError(err))
		return
	}
	if own.NotAfter.Sub(now) < min(warnBefore, validityPeriod(own)/2) {
		a.printNotice("certificate " + a.renewable.Certificate + " expires at " + end + "; renew it with: warder identity renew")
	}
}

// printNotice prints a message on stderr that is not part of the command's result.
func (a *app) printNotice(text string) {
	if a.flags.format != "json" {
		a.logf("warder: %s", terminalSafe(text))
		return
	}
	encoder := json.NewEncoder(a.env.Stderr)
	encoder.SetEscapeHTML(false)
	_ = encoder.Encode(map[string]string{"notice": text}) // there is nowhere left to report an error
}

func (a *app) printNoticef(format string, args ...any) { a.printNotice(fmt.Sprintf(format, args...)) }

// hookTimeout limits the --exec command, so that a command that hangs does not block later renewals.
const hookTimeout = time.Minute

func (a *app) runHook(ctx context.Context, hook string) error {
	if hook == "" {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, hookTimeout)
	defer cancel()
	command := exec.CommandContext(ctx, "/bin/sh", "-c", hook) //nolint:gosec // the user's own command
	command.Stdout, command.Stderr, command.WaitDelay = a.env.Stderr, a.env.Stderr, time.Second
	if err := command.Run(); err != nil {
		return errorWithHint("the certificate was renewed; correct the --exec command", "--exec command %q failed: %w", hook, err)
	}
	return nil
}
