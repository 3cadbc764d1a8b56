package vault

import (
	"context"
	"crypto/ed25519"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"net/http"
	"slices"
	"strings"

	warderv1 "warder/api/warder/v1"
	"warder/internal/signing"
)

// transitKey is a key's properties and public keys.
type transitKey struct {
	*warderv1.Key
	scheme signing.Algorithm // zero for a key that encrypts
}

func (t *Transit) readKey(ctx context.Context, fullName string) (transitKey, error) {
	namespace, name, _ := strings.Cut(fullName, "/")
	reply, err := t.KeyService.GetKey(ctx, &warderv1.GetKeyRequest{Namespace: namespace, Name: name})
	if err != nil {
		return transitKey{}, blameItem(err)
	}
	algorithm := strings.ToLower(strings.TrimPrefix(reply.GetKey().GetAlgorithm().String(), "KEY_ALGORITHM_"))
	scheme, _ := signing.ByName(strings.ReplaceAll(algorithm, "_", "-"))
	if scheme.IsMLDSA() {
		return transitKey{}, Errorf(http.StatusBadRequest, `Warder's agent serves no ML-DSA key; use "warder key sign"`)
	}
	return transitKey{reply.GetKey(), scheme}, nil
}

func (k transitKey) signs() bool { return k.scheme.Name != "" }

// usableVersions leaves out a destroyed version although its public key is known, because owners destroy a version that has leaked.
func (k transitKey) usableVersions() []*warderv1.KeyVersion {
	return slices.DeleteFunc(slices.Clone(k.GetVersions()), func(v *warderv1.KeyVersion) bool {
		return v.GetState() == warderv1.VersionState_VERSION_STATE_DESTROYED || v.GetNumber() < k.GetMinVersion()
	})
}

// vaultType returns Vault's name for the key's type.
func (k transitKey) vaultType() string {
	switch {
	case k.scheme.Curve != nil:
		return fmt.Sprint("ecdsa-p", k.scheme.Curve.Params().BitSize)
	case k.scheme.Bits > 0:
		return fmt.Sprint("rsa-", k.scheme.Bits)
	case k.signs():
		return k.scheme.Name
	}
	return "aes256-gcm96"
}

// describeKey answers keys/NAME.
func (t *Transit) describeKey(ctx context.Context, name, fullName string) (*Response, error) {
	if fullName == "" {
		return nil, ErrMissing
	}
	key, err := t.readKey(ctx, fullName)
	if err != nil {
		return nil, err
	}
	if key.GetActiveVersion() == 0 {
		return nil, Errorf(http.StatusBadRequest, `key %s has no active version; create one with "warder key rotate"`, fullName)
	}
	versions := map[uint32]any{}
	for _, version := range key.usableVersions() {
		versions[version.GetNumber()] = key.describeVersion(version)
	}
	return &Response{Data: map[string]any{
		"name": name, "type": key.vaultType(), "keys": versions, "latest_version": key.GetActiveVersion(),
		"min_decryption_version": max(key.GetMinVersion(), 1), "min_encryption_version": 0, "min_available_version": 0,
		"supports_encryption": !key.signs(), "supports_decryption": !key.signs(), "supports_signing": key.signs(), "supports_derivation": false,
		"derived": false, "exportable": false, "deletion_allowed": false, "allow_plaintext_backup": false,
	}}, nil
}

func (k transitKey) describeVersion(version *warderv1.KeyVersion) any {
	if !k.signs() {
		return version.GetCreatedAt().GetSeconds()
	}
	name, text := k.vaultType(), string(pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: version.GetPublicKey()}))
	public, _ := x509.ParsePKIXPublicKey(version.GetPublicKey()) // a node has encoded it
	if raw, ok := public.(ed25519.PublicKey); ok {
		text = base64.StdEncoding.EncodeToString(raw)
	} else if k.scheme.Curve != nil {
		name = k.scheme.Curve.Params().Name
	}
	return map[string]any{"name": name, "public_key": text, "creation_time": version.GetCreatedAt().AsTime()}
}
