package signer_test

import (
	"crypto/rsa"
	"math/big"
	"testing"

	"golang.org/x/crypto/ssh"

	"warder/daemon/secrets/signer"
	"warder/internal/testkit/ruletest"
)

func TestWhichPublicKeysGetAnSSHCertificate(t *testing.T) {
	line := func(bits int) string {
		public := ruletest.Must(ssh.NewPublicKey(&rsa.PublicKey{N: new(big.Int).SetBit(big.NewInt(1), bits-1, 1), E: 65537}))
		return string(ssh.MarshalAuthorizedKey(public))
	}
	parse := func(text string) error { return ruletest.Err(signer.ParseSSHKey(text)) }
	ruletest.Accepted(t, map[string]error{"2048 bits": parse(line(2048))})
	ruletest.RefusedAs(t, signer.ErrInvalid, map[string]error{
		"2047 bits":    parse(line(2047)),
		"with options": parse("no-pty " + line(2048)),
		"two keys":     parse(line(2048) + line(3072)),
	})
}
