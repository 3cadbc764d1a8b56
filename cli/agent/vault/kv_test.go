package vault_test

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"connectrpc.com/connect/v2"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/agent/vault"
	"warder/internal/vaultorigin"
)

// folder is a cluster whose credentials were imported from secret/, and changed on 1999-12-31. In an outage, it does not answer.
type folder struct {
	mu      sync.Mutex
	paths   map[string]string // a credential's full name -> its path
	refused map[string]bool   // a credential's full name, or "credential.read"
	isDown  bool
	tooOld  error // the answer of nodes that do not know a request
	reveals int
}

func (f *folder) change(do func()) {
	f.mu.Lock()
	defer f.mu.Unlock()
	do()
}

func (f *folder) ask(ctx context.Context, what string) error {
	var isDown, isRefused bool
	f.change(func() { isDown, isRefused = f.isDown, f.refused[what] })
	switch {
	case isDown:
		<-ctx.Done()
		return errDown
	case isRefused:
		return &client.Error{Reason: warderv1.Reason_REASON_PERMISSION_DENIED}
	}
	return f.tooOld
}

func (f *folder) Get(name string) (client.Secret, error) {
	if f.paths[name] == "" {
		return client.Secret{}, &client.Error{Reason: warderv1.Reason_REASON_NOT_FOUND}
	}
	return client.Secret{Version: 2, Fields: map[string]string{vaultorigin.Field: fmt.Sprintf(`{"mount":"secret","path":%q,"stored_as":1}`, f.paths[name])}}, nil
}

func (*folder) Add(context.Context, string) error { return nil }

func (f *folder) RevealAt(ctx context.Context, name, _ string) (client.Secret, error) {
	f.change(func() { f.reveals++ })
	if err := f.ask(ctx, name); err != nil {
		return client.Secret{}, err
	}
	return f.Get(name)
}

// RevealVersion finds no older or deleted version.
func (f *folder) RevealVersion(context.Context, *warderv1.RevealCredentialRequest) (*warderv1.RevealCredentialResponse, error) {
	return nil, &client.Error{Reason: warderv1.Reason_REASON_NOT_FOUND}
}

func (f *folder) DescribeVersions(ctx context.Context, request *warderv1.GetVaultSecretRequest) (*warderv1.GetVaultSecretResponse, error) {
	if err := f.ask(ctx, "credential.read"); err != nil {
		return nil, err
	}
	if _, err := f.Get("shop/" + request.GetName()); err != nil {
		return nil, err
	}
	changed := timestamppb.New(time.Date(1999, 12, 31, 0, 0, 0, 0, time.UTC))
	return &warderv1.GetVaultSecretResponse{Versions: []*warderv1.VaultVersion{{Number: 2, CreatedAt: changed}}, CreatedAt: changed}, nil
}

func (f *folder) Exists(ctx context.Context, name string) bool {
	return f.ask(ctx, "credential.read") == nil && f.paths[name] != ""
}

func (f *folder) List(ctx context.Context, _, _, _ string) (keys []string, err error) {
	f.change(func() { keys = slices.Collect(maps.Values(f.paths)) })
	return keys, f.ask(ctx, "credential.read")
}

// withFolder runs a test in virtual time, which begins on 2000-01-01. expect returns how long the answer has taken.
func withFolder(t *testing.T, test func(f *folder, expect func(path, pattern string) time.Duration)) {
	synctest.Test(t, func(t *testing.T) {
		f, server := &folder{paths: map[string]string{"shop/a": "a", "shop/b": "b", "shop/c": "c"}, refused: map[string]bool{}}, vault.NewServer("the-token")
		if err := server.Mount("secret", &vault.KV{Credentials: f, Folders: map[string]string{"": "shop"}, MaxAge: time.Hour}); err != nil {
			t.Fatal(err)
		}
		test(f, func(path, pattern string) time.Duration {
			t.Helper()
			request, response, began := httptest.NewRequest(http.MethodGet, "/v1/secret/"+path, nil), httptest.NewRecorder(), time.Now()
			request.Host = "127.0.0.1:8200"
			request.Header.Set("X-Vault-Token", "the-token")
			server.ServeHTTP(response, request)
			if got := fmt.Sprint(response.Code, " ", response.Body); !regexp.MustCompile(pattern).MatchString(got) {
				t.Errorf("%s: got %s, want %s", path, got, pattern)
			}
			return time.Since(began)
		})
		time.Sleep(time.Minute) // the requests to the cluster end
	})
}

const listAll = "metadata?list=true"

func TestAListRevealsNothing(t *testing.T) {
	withFolder(t, func(f *folder, expect func(string, string) time.Duration) {
		f.refused["shop/b"], f.refused["shop/c"] = true, true
		expect(listAll, `"keys":\["a","b","c"\]`)
		if f.reveals != 0 {
			t.Errorf("the list has asked for %d secrets", f.reveals)
		}
	})
}

func TestAListOutlastsAnOutage(t *testing.T) {
	withFolder(t, func(f *folder, expect func(string, string) time.Duration) {
		f.paths = map[string]string{"shop/a": "a"}
		expect(listAll, `"keys":\["a"\]`)
		f.change(func() { f.paths["shop/b"], f.paths["shop/c"] = "b", "c" })
		expect("data/b", "^200")
		f.change(func() { f.isDown = true })
		var waited time.Duration
		for range 5 {
			waited += expect(listAll, `"keys":\["a","b"\]`) + expect("metadata/b", `^200 .*"updated_time":"1999-12-31`)
		}
		if waited > 4*time.Second {
			t.Errorf("the answers have taken %s of virtual time", waited)
		}
		time.Sleep(time.Hour)
		expect(listAll, "^503")

		f.change(func() { f.isDown = false })
		time.Sleep(time.Minute)
		expect(listAll, `"keys":\["a","b","c"\]`)
		f.change(func() { f.refused["credential.read"] = true })
		expect(listAll, "^403")
		f.change(func() { f.isDown = true })
		expect(listAll, "^503")
	})
}

func TestAChangedSecretHasATime(t *testing.T) {
	withFolder(t, func(f *folder, expect func(string, string) time.Duration) {
		expect("data/a", `"created_time":"1999-12-31T00:00:00Z"`)
		f.change(func() { f.refused["credential.read"] = true })
		for _, path := range []string{"data/b", "subkeys/b", "metadata/b"} {
			expect(path, `"created_time":"2000-01-01T00:00:00Z"`)
			time.Sleep(time.Minute)
		}
		f.change(func() { clear(f.refused) })
		expect("data/b", `"created_time":"1999-12-31T00:00:00Z"`)
	})
}

func TestAMissingPathThatThePolicyNamesIsNotRefused(t *testing.T) {
	withFolder(t, func(f *folder, expect func(string, string) time.Duration) {
		for _, name := range []string{vaultorigin.Names("secret", "optional")[1], vaultorigin.Names("secret", "renamed")[1], "other"} {
			f.refused["shop/"+name] = true
		}
		f.paths["shop/"+vaultorigin.Names("secret", "renamed")[1]] = "renamed"
		expect("data/optional", `^404 {"errors":\[\]}`)
		expect("data/renamed", "^403")
		expect("data/other", "^403")
	})
}

func TestTheAgentSaysWhenTheNodesAreTooOld(t *testing.T) {
	refusals := []error{&client.Error{Reason: warderv1.Reason_REASON_UNKNOWN_FIELD}, connect.NewError(connect.CodeUnimplemented, "")}
	for _, refusal := range refusals {
		withFolder(t, func(f *folder, expect func(string, string) time.Duration) {
			f.tooOld = refusal
			expect(listAll, "^501 .*upgrade the nodes first")
		})
	}
}
