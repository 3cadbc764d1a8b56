//go:build cgo

package main

import (
	"context"
	"encoding/hex"
	"errors"

	"warder/cli"
	"warder/hsm"
	"warder/hsm/pkcs11"
)

// tokens gives the command line access to PKCS#11 tokens.
type tokens struct {
	child []string // the command that loads the library
}

func (t tokens) config(token cli.HSMToken) pkcs11.Config {
	return pkcs11.Config{
		Module: token.Module, Label: token.Label, Serial: token.Serial, Init: token.InitArgs, Timeout: token.Timeout, Env: token.Env, Executable: t.child,
		SmallRootKeys: token.RootKeyBits == hsm.SmallRSABits,
		PIN: func(ctx context.Context) ([]byte, error) {
			if token.PIN != "" {
				return []byte(token.PIN), nil
			}
			source, err := hsm.ParsePIN(token.PINSource)
			if err != nil {
				return nil, err
			}
			return source(ctx)
		},
	}
}

func (t tokens) CreateToken(ctx context.Context, token cli.HSMToken) error {
	return pkcs11.CreateToken(ctx, t.config(token))
}

func (t tokens) CheckToken(ctx context.Context, token cli.HSMToken) (cli.HSMReport, error) {
	if token.KMS.Region != "" {
		return checkKMS(ctx, token)
	}
	r, err := pkcs11.Check(ctx, t.config(token))
	if errors.Is(err, hsm.ErrPINRefused) { // its advice is for a node
		err = cli.ErrWrongPIN
	}
	return cli.HSMReport{
		Manufacturer: r.Info.Manufacturer, Model: r.Info.Model, Serial: r.Info.Serial, OAEPHash: string(r.Info.OAEP),
		RootKey: r.RootKey, NodeKey: r.NodeKey, KeepsDeviceKeys: r.Info.CustodyCapable, Detail: r.Info.Detail,
	}, err
}

func (t tokens) ListKeys(ctx context.Context, token cli.HSMToken) (keys []cli.HSMKey, _ error) {
	stored, err := pkcs11.ListKeys(ctx, t.config(token))
	if errors.Is(err, hsm.ErrPINRefused) { // its advice is for a node
		err = cli.ErrWrongPIN
	}
	for _, key := range stored {
		keys = append(keys, cli.HSMKey{
			Kind: string(key.Kind), Label: key.Label, ID: hex.EncodeToString(key.ID), Fingerprint: key.Fingerprint.String(), Owner: key.Owner,
		})
	}
	return keys, err
}
