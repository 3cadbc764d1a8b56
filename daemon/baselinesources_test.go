package daemon_test

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"sync"
	"testing"

	"warder/api/client"
	"warder/internal/testkit/programs"
	"warder/internal/testkit/testnode"
)

// createBaselineSources stores two secrets that the database role shop/app has rotated. One has a revoked login, and a rotation that
// waits. The other is deleted, and keeps its source for a restore.
func createBaselineSources(t *testing.T, n *testnode.Node, server *programs.Postgres) []recordedCall {
	const waiting, deleted = `{"namespace":"shop","name":"db"`, `{"namespace":"shop","name":"deleted"`
	rotate := func(secret string) {
		n.CallJSON(t, "SourceService/StartRotation", secret+"}")
		awaitAnswer(t, n, "SourceService/GetSource", secret+"}", "ROTATION_OUTCOME_DONE")
	}
	server.SQL(t, "postgres", "CREATE ROLE legacy LOGIN PASSWORD 'of-legacy' IN ROLE app")
	encode := func(text string) string { return base64.StdEncoding.EncodeToString([]byte(text)) }
	for _, secret := range []string{waiting, deleted} {
		n.CallJSON(t, "CredentialService/PutCredential", fmt.Sprintf(secret+`,"profile":"static",
			"fields":[{"name":"username","value":%q},{"name":"password","value":%q}]}`, encode("legacy"), encode("of-legacy")))
		n.CallJSON(t, "SourceService/PutSource", secret+`,"settings":{"databaseRole":"app","fields":["DB_URL=DATABASE_URL"],
			"urlParameters":"application_name=shop","overlap":"1s"}}`)
		rotate(secret)
	}
	rotate(waiting)

	for _, field := range n.CallJSON(t, "CredentialService/RevealCredential", waiting+"}")["fields"].([]any) {
		if field := field.(map[string]any); field["name"] == "password" { // the next rotation waits for this copy
			n.CallJSON(t, "CredentialService/RotateCredential",
				fmt.Sprintf(waiting+`,"keepOtherFields":true,"fields":[{"name":"copy","value":%q}]}`, field["value"]))
		}
	}
	// After an exposure, the source takes a new pair of logins.
	n.CallJSON(t, "SourceService/StartRotation", waiting+`,"exposedTo":{"kind":"PRINCIPAL_KIND_NODE","namespace":"system","name":"two"}}`)
	awaitAnswer(t, n, "SourceService/GetSource", waiting+"}", "copy")

	sourceOf := func(secret string) recordedCall {
		source := n.CallJSON(t, "SourceService/GetSource", secret+"}")["source"].(map[string]any)
		want := map[string]any{"source": map[string]any{"settings": source["settings"]}}
		return recordedCall{"SourceService/GetSource", secret + "}", want}
	}
	calls := []recordedCall{sourceOf(waiting), {Method: "SecretService/RestoreSecret", Request: deleted + "}"}, sourceOf(deleted)}
	n.CallJSON(t, "CredentialService/DeleteCredential", deleted+"}")
	return append(calls, sourceOf(createBaselineLockTest(t, n, rotate)))
}

// createBaselineLockTest stores a schedule with a window, whose rotation has found a program that needs the old login.
// It returns the beginning of a request for that secret.
func createBaselineLockTest(t *testing.T, n *testnode.Node, rotate func(secret string)) string {
	const secret = `{"namespace":"shop","name":"probed"`
	n.CallJSON(t, "CredentialService/PutCredential", secret+`,"profile":"static",
		"fields":[{"name":"username","value":"bm9ib2R5"},{"name":"password","value":"bmV3"}]}`)
	n.CallJSON(t, "SourceService/PutSource", secret+`,"settings":{"databaseRole":"app","overlap":"1s",
		"every":"315360000s","window":"mon-fri 09:00-16:00 Europe/Berlin","ignoreSilentAfter":"86400s"}}`)
	rotate(secret)

	store, err := client.NewSecretStore(t.Context(), n.Client, client.SecretStoreConfig{Names: []string{"shop/probed"}})
	testnode.FailOn(t, err)
	defer store.Detach()
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	defer running.Wait()
	defer cancel()
	running.Go(func() { store.Run(ctx, nil) })
	running.Go(func() {
		var probes int
		store.RunProbes(ctx, func(context.Context) error {
			if probes++; probes == 2 {
				return errors.New("the login is locked")
			}
			return nil
		})
	})
	n.CallJSON(t, "SourceService/StartRotation", secret+"}")
	awaitAnswer(t, n, "SourceService/GetSource", secret+"}", "still uses the old login")
	return secret
}
