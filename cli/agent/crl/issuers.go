package crl

import (
	"bytes"
	"context"
	"encoding/pem"
	"os"
	"slices"
	"strings"

	"warder/cli/internal/certfile"
	"warder/cli/internal/failure"
	"warder/cli/internal/input"
	"warder/cli/internal/output"
)

// issuers has the full names of the CAs in the arguments, and of those that have replaced them.
type issuers struct {
	names  []string
	failed []string // the arguments that no node has answered for
	cause  error
}

func findIssuers(ctx context.Context, c Config) (found issuers) {
	for _, arg := range c.CAs {
		given := output.FullName(input.SplitName(arg, c.Namespace))
		text, err := c.Keeper.Fetch(ctx, "/device-ca/"+given+".issuers")
		if err != nil {
			found.failed = append(found.failed, arg)
			if found.cause == nil {
				found.cause = err
			}
		}
		for name := range strings.FieldsSeq(string(text)) {
			if !slices.Contains(found.names, name) {
				found.names = append(found.names, name)
			}
		}
	}
	return found
}

// updateChains writes the certificates of the CAs to a file. After an error, it adds certificates and removes none.
func updateChains(ctx context.Context, c Config, of issuers, path string) (changed bool, _ error) {
	old, _ := os.ReadFile(path) // if it cannot be read, it is written anew
	cause := of.cause
	var all, text []byte
	for _, name := range of.names {
		chain, err := c.Keeper.Fetch(ctx, "/device-ca/"+name+".pem")
		all = append(all, chain...)
		if cause == nil {
			cause = err
		}
	}
	if cause != nil {
		all = append(all, old...)
	}
	if len(old) > 0 && (certfile.CheckOnlyCertificates(path) != nil || !bytes.Contains(old, []byte("CERTIFICATE"))) {
		return false, failure.New("choose another path for --ca-out", "%s has something else than certificates", path)
	}
	for block, rest := pem.Decode(all); block != nil; block, rest = pem.Decode(rest) {
		if one := pem.EncodeToMemory(block); !bytes.Contains(text, one) { // two CAs can have the same root
			text = append(text, one...)
		}
	}
	if bytes.Equal(text, old) {
		return false, cause
	}
	if err := certfile.WriteShared(path, text, 0o644); err != nil {
		return true, err
	}
	return true, cause
}
