package input_test

import (
	"testing"

	"golang.org/x/crypto/ssh"

	"warder/cli/internal/input"
)

func FuzzParseSSHKey(f *testing.F) {
	const key = "AAAAC3NzaC1lZDI1NTE5AAAAIAABAgMEBQYHCAkKCwwNDg8QERITFBUWFxgZGhscHR4f"
	f.Add([]byte("ssh-ed25519 " + key))
	f.Add([]byte("---- BEGIN SSH2 PUBLIC KEY ----\nComment: a\\\nb\n" + key + "\n---- END SSH2 PUBLIC KEY ----"))
	f.Add([]byte("-----BEGIN RSA PUBLIC KEY-----\nMAYCAQ8CAQM=\n-----END RSA PUBLIC KEY-----"))
	f.Fuzz(func(t *testing.T, text []byte) {
		key, err := input.ParseSSHKey(text)
		if err != nil {
			return
		}
		again, err := input.ParseSSHKey(ssh.MarshalAuthorizedKey(key)) // refuses some exponents that PEM allows
		if err == nil && ssh.FingerprintSHA256(again) != ssh.FingerprintSHA256(key) {
			t.Error("a node would read another key")
		}
	})
}
