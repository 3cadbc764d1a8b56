package agent

import (
	"context"
	"crypto/subtle"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"net"
	"net/http"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"warder/api/client"
)

// Vault answers the reads of Vault's KV version 2 API, so that a program that was written for Vault needs no change. The forms of the
// responses are those of https://developer.hashicorp.com/vault/api-docs/secret/kv/kv-v2.
type Vault struct {
	Token   string            // the value that requests must have in X-Vault-Token
	Paths   map[string]string // "mount/path" -> the credential's name in Secrets
	Secrets interface {
		Get(name string) (client.Secret, error)
	}
	Log func(format string, args ...any)
}

// Serve serves programs of the agent's own user and of root, until ctx ends.
func (v *Vault) Serve(ctx context.Context, listener net.Listener) error {
	server := &http.Server{
		Handler: v, ReadTimeout: headerTimeout, WriteTimeout: bodyTimeout, IdleTimeout: idleTimeout, MaxHeaderBytes: maxHeader,
		ErrorLog: log.New(logWriter(v.Log), "", 0),
	}
	defer context.AfterFunc(ctx, func() { _ = server.Close() })()
	limited := newLimitedListener(listener, !ChecksUsers, v.Log) // each request needs the token anyway
	limited.otherUserHint = "run the agent as the program's user"
	if err := server.Serve(limited); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}

// ServeHTTP implements http.Handler.
func (v *Vault) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	path := strings.TrimPrefix(r.URL.Path, "/v1/")
	mounted, asksForMount := strings.CutPrefix(path, "sys/internal/ui/mounts/")
	switch {
	case fromBrowser(r) || r.Header.Get("Origin") != "" || r.URL.IsAbs():
		vaultError(w, http.StatusForbidden, "the agent refuses requests that may come from web pages; call 127.0.0.1 or localhost")
	case subtle.ConstantTimeCompare([]byte(r.Header.Get("X-Vault-Token")), []byte(v.Token)) != 1:
		vaultError(w, http.StatusForbidden, "permission denied")
	case r.Method != http.MethodGet || r.URL.Query().Has("list"):
		vaultError(w, http.StatusMethodNotAllowed, "Warder's agent answers only reads of secrets; use the warder command for the rest")
	case asksForMount:
		v.serveMount(w, mounted)
	default:
		v.serveSecret(w, path, r.URL.Query().Get("version"))
	}
}

// serveMount answers the request with which "vault kv get" and several libraries find out the version of the API.
func (v *Vault) serveMount(w http.ResponseWriter, path string) {
	mount, _, _ := strings.Cut(path, "/")
	for listed := range v.Paths {
		if strings.HasPrefix(listed, mount+"/") {
			vaultResponse(w, http.StatusOK, map[string]any{"data": map[string]any{"path": mount + "/", "type": "kv", "options": map[string]string{"version": "2"}}})
			return
		}
	}
	vaultError(w, http.StatusForbidden, "permission denied")
}

func (v *Vault) serveSecret(w http.ResponseWriter, path, version string) {
	before, after, isData := strings.Cut(path, "/data/")
	name, isListed := v.Paths[before+"/"+after]
	if !isData || !isListed {
		vaultResponse(w, http.StatusNotFound, map[string]any{"errors": []string{}}) // clients recognize a missing secret by the empty list
		return
	}
	secret, err := v.Secrets.Get(name)
	switch {
	case errors.Is(err, client.ErrSecretTooOld):
		vaultError(w, http.StatusServiceUnavailable, err.Error())
		return
	case err != nil:
		vaultError(w, http.StatusForbidden, fmt.Sprintf("Warder refuses the agent the credential %s: %s", name, client.ReasonError(client.Reason(err))))
		return
	case version != "" && version != "0" && version != strconv.FormatUint(uint64(secret.Version), 10):
		vaultError(w, http.StatusBadRequest, fmt.Sprintf("Warder's agent serves only the active version, %d", secret.Version))
		return
	}
	for field, value := range secret.Fields {
		if !utf8.ValidString(value) { // JSON would replace the bytes
			vaultError(w, http.StatusBadRequest, fmt.Sprintf("field %s of %s is not text, so Vault's API cannot return it", field, name))
			return
		}
	}
	vaultResponse(w, http.StatusOK, map[string]any{"lease_id": "", "lease_duration": 0, "renewable": false, "data": map[string]any{
		"data": secret.Fields,
		// The cluster does not send the time of a version with its fields.
		"metadata": map[string]any{"version": secret.Version, "created_time": time.Time{}, "deletion_time": "", "destroyed": false, "custom_metadata": nil},
	}})
}

func vaultError(w http.ResponseWriter, status int, message string) {
	vaultResponse(w, status, map[string]any{"errors": []string{message}})
}

func vaultResponse(w http.ResponseWriter, status int, body any) {
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Cache-Control", "no-store")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(body) // an error means that the program has gone
}
