package daemon

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"reflect"
	"sync"
	"sync/atomic"
	"time"

	"warder/daemon/seal"
)

// identityFile is a member's node.json, with the certificate and the trusted roots that new connections use.
type identityFile struct {
	dir         string     // the directory that contains node.json
	mu          sync.Mutex // held while update changes the file
	saved       atomic.Pointer[seal.NodeIdentity]
	certificate atomic.Pointer[tls.Certificate]
	roots       atomic.Pointer[x509.CertPool]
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
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM(saved.Roots) {
		return errors.New("node.json contains no valid CA certificate")
	}
	i.saved.Store(&saved)
	i.certificate.Store(&certificate)
	i.roots.Store(roots)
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
func (i *identityFile) authorityExpiry() (last time.Time) {
	for block, rest := pem.Decode(i.saved.Load().Roots); block != nil; block, rest = pem.Decode(rest) {
		if root, err := x509.ParseCertificate(block.Bytes); err == nil && root.NotAfter.After(last) {
			last = root.NotAfter
		}
	}
	return last
}
