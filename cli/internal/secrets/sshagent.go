package secrets

import (
	"bytes"
	"crypto/ed25519"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/crypto/ssh"
	"golang.org/x/crypto/ssh/agent"

	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/certfile"
	"warder/cli/internal/failure"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
)

// certifyIntoAgent checks the agent first, so that a missing or unsuitable one wastes no approval.
func certifyIntoAgent(c *session.Client, request *warderv1.SignSSHKeyRequest) (*warderv1.SignSSHKeyResponse, error) {
	const hint = `start OpenSSH's agent with eval "$(ssh-agent)", or certify a key in a file with --public-key`
	socket := c.Getenv("SSH_AUTH_SOCK")
	if socket == "" {
		return nil, failure.New(hint, "there is no ssh-agent: SSH_AUTH_SOCK is not set")
	}
	connection, err := c.Env.Network.Dial(c.Context(), "unix", socket)
	if err != nil {
		return nil, failure.New(hint, "connect to the ssh-agent: %w", err)
	}
	defer connection.Close()
	keys := agent.NewClient(connection)
	if err := checkAgent(keys); err != nil {
		return nil, failure.New(hint+"; ssh-add -L prints the agent's keys", "the agent at %s cannot hold SSH certificates: %w", socket, err)
	}
	private, key := newSSHKey()
	request.PublicKey = string(ssh.MarshalAuthorizedKey(key.PublicKey()))
	reply, err := c.Signers.SignSSHKey(c.Context(), request)
	if err != nil {
		return nil, err
	}
	parsed, _, _, _, err := ssh.ParseAuthorizedKey([]byte(reply.GetCertificate()))
	certificate, ok := parsed.(*ssh.Certificate)
	if err != nil || !ok {
		return nil, failure.New("run warder diagnose", "the node has returned no SSH certificate")
	}
	signer := output.FullName(request.GetNamespace(), request.GetName())
	seconds := uint32(reply.GetExpiresIn().GetSeconds()) //nolint:gosec // at most a day
	if err := replaceInAgent(keys, agent.AddedKey{
		PrivateKey: private, Certificate: certificate, LifetimeSecs: seconds + 1, // 0 would mean for ever
		Comment: fmt.Sprintf("warder %s %s %s", session.ClusterLabel(c.Settings), signer, strings.Join(request.GetPrincipals(), ",")),
	}); err != nil {
		return nil, failure.New(hint, "give the certificate to the ssh-agent: %w", err)
	}
	return reply, nil
}

func newSSHKey() (ed25519.PrivateKey, ssh.Signer) {
	_, private, _ := ed25519.GenerateKey(nil)  // the default source of randomness cannot fail
	signer, _ := ssh.NewSignerFromKey(private) // cannot fail for this type
	return private, signer
}

// checkAgent tries an agent with an expired certificate that no server trusts. An agent's reply proves nothing: gpg-agent 2.2 reports
// success, misreads the request, and writes the private key to disk as a comment.
func checkAgent(keys agent.Agent) error {
	private, signer := newSSHKey()
	if keys.Remove(signer.PublicKey()) == nil { // it never had this key, and would keep the trial key for ever
		return errors.New("like gpg-agent, it ignores requests to remove a key")
	}
	trial := &ssh.Certificate{Key: signer.PublicKey(), CertType: ssh.UserCert, ValidPrincipals: []string{"nobody"}, ValidBefore: 1}
	if err := trial.SignCert(rand.Reader, signer); err != nil {
		return err
	}
	if err := keys.Add(agent.AddedKey{PrivateKey: private, Certificate: trial, LifetimeSecs: 60, Comment: "warder trial"}); err != nil {
		return fmt.Errorf("it is locked, or refuses them: %w", err)
	}
	listed, err := keys.List()
	if err == nil && !slices.ContainsFunc(listed, func(key *agent.Key) bool { return bytes.Equal(key.Blob, trial.Marshal()) }) {
		err = errors.New("it does not list a certificate that it has accepted")
	}
	_, _ = keys.Remove(trial), keys.Remove(trial.Key) // it has at most one of them, and only for a minute
	return err
}

// replaceInAgent adds a key, and removes the earlier ones with its comment. By default, sshd lets a client try only six keys.
func replaceInAgent(keys agent.Agent, added agent.AddedKey) error {
	earlier, err := keys.List()
	if err := errors.Join(err, keys.Add(added)); err != nil {
		return err
	}
	for _, key := range earlier {
		if key.Comment == added.Comment {
			_ = keys.Remove(key) // it may just have expired
		}
	}
	return nil
}

// writeForSSHConfig writes a copy of the certificate for each principal, and returns the line for ssh_config that selects it. With
// that line, ssh offers the certificate before the agent's other keys, and also under IdentitiesOnly. CertificateFile would
// need the bare key in the agent too.
func writeForSSHConfig(c *session.Client, request *warderv1.SignSSHKeyRequest, certificate string) (line string, _ error) {
	home := c.Getenv("HOME")
	if home == "" {
		return "", errors.New("HOME is not set")
	}
	fileName := strings.NewReplacer("/", "=", ":", "~").Replace // no principal has these replacements
	dir := filepath.Join(home, ".ssh", "warder", fileName(session.ClusterLabel(c.Settings)), request.GetNamespace()+"."+request.GetName())
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return "", err
	}
	for _, principal := range request.GetPrincipals() {
		if err := certfile.WriteShared(filepath.Join(dir, fileName(principal)+"-cert.pub"), []byte(certificate), 0o600); err != nil {
			return "", err
		}
	}
	return fmt.Sprintf(`IdentityFile "%s/%%r-cert.pub"`, strings.ReplaceAll(dir, "%", "%%")), nil
}
