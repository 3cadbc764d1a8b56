package vault_test

import (
	"context"
	"errors"
	"fmt"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/agent/vault"
	"warder/internal/vaultorigin"
)

// cluster has one version of each credential. Package daemon has the tests with a node.
type cluster struct {
	fields   map[string]map[string]string
	inMemory map[string]bool
	failure  error
}

var errDown = errors.New("no endpoint reached")

func (c *cluster) Get(name string) (client.Secret, error) {
	if !c.inMemory[name] {
		return client.Secret{}, client.ErrSecretTooOld
	}
	return client.Secret{Version: 1, Fields: c.fields[name]}, nil
}

func (c *cluster) Add(_ context.Context, name string) error { c.inMemory[name] = true; return nil }

func (c *cluster) RevealAt(_ context.Context, name, _ string) (client.Secret, error) {
	switch {
	case c.failure != nil:
		return client.Secret{}, c.failure
	case c.fields[name] == nil:
		return client.Secret{}, &client.Error{Reason: warderv1.Reason_REASON_NOT_FOUND}
	}
	return client.Secret{Version: 1, Fields: c.fields[name]}, nil
}

// RevealVersion finds no older or deleted version.
func (c *cluster) RevealVersion(context.Context, *warderv1.RevealCredentialRequest) (*warderv1.RevealCredentialResponse, error) {
	return nil, &client.Error{Reason: warderv1.Reason_REASON_NOT_FOUND}
}

func (c *cluster) DescribeVersions(context.Context, *warderv1.GetVaultSecretRequest) (*warderv1.GetVaultSecretResponse, error) {
	return nil, errDown
}

func (c *cluster) Exists(context.Context, string) bool { return false }

func (c *cluster) List(context.Context, string, string, string) ([]string, error) {
	return nil, errDown
}

// newServer returns a function that checks the answer to "METHOD PATH BODY". Without a header, the request has the token.
func newServer(t *testing.T, c *cluster) func(line, pattern string, header ...string) {
	c.inMemory = map[string]bool{"shop/app": true}
	c.fields = map[string]map[string]string{
		"shop/app": {"user": "ann"}, "shop/plain": {"user": "bob"},
		"shop/a-b":   {"port": "1", vaultorigin.Field: `{"mount":"moved","path":"a/b","version":7,"stored_as":1,"types":{"port":"number"}}`},
		"shop/later": {vaultorigin.Field: `{"mount":"moved","path":"later"}`},
	}
	server, listed := vault.NewServer("the-token"), map[string]string{"a/kv/app": "shop/app", "old": "shop/old"}
	for mount, engine := range map[string]*vault.KV{
		"teams": {Listed: listed, MayNest: true}, "v1/kv": {Listed: listed, IsVersion1: true}, "moved": {Folders: map[string]string{"": "shop"}},
	} {
		if engine.Credentials = c; server.Mount(mount, engine) != nil || server.Mount(mount, engine) == nil {
			t.Fatal("a mount must have exactly one engine")
		}
	}
	return func(line, pattern string, header ...string) {
		t.Helper()
		parts := append(strings.SplitN(line, " ", 3), "")
		request, response := httptest.NewRequest(parts[0], "/v1/"+parts[1], strings.NewReader(parts[2])), httptest.NewRecorder()
		if request.Host = "127.0.0.1:8200"; len(header) == 0 {
			header = []string{"X-Vault-Token", "the-token"}
		}
		request.Header.Set(header[0], header[1])
		server.ServeHTTP(response, request)
		if got := fmt.Sprint(response.Code, " ", response.Body); !regexp.MustCompile(pattern).MatchString(got) {
			t.Errorf("%s %q: got %s, want %s", line, header, got, pattern)
		}
	}
}

func TestWhatClientsAsk(t *testing.T) {
	expect := newServer(t, &cluster{})
	const unsupported = `^405 {"errors":\["unsupported operation`
	for line, pattern := range map[string]string{
		"GET auth/token/lookup-self":                     `^200 .*"id":"the-token".*"renewable":true`,
		`PUT auth/token/renew-self {"increment":60}`:     `^200 .*"client_token":"the-token"`,
		`POST auth/token/lookup {"token":"other"}`:       `^403`,
		"GET sys/mounts":                                 `^200 .*"v1/kv/":{.*"version":"1"`,
		"GET sys/internal/ui/mounts/teams/a/kv":          `^200 .*"path":"teams/a/kv/"`,
		"GET sys/internal/ui/mounts/teams/a/kv/app":      `^200 .*"path":"teams/"`,
		"GET sys/internal/ui/mounts/teams/a/kv/data/app": `^200 .*"path":"teams/a/kv/"`,
		"GET teams/a/kv/data/app":                        `^200 .*"data":{"user":"ann"}`,
		"GET teams/data/a/kv/app?version=0":              `^200 .*"data":{"user":"ann"}`,
		"GET teams/data/a/kv/app?version=x":              `^400`,
		"GET teams/data/old":                             `^503`,
		"GET teams/subkeys/a/kv/app":                     `^200 .*"subkeys":{"user":null}`,
		"GET teams/metadata/a/kv/app":                    `^200 .*"current_version":1.*Only the active version`,
		"GET teams/metadata/?list=true":                  `^200 .*"keys":\["a/","old"\]`,
		"LIST teams/a/metadata/kv":                       `^200 .*"keys":\["app"\]`,
		"LIST teams/metadata/none":                       `^404 {"errors":\[\]}`,
		"GET teams/a/kv/app":                             `^404 .*Invalid path for a versioned`,
		"GET v1/kv/a/kv/app":                             `^200 .*"data":{"user":"ann"},"lease_duration":2764800`,
		"LIST v1/kv":                                     `^200 .*"keys":\["a/","old"\]`,
		"GET moved/data/a/b?version=7":                   `^200 .*"data":{"port":1}.*"version":7`,
		"GET moved/data/a/b?version=1":                   `^404`,
		"GET moved/data/a-b":                             `^404`,
		"GET moved/data/plain":                           `^404`,
		"GET other/app":                                  `^404 .*no handler for route`,
		"DELETE teams/data/a/kv/app":                     unsupported,
		"POST auth/token/create-orphan":                  unsupported,
		"POST auth/token/revoke-self":                    `^405 .*delete --vault-token-file`,
		"GET sys/policies/acl/default":                   unsupported + ".*warder policy",
		"PUT sys/wrapping/unwrap":                        unsupported + ".*wrap responses",
		"GET sys/mounts/v1/kv/tune":                      `^200 .*"data":{"default_lease_ttl":2764800.*"options":{"version":"1"}`,
		"PUT sys/mounts/v1/kv/tune":                      unsupported,
		"GET sys/mounts/none/tune":                       `^400`,
		"GET /teams/data/a/kv/app":                       `^400 .*invalid path`,
		"GET teams/data//a/kv/app":                       `^400 .*invalid path`,
		"GET teams/data/p/../a/kv/app":                   `^400 .*invalid path`,
	} {
		expect(line, pattern)
	}
	expect("GET teams/data/a/kv/app", unsupported, "X-Vault-Wrap-TTL", "60s")
	expect("GET sys/health", "^200", "X-Vault-Wrap-TTL", "0")
	expect("PUT auth/approle/login role_id=web&secret_id=the-token", "^200", "Content-Type", "application/x-www-form-urlencoded")
	expect(`PUT auth/approle/login {"secret_id":"the-token"}`, "^200", "Content-Type", "application/x-www-form-urlencoded")
}

func TestOnlyTheStatusNeedsNoToken(t *testing.T) {
	expect := newServer(t, &cluster{})
	none := []string{"Accept", "*/*"}
	for _, path := range []string{"sys/health", "sys/seal-status", "sys/init"} {
		expect("GET "+path, `^200 .*"initialized":true`, none...)
		expect("GET "+path, `^403`, "Origin", "http://localhost")
	}
	for _, header := range [][]string{none, {"Authorization", "Bearer wrong"}, {"Authorization", "Bearer "}, {"Authorization", "Basic the-token"}} {
		for _, line := range []string{
			"GET teams/data/a/kv/app", "LIST teams/metadata", "GET sys/mounts", "GET sys/internal/ui/mounts", "GET auth/token/lookup-self", "PUT auth/token/renew-self",
			"PUT auth/approle/login", `PUT auth/kubernetes/login {"jwt":"other"}`, "PUT auth/token/renew-self/login", "POST auth/token/create",
		} {
			expect(line, `^403 {"errors":\["permission denied[^"]*"\]}\n$`, header...)
		}
	}
	expect("GET teams/data/a/kv/app", `^200`, "Authorization", "Bearer the-token")
	expect(`PUT auth/approle/login {"role_id":"web","secret_id":"the-token"}`, `^200 .*"client_token":"the-token"`, none...)
}

func TestAnImportedSecretThatWasReadOutlastsAnOutage(t *testing.T) {
	c := &cluster{}
	expect := newServer(t, c)
	expect("GET moved/data/a/b", "^200")
	for _, c.failure = range []error{errDown, &client.Error{Reason: warderv1.Reason_REASON_CERTIFICATE_EXPIRED}} {
		expect("GET moved/data/a/b", "^200")
		expect("GET moved/data/later", "^503")
	}
	expect("LIST moved/metadata", "^503")
}
