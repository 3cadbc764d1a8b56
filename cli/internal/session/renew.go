package session

import (
	"bytes"
	"context"
	"crypto"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"runtime"
	"slices"
	"syscall"
	"time"

	"github.com/smallstep/pkcs7"
	"google.golang.org/protobuf/types/known/timestamppb"

	"warder/api/client"
	"warder/api/sessioncert"
	warderv1 "warder/api/warder/v1"
	"warder/cli/agent/process"
	"warder/cli/devicekey"
	"warder/cli/internal/certfile"
	"warder/cli/internal/failure"
	"warder/cli/internal/input"
	"warder/cli/internal/output"
	"warder/cli/internal/settings"
)

// Renew replaces the context's certificate with a new one for the same key. It leaves the key file alone and replaces the
// certificate file by a rename. Parallel renewals and a crash at any moment therefore leave a certificate that matches the
// key.
func (sess *Session) Renew(ctx context.Context, s settings.Context) (*warderv1.RenewCertificateResponse, error) {
	reply, err := sess.renewOnce(ctx, s)
	if err != nil || reply.GetCertificate().GetCaCertificatePem() != "" {
		return reply, err
	}
	// The answer over EST has no issuers and no CA file, and both may have changed while the device was away.
	complete, err := sess.renewOnce(ctx, s)
	if err != nil {
		sess.Noticef("the certificate was renewed, but its issuers and the CA file were not updated: %s; run: warder identity renew", failure.Summary(err))
		return reply, nil
	}
	return complete, nil
}

func (sess *Session) renewOnce(ctx context.Context, s settings.Context) (*warderv1.RenewCertificateResponse, error) {
	path, err := filepath.EvalSymlinks(s.Certificate)
	if err != nil {
		return nil, failure.New("check the context file", "certificate: %w", err)
	}
	pair, err := devicekey.Pair(path, s.Key, s.TPM)
	if err != nil {
		return nil, failure.New("check certificate and key in the context file", "certificate %s: %w", path, err)
	}
	if err := certfile.CheckOnlyCertificates(path); err != nil {
		return nil, err
	}
	// Create the file before the request: if it cannot be written, no certificate is issued in vain.
	file, err := os.CreateTemp(filepath.Dir(path), ".renewal-*")
	if err != nil {
		return nil, failure.New("make the directory writable, or write a new certificate elsewhere with --out", "replace certificate %s: %w", path, err)
	}
	defer func() { _ = os.Remove(file.Name()) }() // a successful renewal has renamed it already
	defer func() { _ = file.Close() }()           // a successful renewal has closed it already
	csr, err := certfile.CreateCSR(pair.PrivateKey.(crypto.Signer), "renewal")
	if err != nil {
		return nil, err
	}
	c, err := sess.DialWithoutToken(s)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	reply, err := c.requestRenewal(ctx, pair, csr.Raw)
	if err != nil {
		return nil, err
	}
	if roots := reply.GetCertificate().GetCaCertificatePem(); roots != "" {
		sess.updateCAFile(s.CA, []byte(roots))
	}
	sess.updateDeviceCAFile(filepath.Dir(s.Certificate), reply.GetCertificate())
	return reply, certfile.Replace(file, path, s.Key, s.TPM, reply.GetCertificate().GetChainPem())
}

// updateCAFile only warns of a failure. An old CA file works until its certificate expires, so a read-only file must stop nothing.
func (sess *Session) updateCAFile(path string, roots []byte) {
	if err := certfile.UpdateCAFile(path, roots); err != nil {
		sess.Noticef("CA file %s was not updated: %v; make its directory writable, or copy the file of another caller", path, err)
	}
}

// requestRenewal uses EST for a device's certificate that the RPCs refuse: one that has expired, or whose key a restore has lost.
// The node decides about the expiry, because the device's clock may be wrong.
func (c *Client) requestRenewal(ctx context.Context, old *tls.Certificate, csr []byte) (*warderv1.RenewCertificateResponse, error) {
	reply, err := c.Identities.RenewCertificate(ctx, &warderv1.RenewCertificateRequest{Csr: csr})
	refusals := []warderv1.Reason{warderv1.Reason_REASON_CERTIFICATE_WRONG_KEY, warderv1.Reason_REASON_CERTIFICATE_UNKNOWN, warderv1.Reason_REASON_CERTIFICATE_EXPIRED}
	if !isFromDeviceCA(old.Leaf) || !slices.Contains(refusals, client.Reason(err)) {
		return reply, withAdviceAfterExpiry(err, old.Leaf)
	}
	recovered, estErr := c.renewOverEST(ctx, old, csr)
	if estErr == nil || time.Now().After(old.Leaf.NotAfter) {
		return recovered, estErr
	}
	return nil, err
}

// isDevice reports whether a certificate's SPIFFE ID is that of a device, as in spiffe://DOMAIN/ns/NAMESPACE/device/NAME.
func isDevice(certificate *x509.Certificate) bool {
	return len(certificate.URIs) > 0 && path.Base(path.Dir(certificate.URIs[0].Path)) == "device"
}

// AdviceAfterExpiry returns the next step for a device whose certificate has expired. For another caller, it returns otherwise.
func AdviceAfterExpiry(own *x509.Certificate, otherwise string) string {
	const enrol = "ask an operator for a new enrolment token: warder device token NAME"
	switch {
	case !isDevice(own):
		return otherwise
	case isFromDeviceCA(own):
		return "run warder identity renew; if the device's profile allows no renewal this late, " + enrol
	}
	return enrol
}

// withAdviceAfterExpiry replaces the advice for operators and workloads if a node has refused a device's expired certificate.
func withAdviceAfterExpiry(err error, own *x509.Certificate) error {
	if !isDevice(own) {
		return err
	}
	return failure.WithHint(err, client.ReasonError(warderv1.Reason_REASON_CERTIFICATE_EXPIRED), AdviceAfterExpiry(own, ""))
}

// explainExpiry is withAdviceAfterExpiry for the certificate that the command has used.
func (sess *Session) explainExpiry(err error) error {
	if client.Reason(err) != warderv1.Reason_REASON_CERTIFICATE_EXPIRED {
		return err
	}
	own, readErr := certfile.Read(sess.certificateFile)
	if readErr != nil { // the command has used none
		return err
	}
	return withAdviceAfterExpiry(err, own)
}

// isFromDeviceCA reports whether a certificate has a subject. Those of the cluster's own CA have none.
func isFromDeviceCA(certificate *x509.Certificate) bool { return len(certificate.Subject.Names) > 0 }

func (c *Client) renewOverEST(ctx context.Context, old *tls.Certificate, csr []byte) (*warderv1.RenewCertificateResponse, error) {
	answer, err := c.Fetch(ctx, "/.well-known/est/simplereenroll", base64.StdEncoding.AppendEncode(nil, csr))
	if err != nil {
		return nil, failure.Refusal("ask an operator for a new enrolment token", "renew the expired certificate: %w", err)
	}
	der, _ := base64.StdEncoding.AppendDecode(nil, answer) // the parser refuses what remains after an error
	message, err := pkcs7.Parse(der)
	if err != nil || len(message.Certificates) == 0 {
		return nil, failure.New("report this as a bug of the server", "the answer has no certificate")
	}
	leaf := message.Certificates[0]
	renewed := &warderv1.Certificate{Serial: leaf.SerialNumber.Text(16), NotBefore: timestamppb.New(leaf.NotBefore), NotAfter: timestamppb.New(leaf.NotAfter)}
	chain := [][]byte{leaf.Raw}
	if bytes.Equal(leaf.AuthorityKeyId, old.Leaf.AuthorityKeyId) {
		chain = append(chain, old.Certificate[1:]...)
	}
	for _, der := range chain {
		renewed.ChainPem += string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}))
	}
	return &warderv1.RenewCertificateResponse{Certificate: renewed}, nil
}

const (
	// warnBefore is how long before a certificate expires the user is warned. For a short-lived certificate, it is half of the
	// validity period.
	warnBefore = 14 * 24 * time.Hour
	// renewalTimeout limits an automatic renewal. The user is waiting for the command to end.
	renewalTimeout = 5 * time.Second
)

// renewalDueAt returns when a certificate should be renewed. One that outlasts the CA file is due early, because a renewal updates that file.
func renewalDueAt(own *x509.Certificate, caFile string) time.Time {
	due := certfile.RenewalDueAt(own)
	if update, ok := certfile.CAUpdateDueAt(caFile); ok && isFromDeviceCA(own) && update.Before(due) && update.After(own.NotBefore.Add(output.Day)) {
		return update
	}
	return due
}

// renewIfDue runs after each command that used the context's certificate. If a third of the validity period is left and the
// command succeeded, it renews the certificate. Otherwise it warns if the certificate expires soon. Its errors do not change the
// command's exit code.
func (sess *Session) renewIfDue(ctx context.Context, succeeded bool) {
	if sess.renewable == nil {
		return
	}
	own, err := certfile.Read(sess.renewable.Certificate)
	now := time.Now()
	if err != nil || now.After(own.NotAfter) {
		return // the command has already reported the unreadable or expired certificate
	}
	if sessioncert.Read(own) != nil {
		return // only a new sign-in replaces such a certificate
	}
	if now.After(renewalDueAt(own, sess.renewable.CA)) && succeeded {
		if err := sess.renewAndTell(ctx, *sess.renewable); err != nil {
			sess.warnOfFailedRenewal(own, err)
		}
		return
	}
	if own.NotAfter.Sub(now) < min(warnBefore, certfile.ValidityPeriod(own)/2) {
		sess.Notice("certificate " + sess.renewable.Certificate + " expires at " + own.NotAfter.UTC().Format(time.RFC3339) + "; renew it with: warder identity renew")
	}
}

// RenewWhileRunning renews the certificate that renewIfDue would renew, until ctx ends. It is for a command that may outlast the
// certificate, and shares its output with another program. So it reports only each renewal, and the first of a series of failures.
func (sess *Session) RenewWhileRunning(ctx context.Context) {
	if sess.renewable == nil {
		return
	}
	s := *sess.renewable
	own, err := certfile.Read(s.Certificate)
	if err != nil || sessioncert.Read(own) != nil {
		return
	}
	var hasFailed bool
	renewer := Renewer{caFile: s.CA, report: func(string, ...any) {}}
	renewer.Current = func() (*x509.Certificate, error) {
		own, err = certfile.Read(s.Certificate)
		return own, err
	}
	renewer.Renew = func(ctx context.Context) error {
		err := sess.renewAndTell(ctx, s)
		if err != nil && !hasFailed && ctx.Err() == nil {
			sess.warnOfFailedRenewal(own, err)
		}
		hasFailed = err != nil
		return err
	}
	if err := renewer.run(ctx); err != nil {
		sess.Noticef("certificate %s is no longer renewed, so this command cannot start again: %s", s.Certificate, failure.Summary(err))
	}
}

func (sess *Session) renewAndTell(ctx context.Context, s settings.Context) error {
	ctx, cancel := context.WithTimeout(ctx, renewalTimeout)
	defer cancel()
	reply, err := sess.Renew(ctx, s)
	if err == nil {
		sess.Notice("renewed certificate " + s.Certificate + "; it now expires at " + output.Time(reply.GetCertificate().GetNotAfter()))
	}
	return err
}

func (sess *Session) warnOfFailedRenewal(own *x509.Certificate, err error) {
	sess.Noticef("certificate %s expires at %s and could not be renewed: %s", sess.renewable.Certificate, own.NotAfter.UTC().Format(time.RFC3339), failure.Summary(err))
}

// hookTimeout limits the --exec command, so that a command that hangs does not block later renewals.
const hookTimeout = time.Minute

// shellTimeout limits the commands that are repeated until they succeed. systemd gives a service 90 s to stop, and 90 s to start.
const shellTimeout = 5 * time.Minute

func (sess *Session) RunHook(ctx context.Context, hook string) error {
	if err := sess.runShellWithin(ctx, hook, hookTimeout); err != nil {
		return failure.New("the certificate was renewed; correct the --exec command", "--exec command %q failed: %w", hook, err)
	}
	return nil
}

// RunShell runs a user's shell command for at most shellTimeout, unless it is empty. Its output goes to stderr.
func (sess *Session) RunShell(ctx context.Context, line string) error {
	return sess.runShellWithin(ctx, line, shellTimeout)
}

func (sess *Session) runShellWithin(ctx context.Context, line string, limit time.Duration) error {
	if line == "" {
		return nil
	}
	args := []string{"/bin/sh", "-c", line}
	if runtime.GOOS == "windows" {
		args = []string{"powershell", "-NoProfile", "-NonInteractive", "-Command", line}
	}
	return sess.RunProgram(ctx, args, limit, nil, sess.Stderr, sess.Stderr)
}

// RunProgram runs a user's program, and kills it with its children at a time limit.
func (sess *Session) RunProgram(ctx context.Context, args []string, limit time.Duration, stdin io.Reader, stdout, stderr io.Writer) error {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	deadline, _ := ctx.Deadline() // the caller's can be earlier
	limit = time.Until(deadline)
	command := exec.CommandContext(ctx, args[0], args[1:]...) //nolint:gosec // the user's own command
	command.Stdin, command.Stdout, command.Stderr, command.WaitDelay = stdin, stdout, stderr, time.Second
	signalAll := process.PrepareSignals(command, true, input.IsTerminal(sess.Stdin) || input.IsTerminal(sess.Stderr))
	command.Cancel = func() error { return signalAll(syscall.SIGKILL) }
	if err := process.Start(command); err != nil {
		return err
	}
	switch err := process.Wait(command, sess.Env.WaitForProgram); {
	case err == nil, errors.Is(err, exec.ErrWaitDelay): // the command may have started a daemon that keeps its output open
		return nil
	case errors.Is(ctx.Err(), context.DeadlineExceeded):
		return fmt.Errorf("it was killed with its children at the time limit of %s", limit.Round(100*time.Millisecond))
	default:
		return err
	}
}
