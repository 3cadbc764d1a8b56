package secrets

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/cli/internal/certfile"
	"warder/cli/internal/failure"
	"warder/cli/internal/output"
	"warder/cli/internal/pages"
	"warder/cli/internal/vaultdraft"
	"warder/cli/internal/vaultsource"
)

// vaultDrafts is the result of --drafts. Its JSON is a part of the command's output. Its methods do nothing for nil.
type vaultDrafts struct {
	Directory string `json:"directory"`
	vaultdraft.Drafts
	// EndpointFlags are all that "warder agent vault" needs for the drafts. It is empty if no role has a login.
	EndpointFlags []string `json:"endpointFlags,omitempty"`
	// Keys and CAs are what --with-keys stores.
	Keys []keyCopy `json:"keys,omitempty"`
	CAs  []newCA   `json:"cas,omitempty"`

	target vaultdraft.Target
	mounts []vaultsource.Tree
}

// makeDrafts reads Vault's policies and roles, and writes nothing. It refuses a folder with files, which the user may have edited.
func (v *vaultImport) makeDrafts() (*vaultDrafts, error) {
	directory, source, ctx := v.options.drafts, v.source, v.cluster.Context()
	entries, err := os.ReadDir(directory)
	if len(entries) > 0 || (err != nil && !os.IsNotExist(err)) {
		return nil, failure.New("name a new or empty directory; nothing was stored", "--drafts: %s exists", directory)
	}
	access, err := source.ReadAccess(ctx)
	if err != nil {
		return nil, err
	}
	source.AskAPIServers(ctx, access.Roles)
	if err := setIssuers(access.Roles, v.options.draftsIssuers); err != nil {
		return nil, err
	}
	target, err := v.readTarget(access)
	if err != nil {
		return nil, fmt.Errorf("--drafts must compare the drafts with what the namespace has: %w", err)
	}
	drafts := &vaultDrafts{Directory: directory, Drafts: vaultdraft.Make(access, target), target: target, mounts: access.Mounts}
	if name := source.Namespace(); name != "" && name != "root" {
		drafts.Flags = append(drafts.Flags, "--vault-namespace", name)
	}
	if len(drafts.Collisions) > 0 {
		return nil, failure.Refusal("give the drafted workloads other names, for example with --drafts-prefix vault-",
			"nothing was stored: the drafts of Vault's roles would take over %s in the namespace %s",
			strings.Join(drafts.Collisions, ", "), target.Namespace)
	}
	return drafts, v.planKeys(drafts, access.PKIMounts)
}

// setEndpointFlags needs the plan, which shows whether the tree's root is a secret too.
func (v *vaultImport) setEndpointFlags() {
	d := v.Drafts
	if d == nil || len(d.AuthMounts) == 0 {
		return
	}
	d.EndpointFlags = slices.Concat(d.Flags, v.flagsForPlaces(d.mounts, d.target.Places))
	d.Files["ENDPOINT.md"] = "# The endpoint for these drafts\n\n" + d.endpointText()
}

// setIssuers applies the values of --drafts-issuer.
func setIssuers(roles []vaultsource.Role, values []string) error {
	for _, text := range values {
		mount, url, _ := strings.Cut(text, "=")
		mount, isUsed := "auth/"+strings.Trim(strings.TrimPrefix(mount, "auth/"), "/"), false
		for i := range roles {
			if method := &roles[i].Method; roles[i].Mount == mount && method.Kind != vaultsource.AppRole {
				if method.BoundIssuer != "" && method.BoundIssuer != url {
					return failure.New("leave it out", "--drafts-issuer: %s accepts only the issuer %q", mount, method.BoundIssuer)
				}
				method.Issuer, method.BoundIssuer, isUsed = url, url, true
			}
		}
		if !isUsed || url == "" {
			return failure.New("name a mount with roles for Kubernetes or JWTs, as in kubernetes=https://kubernetes.default.svc.cluster.local",
				"invalid --drafts-issuer %q", text)
		}
	}
	return nil
}

// readTarget asks only for the kinds of objects that the drafts can have, so that the user needs no right to list the others.
func (v *vaultImport) readTarget(access vaultsource.Access) (target vaultdraft.Target, err error) {
	c, ctx, namespace := v.cluster, v.cluster.Context(), v.cluster.Settings.Namespace
	if target, err = v.readLogins(); err != nil {
		return target, err
	}
	target.Prefix, target.GetsKeys = v.options.draftsPrefix, v.options.withKeys
	if v.tree.Root != "" {
		target.Team = v.importedPlaces()
	}
	if target.Places, err = v.readPlaces(access.Mounts); err != nil {
		return target, err
	}
	policies, err := pages.FetchAll(ctx, c.Policies.ListPolicies, &warderv1.ListPoliciesRequest{Namespace: namespace})
	if err != nil {
		return target, err
	}
	target.Policies = policies.GetPolicies()
	if len(access.Keys) > 0 {
		keys, err := pages.FetchAll(ctx, c.Keys.ListKeys, &warderv1.ListKeysRequest{Namespace: namespace})
		if err != nil {
			return target, err
		}
		target.Keys = keys.GetKeys()
	}
	if len(access.CertificateRoles) > 0 {
		service := client.Service(c.Client, warderv1connect.NewDeviceCAServiceClient)
		if target.CAs, err = service.ListDeviceCAs(ctx, &warderv1.ListDeviceCAsRequest{Namespace: namespace}); err != nil {
			return target, err
		}
	}
	if len(access.DatabaseRoles) > 0 {
		target.Databases, err = c.Databases.ListDatabases(ctx, &warderv1.ListDatabasesRequest{Namespace: namespace})
	}
	return target, err
}

// readLogins returns a target with the namespace's workloads and issuers.
func (v *vaultImport) readLogins() (vaultdraft.Target, error) {
	c, target := v.cluster, vaultdraft.Target{Namespace: v.cluster.Settings.Namespace}
	workloads, err := pages.FetchAll(c.Context(), c.Identities.ListIdentities,
		&warderv1.ListIdentitiesRequest{Namespace: target.Namespace, Kind: warderv1.PrincipalKind_PRINCIPAL_KIND_WORKLOAD})
	if err != nil {
		return target, err
	}
	issuers, err := c.Issuers.ListIssuers(c.Context(), &warderv1.ListIssuersRequest{Namespace: target.Namespace})
	target.Workloads, target.Issuers = workloads.GetIdentities(), issuers.GetIssuers()
	return target, err
}

// findOutdated serves an import without --drafts. It reads Vault's roles only if the namespace has workloads from earlier drafts.
func (v *vaultImport) findOutdated() ([]string, error) {
	if v.cluster.NeedsToken(v.cluster.Settings) { // a job that copies secrets must not collect refusals in the audit log
		return nil, nil
	}
	target, err := v.readLogins()
	if errors.Is(err, client.ErrPermissionDenied) || client.Reason(err) == warderv1.Reason_REASON_TOKEN_SCOPE {
		return nil, nil // copying secrets needs no right to see identities
	}
	if err != nil || !slices.ContainsFunc(target.Workloads, vaultdraft.IsDrafted) {
		return nil, err
	}
	access, err := v.source.ReadAccess(v.cluster.Context())
	if err != nil || access.LacksRoles {
		v.cluster.Notice("Vault does not show all its roles to this token, so the import cannot say whether some were deleted")
	}
	if err != nil {
		return nil, v.cluster.Context().Err()
	}
	return vaultdraft.FindOutdated(access, target), nil
}

func (d *vaultDrafts) write() error {
	if d == nil {
		return nil
	}
	for name, text := range d.Files {
		if err := certfile.WriteNew(filepath.Join(d.Directory, name), []byte(text), 0o644); err != nil {
			return fmt.Errorf("the secrets are stored, but not all drafts: %w", err)
		}
	}
	return nil
}

func (d *vaultDrafts) addText(t *output.Table) {
	if d == nil {
		return
	}
	t.AppendText(fmt.Sprintf("Drafted policies: %d. Drafted workloads: %d. Drafted AppRoles: %d. Drafted roles for Kubernetes and JWTs: %d.\n",
		d.Policies, d.Workloads, d.AppRoles, d.JWTRoles))
	d.addKeyLines(t)
	for _, line := range d.LeftOut {
		t.AppendText("left out: " + output.Safe(line) + "\n")
	}
}

func (d *vaultDrafts) addNextSteps(t *output.Table) {
	if d == nil || d.Policies+d.Workloads == 0 {
		return
	}
	t.AppendText("Read the drafts, and then run: warder apply " + output.Safe(shellWords([]string{d.Directory})) + "\n")
	if len(d.EndpointFlags) > 0 {
		t.AppendText(d.endpointText())
	}
}

// endpointText returns the commands for the endpoint. Its workload is in a namespace of its own, where no drafted name can be the same.
func (d *vaultDrafts) endpointText() string {
	const text = `To see which requests in Vault's audit log would fail:

    warder agent vault --check audit.log %[1]s

To serve Vault's clients at 127.0.0.1:8200; on the network, add --listen :8200 --tls-cert FILE --tls-key FILE:

    warder identity create workload:vault-endpoints/%[2]s --out endpoint
    warder agent vault --context endpoint/context.yaml %[1]s
`
	return fmt.Sprintf(text, output.Safe(shellWords(d.EndpointFlags)), d.target.Namespace)
}
