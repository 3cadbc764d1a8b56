package vault

import (
	"context"
	"errors"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/input"
	"warder/internal/vaultorigin"
)

// This file finds the credential behind a path, and reads it at a node.

// Node makes the calls of the key-value engine that only read, with the tokens that they need.
type Node interface {
	RevealVersion(context.Context, *warderv1.RevealCredentialRequest) (*warderv1.RevealCredentialResponse, error)
	DescribeVersions(context.Context, *warderv1.GetVaultSecretRequest) (*warderv1.GetVaultSecretResponse, error)
	// Exists reports whether the caller can see that a credential has the full name.
	Exists(ctx context.Context, fullName string) bool
	// List returns a folder's keys, and reveals nothing.
	List(ctx context.Context, namespace, mount, folder string) ([]string, error)
}

// kvPath is a secret's place in Vault, and the namespace that has it.
type kvPath struct {
	namespace, mount, path string
	// name is set if a flag maps the path to one credential, whose own path may be another.
	name string
}

// full returns the path as policies see it, or "" if the credential's own path counts.
func (p kvPath) full() string {
	if p.name != "" {
		return ""
	}
	return p.mount + "/" + p.path
}

// names returns the names that the path's credential can have.
func (p kvPath) names() []string {
	if p.name != "" {
		return []string{p.name}
	}
	return vaultorigin.Names(p.mount, p.path)
}

// find calls use for the names that a path's credential can have, until one is the right one. It returns [ErrMissing] if none is.
func (p kvPath) find(ctx context.Context, node Node, use func(name string) error) error {
	refusal := ErrMissing
	for i, name := range p.names() {
		switch err := use(name); {
		case errors.Is(err, client.ErrNotFound):
		case errors.Is(err, client.ErrPermissionDenied):
			if i == 0 || node.Exists(ctx, p.namespace+"/"+name) { // a policy that names a missing secret does not name its form with a suffix
				refusal = err
			}
		default:
			return err
		}
	}
	return refusal
}

// readAtNode is [kvSource.read].
func readAtNode(ctx context.Context, node Node, at kvPath, number uint32) (secret kvSecret, err error) {
	err = at.find(ctx, node, func(name string) error {
		request := &warderv1.RevealCredentialRequest{Namespace: at.namespace, Name: name, VaultPath: at.full(), VaultVersion: &number}
		reply, err := node.RevealVersion(ctx, request)
		if IsFromOlderNode(err) && number == 0 {
			request.VaultVersion = nil
			reply, err = node.RevealVersion(ctx, request)
			secret = newKVSecret(at.namespace+"/"+name, secretOf(reply))
			secret.version.CreatedAt = reply.GetCreatedAt()
			return err
		}
		if client.Cause(err) == warderv1.ErrorCause_ERROR_CAUSE_UNKNOWN_CREDENTIAL && name == at.names()[0] {
			return ErrMissing // the node has looked for the other name too
		}
		secret = newKVSecret(at.namespace+"/"+name, secretOf(reply))
		secret.version, secret.labels = reply.GetVaultVersion(), labelsOf(reply.GetVaultLabels())
		return err
	})
	if isGone(err) {
		return kvSecret{}, ErrMissing
	}
	return secret, err
}

// describeAtNode is [kvSource.describe].
func describeAtNode(ctx context.Context, node Node, at kvPath) (reply *warderv1.GetVaultSecretResponse, err error) {
	err = at.find(ctx, node, func(name string) (err error) {
		reply, err = node.DescribeVersions(ctx, &warderv1.GetVaultSecretRequest{Namespace: at.namespace, Name: name, VaultPath: at.full()})
		return err
	})
	return reply, err
}

func isGone(err error) bool {
	return errors.Is(err, client.ErrNotFound) || client.Reason(err) == warderv1.Reason_REASON_KEY_DESTROYED
}

func secretOf(reply *warderv1.RevealCredentialResponse) client.Secret {
	secret := client.Secret{Version: reply.GetVersion(), Fields: map[string]string{}}
	for _, field := range reply.GetFields() {
		secret.Fields[field.GetName()] = string(field.GetValue())
	}
	return secret
}

// labelsOf returns nil for none, as Vault does.
func labelsOf(messages []*warderv1.VaultLabel) map[string]string {
	if len(messages) == 0 {
		return nil
	}
	labels := map[string]string{}
	for _, label := range messages {
		labels[label.GetKey()] = label.GetValue()
	}
	return labels
}

func credentialResource(fullName string) *warderv1.Resource {
	namespace, name := input.SplitName(fullName, "")
	return &warderv1.Resource{Type: "credential", Namespace: namespace, Name: name}
}
