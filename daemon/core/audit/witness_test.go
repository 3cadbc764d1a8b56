package audit_test

import (
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"golang.org/x/mod/sumdb/tlog"

	"warder/daemon/core/base/config"
	"warder/daemon/core/custody/witness"
	"warder/internal/testkit/memnet"
)

// A witness is down while the retention deletes all that it knows, and the node restarts. The node must still prove the log's growth.
func TestWitnessCatchesUpAfterTheRetention(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		r := newRetained(t)
		r.poll(37, day)
		known, err := r.Log.SignNow()
		must(t, err)
		var request atomic.Pointer[string]
		server := memnet.NewServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			body, _ := io.ReadAll(r.Body)
			request.Store(new(string(body)))
			if strings.HasPrefix(string(body), "old 37\n") {
				w.WriteHeader(http.StatusBadGateway)
			} else {
				http.Error(w, "37", http.StatusConflict)
			}
		}))
		cfg := witness.Config{URL: server.URL, Log: r.Log, File: filepath.Join(t.TempDir(), "position"), Logger: slog.New(slog.DiscardHandler)}
		cfg.Network = memnet.Of(t)
		var client *witness.Client
		for range 12 {
			client = witness.New(cfg)
			client.Submit(t.Context())
			r.shipped = client.Needed()
			must(t, r.Apply(t.Context(), config.Retention{MaxAge: day}, r.cfg.Clock()))
			r.poll(23, 2*day)
		}
		if r.Log.Start().Index < 200 {
			t.Fatalf("the retention waits for the witness: the log begins at %d", r.Log.Start().Index)
		}
		client.Submit(t.Context())
		latest, err := r.Log.SignNow()
		must(t, err)
		head, _, _ := strings.Cut(*request.Load(), "\n\n")
		var proof tlog.TreeProof
		for _, line := range strings.Split(head, "\n")[1:] {
			hash, err := tlog.ParseHash(line)
			must(t, err)
			proof = append(proof, hash)
		}
		must(t, tlog.CheckTree(proof, int64(latest.Size), latest.Root, int64(known.Size), known.Root))

		must(t, os.Remove(cfg.File))
		client = witness.New(cfg)
		if client.Submit(t.Context()); !strings.Contains(fmt.Sprint(client.State()), "the retention has deleted what proves") {
			t.Errorf("without the kept hashes: %+v", client.State())
		}
	})
}
