package secrets_test

import (
	"strings"
	"testing"

	"warder/daemon/core/identity"
	"warder/daemon/core/policy"
	"warder/keystore/keystoretest"
)

// Earlier releases cannot load a policy about databases, so none is stored before all nodes are upgraded.
func TestPoliciesAboutDatabasesNeedTheFeature(t *testing.T) {
	db, _ := keystoretest.Open(t)
	store := policy.New(db, nil)
	for scope, want := range map[string]string{
		`action == Action::"database.connect", resource`:  "the action database.connect needs the feature databases",
		`action, resource is Database`:                    "the type Database needs the feature databases",
		`action, resource == DatabaseRole::"shop/app"`:    "the type DatabaseRole needs the feature databases",
		`action, resource == Credential::"shop/database"`: "",
	} {
		document := policy.Document{Namespace: identity.MustName("shop"), ID: identity.MustName("web"), Text: "permit (principal, " + scope + ");"}
		if _, err := store.Put(t.Context(), document, nil); (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", scope, err, want)
		}
	}
}
