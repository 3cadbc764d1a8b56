package signer

import (
	"bytes"
	"crypto/rand"
	"crypto/rsa"
	"fmt"
	"time"

	"golang.org/x/crypto/ssh"
)

// SSHRequest is what a user certificate says.
type SSHRequest struct {
	Key        ssh.PublicKey
	KeyID      string // sshd logs it
	Principals []string
	Extensions []string // besides permit-pty
}

// ParseSSHKey parses a user's public key. It refuses certificates and weak keys.
func ParseSSHKey(line string) (ssh.PublicKey, error) {
	key, _, options, rest, err := ssh.ParseAuthorizedKey([]byte(line))
	if err == nil && len(options) == 0 && len(bytes.TrimSpace(rest)) == 0 {
		switch key.Type() {
		case ssh.KeyAlgoED25519, ssh.KeyAlgoSKED25519, ssh.KeyAlgoECDSA256, ssh.KeyAlgoSKECDSA256, ssh.KeyAlgoECDSA384, ssh.KeyAlgoECDSA521:
			return key, nil
		case ssh.KeyAlgoRSA:
			if key.(ssh.CryptoPublicKey).CryptoPublicKey().(*rsa.PublicKey).N.BitLen() >= 2048 {
				return key, nil
			}
		}
	}
	return nil, fmt.Errorf("%w: give one public key as in id_ed25519.pub: Ed25519, ECDSA, or RSA with at least 2048 bits", ErrInvalid)
}

// SignSSH returns a user certificate as one line.
func (s *Signer) SignSSH(r SSHRequest, l Lifetime) (line string, expires time.Time, err error) {
	if len(r.Principals) == 0 { // some servers take that for all
		return "", expires, fmt.Errorf("%w: a certificate needs a principal", ErrInvalid)
	}
	private, from, until, err := s.begin(true, l)
	if err != nil {
		return "", expires, err
	}
	authority, err := ssh.NewSignerFromSigner(private)
	if err != nil {
		return "", expires, err
	}
	certificate := &ssh.Certificate{
		Key: r.Key, CertType: ssh.UserCert, KeyId: r.KeyID, ValidPrincipals: r.Principals, ValidAfter: uint64(from), ValidBefore: uint64(until),
		Extensions: map[string]string{"permit-pty": ""},
	}
	for _, name := range r.Extensions {
		certificate.Extensions[name] = ""
	}
	if err := certificate.SignCert(rand.Reader, authority); err != nil {
		return "", expires, err
	}
	return string(ssh.MarshalAuthorizedKey(certificate)), time.Unix(until, 0), nil
}

// ExportSSH returns the lines for sshd's TrustedUserCAKeys.
func (s *Signer) ExportSSH() (string, error) {
	if err := s.checkConfirmed(); err != nil {
		return "", err
	}
	var lines []byte
	for _, k := range s.Keys {
		private, err := k.parse()
		if err != nil {
			return "", err
		}
		public, err := ssh.NewPublicKey(private.Public())
		if err != nil {
			return "", err
		}
		lines = fmt.Appendf(lines, "%s %s %s\n", bytes.TrimSpace(ssh.MarshalAuthorizedKey(public)), s.ID, k.ID)
	}
	return string(lines), nil
}
