// SPDX-License-Identifier: Apache-2.0

package daemon_test

import (
	"encoding/base64"
	"fmt"
	"testing"
	"time"

	"warder/api/client"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
	"warder/daemon/secrets/recentuse"
	"warder/internal/testkit/stubissuer"
	"warder/internal/testkit/testnode"
	"warder/keystore/kv"
)

// createBaselineDependents stores what a node knows about those who depend on a secret: a program with its fields, and a client of an
// endpoint. The secret has Vault's metadata, a deleted version, and a field that is not secret.
func createBaselineDependents(t *testing.T, n *testnode.Node, db *kv.DB) []recordedCall {
	const secret = `{"namespace":"served","name":"db"`
	origin := base64.StdEncoding.EncodeToString([]byte(`{"mount":"secret","path":"db","stored_as":1}`))
	fields := fmt.Sprintf(`,"fields":[{"name":"warder.vault","value":%q},{"name":"level","value":"aW5mbw=="}]`, origin)
	n.CallJSON(t, "CredentialService/PutCredential", secret+`,"profile":"static"`+fields+"}")
	n.CallJSON(t, "CredentialService/RotateCredential", secret+fields+"}")
	n.CallJSON(t, "SecretService/AnnotateSecret", secret+`,"notSecret":"level","metadata":{}}`)
	n.CallJSON(t, "VaultSecretService/AnnotateVaultSecret",
		secret+`,"mount":"secret","path":"db","casRequired":true,"labels":[{"key":"team","value":"shop"}]}`)
	n.CallJSON(t, "VaultSecretService/DeleteVaultSecret",
		secret+`,"vaultPath":"secret/db","deletion":"VAULT_DELETION_VERSIONS","versions":[1]}`)

	store, err := client.NewSecretStore(t.Context(), n.Client, client.SecretStoreConfig{Names: []string{"served/db"}})
	testnode.FailOn(t, err)
	store.DeclareFields(map[string][]string{"served/db": {"level"}})
	store.Detach()

	served := identity.MustName("served")
	workload := func(name string) identity.Principal {
		return identity.Principal{Kind: identity.Workload, Namespace: served, Name: identity.MustName(name)}
	}
	uses := recentuse.New(db, time.Now)
	uses.Note(recentuse.Use{
		Identity: workload("web"), Endpoint: workload("endpoint"),
		Type: policy.Credential, Namespace: served, Name: identity.MustName("db"), VaultPath: "secret/db",
	})
	testnode.FailOn(t, uses.Store(t.Context()))
	return []recordedCall{readBack(t, n, "VaultSecretService/GetVaultSecret", secret+`,"vaultPath":"secret/db"}`)}
}

// createBaselineEndpointLogins stores an AppRole whose sessions renew, and a pod's link with its audiences.
func createBaselineEndpointLogins(t *testing.T, n *testnode.Node) []recordedCall {
	const role, pods = `{"namespace":"served","name":"web"`, `{"namespace":"served","name":"pods"`
	const web = `{"kind":"PRINCIPAL_KIND_WORKLOAD","namespace":"served","name":"web"}`
	n.Workload(t, "served", "web")
	n.CallJSON(t, "IssuerService/AddIssuer", role+`,"settings":{"preset":"approle","roleId":"served","identity":`+web+
		`,"maxTtl":"86400s","periodic":true,"noChildTokens":true}}`)
	stub := stubissuer.New(t)
	n.CallJSON(t, "IssuerService/AddIssuer",
		fmt.Sprintf(pods+`,"settings":{"preset":"kubernetes","url":%q,"keys":%q,"audience":"warder"}}`, stub.URL, stub.JWKS()))
	n.CallJSON(t, "IssuerService/LinkAccount", pods+`,"account":"system:serviceaccount:shop:web","audiences":["vault"],"principal":`+web+"}")
	return []recordedCall{readBack(t, n, "IssuerService/GetIssuer", role+"}"), readBack(t, n, "IssuerService/GetIssuer", pods+"}")}
}

// createBaselineAddedBot stores a bot's own record.
func createBaselineAddedBot(t *testing.T, n *testnode.Node) {
	putBaselineKey(t, n, "added", "binance", "binance")
	_, csr := testnode.NewCSR(t)
	n.CallJSON(t, "BotService/AddBot", fmt.Sprintf(`{"namespace":"added","name":"grid","sharedCredential":"binance","csr":%q,
		"limit":{"namespace":"added","name":"binance","symbols":["BTCUSDT"],"markets":["spot"],"maxPosition":"1000"}}`,
		base64.StdEncoding.EncodeToString(csr)))
}
