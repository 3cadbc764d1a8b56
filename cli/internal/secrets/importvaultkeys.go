package secrets

import (
	"fmt"
	"strings"

	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/cli/internal/failure"
	"warder/cli/internal/input"
	"warder/cli/internal/output"
	"warder/cli/internal/vaultdraft"
	"warder/cli/internal/vaultsource"
)

// This file has --with-keys, which gives the namespace the transit keys and the CAs that the drafts use.

// keyCopy is a transit key that the import copies. Its JSON is a part of the command's output, as is that of [newCA].
type keyCopy struct {
	Path string `json:"path"`
	Key  string `json:"key"`
	// Algorithm is empty for a key that encrypts.
	Algorithm string `json:"algorithm,omitempty"`

	draft       vaultdraft.Key
	description transitAnswer
}

// newCA is a CA that takes the place of a mount's.
type newCA struct {
	Mount    string `json:"mount"`
	CA       string `json:"ca"`
	SignedBy string `json:"signedBy"` // a mount

	draft  vaultdraft.CA
	signer vaultsource.Authority
}

// planKeys changes nothing on either side.
func (v *vaultImport) planKeys(d *vaultDrafts, pkiMounts []string) error {
	ctx, namespace := v.cluster.Context(), d.target.Namespace
	for _, key := range d.KeysToCopy {
		planned := keyCopy{Path: key.InVault.Mount + "/keys/" + key.InVault.Name, Key: output.FullName(namespace, key.Name), draft: key}
		planned.Algorithm = key.Algorithm
		if err := v.source.DescribeKey(ctx, key.InVault, &planned.description); err != nil {
			return fmt.Errorf("%s: %w", planned.Path, err)
		}
		if losses := planned.description.losses(); len(losses) > 0 && !key.IsStored {
			return failure.Refusal("change that in Vault, or first run: warder key import "+planned.Key+" FILE --purpose encryption --accept-losses",
				"nothing was stored, because a copy of %s would lose something: %s", planned.Path, strings.Join(losses, "; and "))
		}
		d.Keys = append(d.Keys, planned)
	}
	for _, ca := range d.CAsToSign {
		signer, err := v.source.FindSigner(ctx, ca.Mount, pkiMounts)
		if err != nil {
			return failure.Refusal("create the CA "+output.FullName(namespace, ca.Name)+" as in docs/guides/mtls.md; then repeat the command",
				"nothing was stored, because the import cannot replace the CA of %s: %w", ca.Mount, err)
		}
		d.CAs = append(d.CAs, newCA{Mount: ca.Mount, CA: output.FullName(namespace, ca.Name), SignedBy: signer.Mount, draft: ca, signer: signer})
	}
	return nil
}

// storeKeys does what [vaultImport.planKeys] has planned. It can be repeated after an error.
func (v *vaultImport) storeKeys() error {
	if v.Drafts == nil {
		return nil
	}
	for _, key := range v.Drafts.Keys {
		if err := v.copyKey(key); err != nil {
			return fmt.Errorf("the secrets are stored, but not the drafts, because of the key %s: %w", key.Key, err)
		}
	}
	for _, ca := range v.Drafts.CAs {
		if err := v.createCA(ca); err != nil {
			return failure.Refusal("correct that, or give the CA a certificate with warder device ca install; then repeat the command",
				"the secrets are stored, but not the CA %s or the drafts: %w", ca.CA, err)
		}
	}
	if len(v.Drafts.Keys) > 0 {
		v.cluster.Notice(backUpNow)
	}
	return nil
}

func (v *vaultImport) copyKey(key keyCopy) error {
	if key.Algorithm != "" {
		return v.copySigningKey(key)
	}
	c := v.cluster
	var export transitAnswer
	if err := v.source.ExportKey(c.Context(), key.draft.InVault, "encryption-key", &export); err != nil {
		return err
	}
	versions, err := versionsOf(key.description, export)
	if err != nil {
		return err
	}
	request := &warderv1.CreateEncryptionKeyRequest{Namespace: c.Settings.Namespace, Name: key.draft.Name, Versions: versions}
	reply, err := c.Encryption.CreateEncryptionKey(c.Context(), request)
	if err != nil {
		return err
	}
	return checkRetiredVersions(reply.GetKey(), versions)
}

// copySigningKey stores a key as Vault has it: outside an HSM, and for whomever the policies permit. So its owner means nothing.
func (v *vaultImport) copySigningKey(key keyCopy) (err error) {
	c, namespace := v.cluster, v.cluster.Settings.Namespace
	var export struct{ Keys map[uint32]string }
	if err := v.source.ExportKey(c.Context(), key.draft.InVault, "signing-key", &export); err != nil {
		return err
	}
	request := &warderv1.CreateKeyRequest{
		Namespace: namespace, Name: key.draft.Name, Custody: warderv1.KeyCustody_KEY_CUSTODY_SEALED,
		Purpose: warderv1.KeyPurpose_KEY_PURPOSE_TELEMETRY, Shared: true,
		Owner: &warderv1.Principal{Kind: warderv1.PrincipalKind_PRINCIPAL_KIND_WORKLOAD, Namespace: namespace, Name: "vault"},
	}
	if request.Algorithm, err = input.ParseEnum[warderv1.KeyAlgorithm]("the algorithm", key.Algorithm); err != nil {
		return err
	}
	if request.PrivateKey, err = vaultsource.SigningKeyAsPKCS8(key.draft.InVault.Type, export.Keys[1]); err != nil {
		return err
	}
	_, err = c.Keys.CreateKey(c.Context(), request)
	return err
}

func (v *vaultImport) createCA(ca newCA) error {
	ctx, namespace, name := v.cluster.Context(), v.cluster.Settings.Namespace, ca.draft.Name
	service := client.Service(v.cluster.Client, warderv1connect.NewDeviceCAServiceClient)
	request := ca.draft.Request
	if request == "" { // the settings are the defaults of "warder device ca create"
		created, err := service.CreateDeviceCA(ctx, &warderv1.CreateDeviceCARequest{
			Namespace: namespace, Name: name, Subject: "CN=" + name + ",OU=" + namespace, External: true, ForServices: true,
			Algorithm: warderv1.KeyAlgorithm_KEY_ALGORITHM_ECDSA_P256_SHA256, Custody: warderv1.KeyCustody_KEY_CUSTODY_HSM,
			CrlLifetime: durationpb.New(30 * output.Day), Lifetime: durationpb.New(output.Day), // only a self-signed CA gets the lifetime
		})
		if err != nil {
			return err
		}
		request = created.GetCa().GetRequestPem()
	}
	chain, err := v.source.SignCA(ctx, ca.signer, request)
	if err != nil {
		return err
	}
	_, err = service.InstallDeviceCA(ctx, &warderv1.InstallDeviceCARequest{Namespace: namespace, Name: name, ChainPem: chain})
	return err
}

func (d *vaultDrafts) addKeyLines(t *output.Table) {
	for _, key := range d.Keys {
		line := fmt.Sprintf("key %s: a copy of %s, which is then exportable", key.Key, output.Safe(key.Path))
		if key.Algorithm != "" {
			line += "; it signs only with " + key.Algorithm
		}
		t.AppendText(line + "\n")
	}
	for _, ca := range d.CAs {
		t.AppendText(fmt.Sprintf("CA %s: in place of %s, signed by %s\n", ca.CA, output.Safe(ca.Mount), output.Safe(ca.SignedBy)))
	}
}
