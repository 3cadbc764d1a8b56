package vault

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"strconv"
	"strings"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
)

// This file has the routes that delete. As in Vault, they succeed for a path or a version that is missing.

func (d Direct) deleteVersion1(ctx context.Context, at kvPath, _ *Request) (*Response, error) {
	return d.changeExisting(ctx, at, func(name string) error {
		request := &warderv1.DeleteCredentialRequest{Namespace: at.namespace, Name: name, IfVault: at.condition()}
		_, err := d.Credentials.DeleteCredential(ctx, request)
		return err
	})
}

func (d Direct) deleteCurrent(ctx context.Context, at kvPath, _ *Request) (*Response, error) {
	return d.delete(ctx, at, warderv1.VaultDeletion_VAULT_DELETION_VERSIONS, nil)
}

func (d Direct) deletePath(ctx context.Context, at kvPath, _ *Request) (*Response, error) {
	return d.delete(ctx, at, warderv1.VaultDeletion_VAULT_DELETION_PATH, nil)
}

func (d Direct) deleteVersions(ctx context.Context, at kvPath, r *Request) (*Response, error) {
	versions, err := readVersions(r)
	if err != nil {
		return nil, err
	}
	return d.delete(ctx, at, warderv1.VaultDeletion_VAULT_DELETION_VERSIONS, versions)
}

func (d Direct) destroyVersions(ctx context.Context, at kvPath, r *Request) (*Response, error) {
	versions, err := readVersions(r)
	if err != nil {
		return nil, err
	}
	return d.delete(ctx, at, warderv1.VaultDeletion_VAULT_DELETION_DESTROY_VERSIONS, versions)
}

func (d Direct) delete(ctx context.Context, at kvPath, how warderv1.VaultDeletion, versions []uint32) (*Response, error) {
	return d.changeExisting(ctx, at, func(name string) error {
		_, err := d.vaultSecrets().DeleteVaultSecret(ctx, &warderv1.DeleteVaultSecretRequest{
			Namespace: at.namespace, Name: name, VaultPath: at.full(), Deletion: how, Versions: versions,
		})
		return err
	})
}

func (d Direct) undeleteVersions(ctx context.Context, at kvPath, r *Request) (*Response, error) {
	versions, err := readVersions(r)
	if err != nil {
		return nil, err
	}
	return d.changeExisting(ctx, at, func(name string) error {
		request := &warderv1.UndeleteVaultSecretRequest{Namespace: at.namespace, Name: name, VaultPath: at.full(), Versions: versions}
		_, err := d.vaultSecrets().UndeleteVaultSecret(ctx, request)
		return err
	})
}

func (d Direct) changeExisting(ctx context.Context, at kvPath, change func(name string) error) (*Response, error) {
	err := at.find(ctx, d, change)
	for attempt := 1; attempt < maxWriteAttempts && errors.Is(err, client.ErrConflict); attempt++ {
		err = at.find(ctx, d, change)
	}
	if errors.Is(err, ErrMissing) {
		return nil, nil
	}
	return nil, err
}

// readVersions accepts a list of numbers, one number, and numbers with commas in a string. It returns at least one.
func readVersions(r *Request) (versions []uint32, _ error) {
	var body struct{ Versions json.RawMessage }
	if err := r.Decode(&body); err != nil {
		return nil, err
	}
	var texts []string
	if list := []json.RawMessage{}; json.Unmarshal(body.Versions, &list) == nil {
		for _, item := range list {
			texts = append(texts, scalarText(item, ""))
		}
	} else if text := scalarText(body.Versions, ""); text != "" {
		texts = strings.Split(text, ",")
	}
	for _, text := range texts {
		number, err := strconv.ParseUint(strings.TrimSpace(text), 10, 32)
		if err != nil {
			return nil, Errorf(http.StatusBadRequest, `Field validation failed: "versions" must be a list of numbers`)
		}
		versions = append(versions, uint32(number))
	}
	if len(versions) == 0 {
		return nil, Errorf(http.StatusBadRequest, "No version number provided")
	}
	return versions, nil
}
