//go:build cgo

package main

import (
	"context"
	"path/filepath"

	"warder/cli"
	"warder/daemon/core/base/config"
	"warder/hsm"
	"warder/hsm/awskms"
)

func openKMS(ctx context.Context, node config.Config, isMember bool) (hsm.Token, error) {
	k := node.HSM.AWSKMS
	return awskms.Open(ctx, awskms.Config{
		TrustDomain: node.TrustDomain, Node: node.Node, Region: k.Region, Endpoint: k.Endpoint, CredentialsFile: k.CredentialsFile,
		NotesFile: filepath.Join(node.DataDir, "kms-keys.json"), RequireNodeKey: isMember, Timeout: node.HSM.Timeout,
	})
}

func checkKMS(ctx context.Context, token cli.HSMToken) (cli.HSMReport, error) {
	k := token.KMS
	r, err := awskms.Check(ctx, awskms.Config{
		TrustDomain: k.TrustDomain, Node: k.Node, Region: k.Region, Endpoint: k.Endpoint, CredentialsFile: k.CredentialsFile, Timeout: token.Timeout,
	}, k.Waiting)
	return cli.HSMReport{
		Manufacturer: r.Info.Manufacturer, Model: r.Info.Model, Serial: r.Info.Serial, OAEPHash: string(r.Info.OAEP),
		RootKey: r.RootKey, NodeKey: r.NodeKey, Detail: r.Info.Detail, Credentials: r.Info.Credentials, HasNodeKey: r.HasNodeKey,
	}, err
}
