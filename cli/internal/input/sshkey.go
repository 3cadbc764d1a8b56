package input

import (
	"bytes"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"

	"golang.org/x/crypto/ssh"
)

// ParseSSHKey parses the first public key in a text with LF as its line end. It reads OpenSSH's line, and the three formats of
// "ssh-keygen -e". The default one, RFC 4716, is also PuTTYgen's.
func ParseSSHKey(text []byte) (ssh.PublicKey, error) {
	key, _, _, _, err := ssh.ParseAuthorizedKey(text)
	if err == nil {
		return key, nil
	}
	if _, rest, ok := bytes.Cut(text, []byte("---- BEGIN SSH2 PUBLIC KEY ----")); ok {
		body, _, _ := bytes.Cut(rest, []byte("---- END SSH2 PUBLIC KEY ----"))
		return parseRFC4716(body)
	}
	block, _ := pem.Decode(text)
	if block == nil {
		return nil, err
	}
	public, err := x509.ParsePKIXPublicKey(block.Bytes)
	if block.Type == "RSA PUBLIC KEY" {
		public, err = x509.ParsePKCS1PublicKey(block.Bytes)
	}
	if err != nil {
		return nil, err
	}
	return ssh.NewPublicKey(public)
}

// parseRFC4716 skips the headers. Each has a colon, and a backslash continues it on the next line (section 3.3).
func parseRFC4716(body []byte) (ssh.PublicKey, error) {
	var encoded []byte
	isContinued := false
	for line := range bytes.Lines(body) {
		line = bytes.TrimSpace(line)
		if !isContinued && !bytes.ContainsRune(line, ':') {
			encoded = append(encoded, line...)
		}
		isContinued = bytes.HasSuffix(line, []byte(`\`))
	}
	blob, err := base64.StdEncoding.AppendDecode(nil, encoded)
	if err != nil {
		return nil, err
	}
	return ssh.ParsePublicKey(blob)
}
