package certfile

import (
	"bytes"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"time"

	"warder/internal/usertext"
)

// UpdateCAFile replaces the cluster's CA certificates in a file with roots, which a node has sent. It keeps the file's other PEM blocks,
// such as the certificates of other clusters. It writes the file only if the cluster's certificates have changed.
func UpdateCAFile(path string, roots []byte) error {
	first, _ := pem.Decode(roots)
	cluster := authorityName(first)
	if cluster == "" {
		return errors.New("the node sent no valid CA certificate")
	}
	path, err := filepath.EvalSymlinks(path)
	if err != nil {
		return err
	}
	text, err := usertext.ReadFile(path)
	if err != nil {
		return err
	}
	var own, others []byte
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		if authorityName(block) == cluster {
			own = append(own, pem.EncodeToMemory(block)...)
		} else {
			others = append(others, pem.EncodeToMemory(block)...)
		}
	}
	if bytes.Equal(own, roots) {
		return nil
	}
	return ReplaceShared(path, slices.Concat(others, roots))
}

// authorityName returns what all CA certificates of one cluster have in common: the name and the trust domain. It returns "" if the block
// is not a CA certificate.
func authorityName(block *pem.Block) string {
	if block == nil {
		return ""
	}
	certificate, err := x509.ParseCertificate(block.Bytes)
	if err != nil || !certificate.IsCA {
		return ""
	}
	return fmt.Sprintf("%q %q", certificate.Subject.CommonName, certificate.PermittedURIDomains)
}

// caUpdateTime is how long before its end a cluster's CA is sure to have a successor.
const caUpdateTime = 3 * 365 * 24 * time.Hour

// CAUpdateDueAt returns from when a newer CA file should be fetched. ok is false if the file has no CA of a cluster. With several clusters,
// the earliest one counts.
func CAUpdateDueAt(path string) (due time.Time, ok bool) {
	text, _ := usertext.ReadFile(path) // dialling reports the error
	ends := map[string]time.Time{}
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		root, err := x509.ParseCertificate(block.Bytes)
		if name := authorityName(block); err == nil && len(root.PermittedURIDomains) > 0 && root.NotAfter.After(ends[name]) {
			ends[name] = root.NotAfter
		}
	}
	if len(ends) == 0 {
		return due, false
	}
	return slices.MinFunc(slices.Collect(maps.Values(ends)), time.Time.Compare).Add(-caUpdateTime), true
}
