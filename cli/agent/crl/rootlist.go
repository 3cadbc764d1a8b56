package crl

import (
	"bytes"
	"context"
	"crypto/x509"
	"encoding/asn1"
	"encoding/pem"
	"time"

	"warder/cli/internal/failure"
	"warder/cli/internal/output"
)

// readRootList reads the revocation list of a CA above the named device CAs, in PEM or DER. It returns an expired list with an error.
func readRootList(ctx context.Context, c Config, path string, names []string) (*x509.RevocationList, error) {
	der, err := c.Keeper.ReadFile("--root-crl", path)
	if err != nil {
		return nil, err
	}
	if block, rest := pem.Decode(der); block != nil && !bytes.Contains(rest, []byte(crlType)) {
		der = block.Bytes
	}
	list, err := parseList(der)
	if err != nil {
		return nil, failure.New("make one with: openssl ca -gencrl", "--root-crl %s must contain one revocation list", path)
	}
	isIssuer := false
	for _, name := range names {
		chain, err := c.Keeper.Fetch(ctx, "/device-ca/"+name+".pem")
		if err != nil {
			return nil, err
		}
		_, above := pem.Decode(chain)
		for block, rest := pem.Decode(above); block != nil; block, rest = pem.Decode(rest) {
			issuer, err := x509.ParseCertificate(block.Bytes)
			isIssuer = isIssuer || err == nil && bytes.Equal(issuer.RawSubject, list.RawIssuer)
		}
	}
	switch {
	case !isIssuer:
		return nil, failure.New("give the list of the present root", "--root-crl %s is from no CA above these device CAs", path)
	case !list.NextUpdate.IsZero() && list.NextUpdate.Before(time.Now()):
		return list, failure.New("make a new one with the root's key",
			"--root-crl %s has expired on %s, so servers refuse all devices", path, list.NextUpdate.Format(time.DateOnly))
	case !list.NextUpdate.IsZero() && time.Until(list.NextUpdate) < min(30*output.Day, list.NextUpdate.Sub(list.ThisUpdate)/3):
		c.Keeper.Noticef("--root-crl %s ends on %s, and servers then refuse all devices: make a new one",
			path, list.NextUpdate.Format(time.DateOnly))
	}
	return list, nil
}

// parseList also accepts version 1, which OpenSSL writes unless it is configured to number its lists. It then sets only the issuer and the dates.
func parseList(der []byte) (*x509.RevocationList, error) {
	if list, err := x509.ParseRevocationList(der); err == nil {
		return list, nil
	}
	var first struct {
		List struct {
			Algorithm  struct{ ID asn1.ObjectIdentifier }
			Issuer     asn1.RawValue
			ThisUpdate time.Time
			NextUpdate time.Time `asn1:"optional"`
		}
	}
	_, err := asn1.Unmarshal(der, &first)
	return &x509.RevocationList{Raw: der, RawIssuer: first.List.Issuer.FullBytes, ThisUpdate: first.List.ThisUpdate, NextUpdate: first.List.NextUpdate}, err
}
