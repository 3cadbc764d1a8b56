package crl

import (
	"bytes"
	"context"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"slices"
	"strings"
	"time"

	"warder/cli/internal/failure"
)

const crlType = "X509 CRL"

// updateLists returns the file's next content. If only some lists can be fetched, it returns the content and an error.
func updateLists(ctx context.Context, c Config, of issuers, path string, file []byte, rootLists []string) (text []byte, _ error) {
	if len(file) > 0 && !bytes.Contains(file, []byte(crlType)) {
		return nil, failure.New("choose another path", "%s has something else than revocation lists", path)
	}
	var old, lists []*x509.RevocationList
	for block, rest := pem.Decode(file); block != nil; block, rest = pem.Decode(rest) {
		if list, err := parseList(block.Bytes); err == nil {
			old = append(old, list)
		}
	}
	names, failed, cause := of.names, of.failed, of.cause
	for _, name := range names {
		list, err := fetchList(ctx, c, name)
		if err != nil {
			failed = append(failed, name)
			if cause == nil {
				cause = err
			}
			continue
		}
		if at := slices.IndexFunc(old, hasIssuerOf(list)); at >= 0 && isAsNew(old[at], list) {
			list = old[at]
		}
		lists = append(lists, list)
	}
	if len(lists) == 0 {
		return nil, cause
	}
	for _, path := range rootLists {
		list, err := readRootList(ctx, c, path, names)
		if err != nil {
			failed = append(failed, path)
			if cause == nil {
				cause = err
			}
		}
		if list != nil {
			lists = append(lists, list)
		}
	}
	if cause != nil {
		cause = fmt.Errorf("the list of %s is not up to date: %w", strings.Join(failed, " and "), cause)
		for _, list := range old { // without its list, a broker would refuse all devices of a CA
			if !slices.ContainsFunc(lists, hasIssuerOf(list)) {
				lists = append(lists, list)
			}
		}
	}
	for _, list := range lists {
		text = append(text, pem.EncodeToMemory(&pem.Block{Type: crlType, Bytes: list.Raw})...)
	}
	return text, cause
}

func fetchList(ctx context.Context, c Config, name string) (*x509.RevocationList, error) {
	der, err := c.Keeper.Fetch(ctx, "/device-ca/"+name+".crl")
	if err != nil {
		return nil, err
	}
	list, err := x509.ParseRevocationList(der)
	if err != nil {
		return nil, failure.New("check --endpoint", "the revocation list of %s: %w", name, err)
	}
	return list, nil
}

func hasIssuerOf(list *x509.RevocationList) func(*x509.RevocationList) bool {
	return func(other *x509.RevocationList) bool {
		// A root's list may name no key.
		return bytes.Equal(other.AuthorityKeyId, list.AuthorityKeyId) && bytes.Equal(other.RawIssuer, list.RawIssuer)
	}
}

// isAsNew reports whether the file's list is as new as the fetched one. Each node signs its own, and may lag behind.
// A later time counts too: the file may be from before release 0.4.0, when a restore could lower the number.
func isAsNew(old, fetched *x509.RevocationList) bool {
	if now := time.Now(); old.ThisUpdate.After(now) && !fetched.ThisUpdate.After(now) {
		return false // a node's clock was ahead; with a list that is not yet valid, a broker refuses every device
	}
	return old.Number != nil && fetched.Number != nil && old.Number.Cmp(fetched.Number) >= 0 && !fetched.ThisUpdate.After(old.ThisUpdate)
}
