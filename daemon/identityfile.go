package daemon

import (
	"bytes"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/hex"
	"encoding/pem"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"warder/daemon/core/custody/seal"
)

// identityFile is a member's node.json, with the certificate and the trusted roots that new connections use.
type identityFile struct {
	dir         string     // the directory that contains node.json
	mu          sync.Mutex // held while update changes the file
	saved       atomic.Pointer[seal.NodeIdentity]
	certificate atomic.Pointer[tls.Certificate]
	roots       atomic.Pointer[x509.CertPool]
	rootList    atomic.Pointer[[]*x509.Certificate] // the certificates in roots
}

func newIdentityFile(dir string, saved seal.NodeIdentity) (*identityFile, error) {
	i := &identityFile{dir: dir}
	return i, i.applyToTLS(saved)
}

// applyToTLS parses the certificate and the roots, and makes new TLS connections use them.
func (i *identityFile) applyToTLS(saved seal.NodeIdentity) error {
	certificate, err := tls.X509KeyPair(saved.Certificate, saved.PrivateKey)
	if err != nil {
		return fmt.Errorf("the node's certificate: %w", err)
	}
	roots, list := x509.NewCertPool(), []*x509.Certificate{}
	for block, rest := pem.Decode(saved.Roots); block != nil; block, rest = pem.Decode(rest) {
		if root, err := x509.ParseCertificate(block.Bytes); err == nil {
			roots.AddCert(root)
			list = append(list, root)
		}
	}
	if len(list) == 0 {
		return errors.New("node.json contains no valid CA certificate")
	}
	i.saved.Store(&saved)
	i.certificate.Store(&certificate)
	if !roots.Equal(i.roots.Load()) { // a new pool makes every open connection verify its peer again
		i.rootList.Store(&list)
		i.roots.Store(roots)
	}
	return nil
}

// update saves a change to node.json and applies it to new TLS connections. change gets a shallow copy: it must replace slices and maps, not
// modify them.
func (i *identityFile) update(change func(*seal.NodeIdentity)) error {
	i.mu.Lock()
	defer i.mu.Unlock()
	changed := *i.saved.Load()
	change(&changed)
	if reflect.DeepEqual(changed, *i.saved.Load()) {
		return nil
	}
	if err := changed.Save(i.dir); err != nil {
		return err
	}
	return i.applyToTLS(changed)
}

// certificateExpiry returns when the node's own certificate expires.
func (i *identityFile) certificateExpiry() time.Time { return i.certificate.Load().Leaf.NotAfter }

// authorityExpiry returns when the last of the CA certificates that the node trusts expires.
func (i *identityFile) authorityExpiry() time.Time {
	return slices.MaxFunc(*i.rootList.Load(), func(a, b *x509.Certificate) int { return a.NotAfter.Compare(b.NotAfter) }).NotAfter
}

// hasUntrustedIssuer reports whether a certificate names an issuer that the node does not trust. It verifies no signature.
// Certificates with a subject do not count: they are from a device CA or a manufacturer, which no rotation replaces.
func (i *identityFile) hasUntrustedIssuer(certificate *x509.Certificate) bool {
	isIssuer := func(root *x509.Certificate) bool { return bytes.Equal(root.SubjectKeyId, certificate.AuthorityKeyId) }
	return len(certificate.Subject.Names) == 0 && len(certificate.AuthorityKeyId) > 0 && !slices.ContainsFunc(*i.rootList.Load(), isIssuer)
}

// isPinned reports whether a certificate contains the TLS key of the member with this id.
func (i *identityFile) isPinned(id string, certificate *x509.Certificate) bool {
	return i.saved.Load().PeerKeys[id] == publicKeyHash(certificate)
}

// publicKeyHash returns the SHA-256 of a certificate's SubjectPublicKeyInfo, in hexadecimal.
func publicKeyHash(certificate *x509.Certificate) string {
	hash := sha256.Sum256(certificate.RawSubjectPublicKeyInfo)
	return hex.EncodeToString(hash[:])
}
