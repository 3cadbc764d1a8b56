package vault

import (
	"context"
	"encoding/base64"
	"errors"
	"maps"
	"slices"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/agent/delivery"
	"warder/cli/internal/input"
)

// This file finds misspelt names in the flags for Vault's API. They only get a warning, because the object may be created later.

// warnOfWrongNames asks the cluster for each namespace, key and role. It is silent if the cluster does not answer.
func (a *Agent) warnOfWrongNames(ctx context.Context) {
	report := func(flag, name string, err error) {
		if isWrongName(err) {
			a.source.Noticef("warning: %s: programs cannot use %s: %s; check its spelling, and the policies",
				flag, name, delivery.Describe(err))
		}
	}
	a.checkNamespaces(ctx, report)
	a.checkKeys(ctx, report)
	a.checkRoles(ctx, report)
}

// reportName gets the result of a request for the object that a flag names.
type reportName func(flag, name string, err error)

var errEmptyNamespace = errors.New("the namespace has no credential")

func isWrongName(err error) bool {
	return errors.Is(err, client.ErrNotFound) || errors.Is(err, client.ErrPermissionDenied) || errors.Is(err, errEmptyNamespace) ||
		client.Reason(err) == warderv1.Reason_REASON_NAMESPACE_FOREIGN
}

// checkNamespaces leaves out the agent's own namespace: it exists, and a program may read its secrets without the right to list them.
func (a *Agent) checkNamespaces(ctx context.Context, report reportName) {
	var namespaces []string
	for _, engine := range a.config.KV {
		namespaces = slices.AppendSeq(namespaces, maps.Values(engine.Folders))
	}
	for _, namespace := range input.Unique(namespaces) {
		if namespace == a.source.Namespace {
			continue
		}
		report("--vault-path", namespace, kvCredentials{a.source.Store, a.source.Cluster}.checkNamespace(ctx, namespace))
	}
}

func (a *Agent) checkKeys(ctx context.Context, report reportName) {
	for _, engine := range a.config.Transit {
		for _, key := range engine.Keys {
			report("--vault-key", key, tryKey(ctx, engine.Cluster, key))
		}
		for _, key := range engine.SigningKeys {
			namespace, name := input.SplitName(key, "")
			_, err := engine.KeyService.GetKey(ctx, &warderv1.GetKeyRequest{Namespace: namespace, Name: name})
			report("--vault-signing-key", key, err)
		}
	}
}

// tryKey encrypts nothing. For a program that may only decrypt, it sends a ciphertext that no key can open.
func tryKey(ctx context.Context, cluster Encrypter, key string) error {
	namespace, name := input.SplitName(key, "")
	_, err := cluster.Encrypt(ctx, &warderv1.EncryptRequest{Namespace: namespace, Name: name})
	if errors.Is(err, client.ErrPermissionDenied) {
		const nonceAndTag = 12 + 16
		empty := "vault:v1:" + base64.StdEncoding.EncodeToString(make([]byte, nonceAndTag))
		_, err = cluster.Decrypt(ctx, &warderv1.DecryptRequest{Namespace: namespace, Name: name, Ciphertext: empty})
	}
	return err
}

// checkRoles renews a user that does not exist, because a new one would count against the role's --max-users.
func (a *Agent) checkRoles(ctx context.Context, report reportName) {
	for path, role := range a.config.Databases {
		if _, _, isStatic := CutDatabasePath(path); isStatic {
			continue
		}
		_, err := a.source.RenewDatabaseUser(ctx, role, "-", 0)
		if !errors.Is(err, client.ErrNotFound) || client.Cause(err) == warderv1.ErrorCause_ERROR_CAUSE_UNKNOWN_DATABASE_ROLE {
			report("--vault-database", role, err)
		}
	}
}
