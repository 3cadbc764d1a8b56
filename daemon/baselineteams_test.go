package daemon_test

import (
	"encoding/base64"
	"errors"
	"fmt"
	"testing"
	"time"

	"warder/daemon/devices/delegation"
	"warder/internal/testkit/testnode"
	"warder/keystore"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// createBaselineAppRole stores an AppRole with a secret ID, and a session through an endpoint.
func createBaselineAppRole(t *testing.T, n *testnode.Node) []recordedCall {
	const issuer, secretID = `{"namespace":"apps","name":"web"`, "2b1f0f0e-6a52-4c0f-9a3d-7a1f4c6f2e11"
	n.Workload(t, "apps", "web")
	n.CallJSON(t, "IssuerService/AddIssuer", issuer+`,"settings":{"preset":"approle","roleId":"web",
		"identity":{"kind":"PRINCIPAL_KIND_WORKLOAD","namespace":"apps","name":"web"}}}`)
	n.CallJSON(t, "SecretIDService/AddSecretID", fmt.Sprintf(issuer+`,"secret":%q,"ttl":"7776000s"}`, secretID))
	_, csr := testnode.NewCSR(t)
	n.MustPost(t, n.Workload(t, "apps", "endpoint"), "/warder.v1.EndpointService/SignInThroughEndpoint",
		fmt.Sprintf(`{"namespace":"apps","roleId":"web","proof":%q,"csr":%q}`, secretID, base64.StdEncoding.EncodeToString(csr)))
	return []recordedCall{readBack(t, n, "IssuerService/GetIssuer", issuer+"}"), readBack(t, n, "SecretIDService/ListSecretIDs", issuer+"}")}
}

// createBaselineVaultWrites stores a workload's permit to delete, and a deleted secret with Vault's numbers. Its successor continues them.
func createBaselineVaultWrites(t *testing.T, n *testnode.Node) []recordedCall {
	const secret = `{"namespace":"apps","name":"db"`
	put := func(origin string) string {
		return fmt.Sprintf(secret+`,"profile":"static","fields":[{"name":"warder.vault","value":%q}]}`,
			base64.StdEncoding.EncodeToString([]byte(`{"mount":"secret","path":"db","stored_as":1`+origin+"}")))
	}
	n.Permit(t, "apps", "writes", `permit (principal is Workload, action == Action::"credential.delete", resource)
when { context.vault_path like "secret/*" };`)
	n.CallJSON(t, "CredentialService/PutCredential", put(`,"version":7,"cas_required":true`))
	n.CallJSON(t, "CredentialService/DeleteCredential", secret+"}")
	return []recordedCall{
		readBack(t, n, "PolicyService/GetPolicy", `{"namespace":"apps","name":"writes"}`),
		{"CredentialService/PutCredential", put(""), map[string]any{"vaultOffset": "6"}},
	}
}

// createBaselineEndedAccess stores a grant that somebody has deleted, and a revoked workload.
func createBaselineEndedAccess(t *testing.T, n *testnode.Node) recordedCall {
	const revoked = `{"principal":{"kind":"PRINCIPAL_KIND_WORKLOAD","namespace":"apps","name":"revoked"}}`
	const viewers = `{"grant":{"who":"group:apps/team","role":"viewer","namespace":"apps"}}`
	n.CallJSON(t, "GrantService/PutGrant", viewers)
	n.CallJSON(t, "GrantService/EndGrant", viewers)
	n.CallJSON(t, "GrantService/PutGrant", `{"grant":{"who":"group:apps/team","role":"editor","namespace":"apps","prefix":"team-"}}`)
	n.Workload(t, "apps", "revoked")
	n.CallJSON(t, "IdentityService/RevokeIdentity", revoked)
	return readBack(t, n, "IdentityService/GetIdentity", revoked)
}

// noteBaselineRestore stores what a restore leaves about lost versions and tokens. The call shows that no lost number is used again.
func noteBaselineRestore(t *testing.T, db *kv.DB) recordedCall {
	testnode.FailOn(t, db.Update(t.Context(), func(tx *kv.Tx) error {
		return errors.Join(keystore.SetLowestNumber(tx, 1000), delegation.NoteRestore(tx, time.Now()))
	}))
	const put = `{"namespace":"apps","name":"new","profile":"static","fields":[{"name":"key","value":"a2V5"}]}`
	return recordedCall{"CredentialService/PutCredential", put, map[string]any{"credential": map[string]any{"activeVersion": 1000.0}}}
}

// createBaselineHistory stores the record of an earlier restore, which a recovery from the baseline's backups must read.
// A real restore would invalidate the baseline's tokens.
func createBaselineHistory(t *testing.T, db *kv.DB) {
	restore := map[string]any{
		"plan": "earlier", "from": time.Now().Add(-time.Hour), "readmitted": []string{"workload:apps/web"}, "readmits_devices": true,
	}
	testnode.FailOn(t, db.Update(t.Context(), func(tx *kv.Tx) error {
		return kvjson.Put(tx, kv.K("backup", "restores"), []any{restore})
	}))
}
