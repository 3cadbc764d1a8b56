package programs

import (
	"bytes"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"warder/internal/testkit/testcluster"
)

// Vault is a real Vault that keeps its data in memory. It has version 2 of the key-value engine at "secret".
type Vault struct {
	Address string // http://127.0.0.1:PORT
	Token   string // the root token
	PID     int
	Stop    func() // may be called before the test ends, and more than once
}

// StartVault starts a Vault, and stops it when the test ends.
func StartVault(t testing.TB) *Vault {
	t.Helper()
	dir, address := t.TempDir(), testcluster.FreeAddress(t)
	v := &Vault{Address: "http://" + address, Token: "root-" + rand.Text()}
	config, logFile := filepath.Join(dir, "vault.hcl"), filepath.Join(dir, "vault.log")
	if err := os.WriteFile(config, []byte("disable_clustering = true\n"), 0o600); err != nil { // else it takes the next port too
		t.Fatal(err)
	}
	log, err := os.Create(logFile)
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	server := exec.Command(Path(t, "vault"), "server", "-dev", "-dev-no-store-token", "-dev-root-token-id="+v.Token, "-dev-listen-address="+address, "-config="+config)
	server.Env, server.Stdout, server.Stderr = VaultEnv(dir, v.Address, ""), log, log
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	v.PID = server.Process.Pid
	v.Stop = sync.OnceFunc(func() { _, _ = server.Process.Kill(), server.Wait() }) // it has nothing to save
	t.Cleanup(v.Stop)
	testcluster.Eventually(t, "Vault serves its first mount", 2*time.Minute, func() error {
		if _, err := v.TryCall(http.MethodGet, "secret/config", nil); err != nil {
			text, _ := os.ReadFile(logFile) // only for the message
			return fmt.Errorf("%w\n%s", err, text)
		}
		return nil
	})
	return v
}

// VaultEnv returns the whole environment for one of Vault's programs or clients. It has no proxy, and switches off the checks for updates.
func VaultEnv(home, address, token string) []string {
	return []string{"PATH=" + os.Getenv("PATH"), "HOME=" + home, "VAULT_ADDR=" + address, "VAULT_TOKEN=" + token, "CHECKPOINT_DISABLE=1", "SOPS_DISABLE_VERSION_CHECK=1"}
}

// Call sends a request with the root token to a path below /v1/, and returns the response's JSON. body is nil, JSON as a string, or a value.
func (v *Vault) Call(t testing.TB, method, path string, body any) map[string]any {
	t.Helper()
	var response map[string]any
	testcluster.Eventually(t, "Vault answers "+path, time.Minute, func() (err error) {
		if response, err = v.TryCall(method, path, body); err != nil && !strings.Contains(err.Error(), "unavailable for a brief period") { // a new mount
			return testcluster.Permanent(err)
		}
		return err
	})
	return response
}

// TryCall is like [Vault.Call]. A status above 299 is an error.
func (v *Vault) TryCall(method, path string, body any) (decoded map[string]any, err error) {
	var data []byte
	if text, isText := body.(string); isText {
		data = []byte(text)
	} else if body != nil {
		if data, err = json.Marshal(body); err != nil {
			return nil, err
		}
	}
	request, err := http.NewRequest(method, v.Address+"/v1/"+path, bytes.NewReader(data))
	if err != nil {
		return nil, err
	}
	request.Header.Set("X-Vault-Token", v.Token)
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	if data, err = io.ReadAll(response.Body); err != nil || len(data) == 0 && response.StatusCode < 300 {
		return nil, err
	}
	if response.StatusCode >= 300 {
		return nil, fmt.Errorf("%s %s: status %d: %s", method, path, response.StatusCode, data)
	}
	err = json.Unmarshal(data, &decoded)
	return decoded, err
}
