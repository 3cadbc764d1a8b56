package secrets

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"warder/daemon/core/access/accesstest"
	"warder/daemon/core/feature"
	"warder/daemon/core/identity"
	"warder/daemon/core/rpc"
	"warder/daemon/core/rpc/rpctest"
	"warder/daemon/core/upgrade"
	"warder/daemon/secrets/encryption"
	"warder/daemon/secrets/signingkey"
	"warder/internal/version"
	"warder/keystore/kv"
)

// Whoever imports a key knows its versions. So an import that extends it chooses the key of all new data.
func TestOnlyWhoMayRotateAKeyAddsImportedVersions(t *testing.T) {
	p := accesstest.New(t, rpc.ReasonText)
	if err := p.DB.Update(t.Context(), func(tx *kv.Tx) error { return upgrade.InitCluster(tx, version.Current()) }); err != nil {
		t.Fatal(err)
	}
	keys := signingkey.NewKeys(p.DB, nil, time.Now)
	s := rpctest.New(t, p, encryptionParts(&feature.Node{}, keys, encryption.New(encryption.Config{DB: p.DB, Keys: keys})).Services...)
	for _, step := range []struct {
		actions                string
		imported, status, want int
	}{
		{`Action::"key.create"`, 1, http.StatusOK, 1},
		{`Action::"key.create"`, 2, http.StatusForbidden, 1},
		{`Action::"key.create", Action::"key.rotate"`, 2, http.StatusOK, 2},
	} {
		s.PutPolicy(t, "shop", `permit (principal, action in [`+step.actions+`], resource);`)
		var versions []string
		for i := range step.imported {
			versions = append(versions, fmt.Sprintf(`{"number":%d,"key":%q}`, i+1, base64.StdEncoding.EncodeToString(bytes.Repeat([]byte{byte(i + 1)}, 32))))
		}
		response := s.Post(accesstest.CallerNamed(identity.Operator, "shop", "anna"), "EncryptionService/CreateEncryptionKey",
			`{"namespace":"shop","name":"cards","versions":[`+strings.Join(versions, ",")+`]}`)
		key, err := keys.Get(t.Context(), identity.MustName("shop"), identity.MustName("cards"))
		if response.Code != step.status || err != nil || len(key.Versions) != step.want {
			t.Errorf("%+v: the key has %d versions (%v) after %d %s", step, len(key.Versions), err, response.Code, response.Body)
		}
	}
}
