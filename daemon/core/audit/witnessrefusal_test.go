package audit_test

import (
	"bytes"
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"warder/api/verify"
	"warder/daemon/core/custody/witness"
	"warder/internal/testkit/memnet"
	"warder/keystore/keystoretest"
)

// witnessed is the client of a log with three entries. The test chooses the witness's answers.
type witnessed struct {
	*witness.Client
	t      *testing.T
	key    ed25519.PrivateKey
	keyID  []byte
	answer atomic.Pointer[http.HandlerFunc]
}

func newWitnessed(t *testing.T) *witnessed {
	w := &witnessed{t: t, key: ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))}
	public := append([]byte{4}, w.key.Public().(ed25519.PublicKey)...)
	hash := sha256.Sum256(append([]byte("witness\n"), public...))
	w.keyID = hash[:4]
	key, err := verify.ParseWitness(fmt.Sprintf("witness+%x+%s", w.keyID, base64.StdEncoding.EncodeToString(public)))
	must(t, err)
	log := open(t, testConfig(t.TempDir()))
	for i := range 3 {
		_, err := log.Append(t.Context(), testRecord(i))
		must(t, err)
	}
	server := memnet.NewServer(t, http.HandlerFunc(func(to http.ResponseWriter, r *http.Request) { w.answer.Load().ServeHTTP(to, r) }))
	w.Client = witness.New(witness.Config{
		URL: server.URL, Key: key, Log: log, File: filepath.Join(t.TempDir(), "position"), Logger: slog.New(slog.DiscardHandler), Network: memnet.Of(t),
	})
	return w
}

func (w *witnessed) submit(answer http.HandlerFunc) witness.State {
	w.answer.Store(&answer)
	w.Submit(w.t.Context())
	return w.State()
}

// cosign answers with a cosignature whose time is zero.
func (w *witnessed) cosign(to http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	signature := ed25519.Sign(w.key, fmt.Appendf(nil, "cosignature/v1\ntime 0\n%s\n", strings.Split(string(body), "\n\n")[1]))
	fmt.Fprintf(to, "— witness %s\n", base64.StdEncoding.EncodeToString(slices.Concat(w.keyID, make([]byte, 8), signature)))
}

func answerWith(status int, body string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) { http.Error(w, body, status) }
}

var witnessOutages = map[string]http.HandlerFunc{
	"status 503": answerWith(http.StatusServiceUnavailable, ""),
	"status 429": answerWith(http.StatusTooManyRequests, ""),
	"hangs up":   func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) },
	"is silent": func(_ http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		<-r.Context().Done()
	},
}

// wantOutagesToKeep checks that each kind of outage is noted, and changes nothing else.
func (w *witnessed) wantOutagesToKeep(before witness.State) {
	w.t.Helper()
	for name, outage := range witnessOutages {
		if got := w.submit(outage); got.Outage == "" || got.Refusal != before.Refusal || !bytes.Equal(got.Cosigned, before.Cosigned) {
			w.t.Errorf("%s: the state was %q, and is %q", name, before, got)
		}
	}
}

func TestOnlyACosignatureEndsTheRefusalOfAWitness(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		w := newWitnessed(t)
		cosigned := w.submit(w.cosign)
		w.wantOutagesToKeep(cosigned)
		for _, c := range []struct {
			status        int
			body, problem string
		}{
			{http.StatusOK, "", "no valid cosignature"},
			{http.StatusForbidden, "", "does not know the log"},
			{http.StatusNotFound, "", "does not know the log"},
			{http.StatusBadRequest, "invalid input", `rejects the request (status 400, "invalid input")`},
			{http.StatusConflict, "<html>", "rejects the request"},
			{http.StatusUnprocessableEntity, "", "does not continue"},
			{http.StatusConflict, "3", "other entries"},
			{http.StatusConflict, "4", "the log has fewer"},
		} {
			refused := w.submit(answerWith(c.status, c.body))
			if !strings.Contains(refused.Refusal.Problem, c.problem) || refused.Outage != "" || !bytes.Equal(refused.Cosigned, cosigned.Cosigned) {
				t.Errorf("after %v, the state is %q", c, refused)
			}
			w.wantOutagesToKeep(refused)
			cosigned = w.submit(w.cosign)
			if cosigned.Cosigned == nil || cosigned.Refusal != (witness.Refusal{}) || cosigned.Outage != "" {
				t.Errorf("after a cosignature, the state is %q", cosigned)
			}
		}
	})
}

func TestStoredRefusalOfAWitnessOutlastsARestartDuringAnOutage(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		w := newWitnessed(t)
		db, log := keystoretest.Open(t)
		for i, step := range []struct {
			answer  http.HandlerFunc
			changes int // of the stored record
		}{{answerWith(http.StatusForbidden, ""), 1}, {witnessOutages["hangs up"], 0}, {w.cosign, 1}, {witnessOutages["hangs up"], 0}} {
			w.Client = witness.New(w.Config)
			w.submit(step.answer)
			before := log.Proposals()
			must(t, witness.Set{Clients: []*witness.Client{w.Client}, DB: db, Node: "n1"}.StoreRefusals(t.Context()))
			if got := log.Proposals() - before; got != step.changes {
				t.Errorf("start %d has changed the stored refusals %d times, want %d", i, got, step.changes)
			}
		}
	})
}

func TestWitnessThatKnowsOnlyThreeLinesCosigns(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		for _, rejects := range []bool{true, false} { // otherwise it signs only the lines that it knows
			w := newWitnessed(t)
			var requests atomic.Int32
			answer := func(to http.ResponseWriter, r *http.Request) {
				requests.Add(1)
				body, _ := io.ReadAll(r.Body)
				known, _, hasTime := bytes.Cut(body, []byte("\ntime "))
				if hasTime && rejects {
					http.Error(to, "invalid checkpoint: extension lines are not supported", http.StatusBadRequest)
					return
				}
				r.Body = io.NopCloser(bytes.NewReader(known))
				w.cosign(to, r)
			}
			for range 2 {
				if state := w.submit(answer); state.Cosigned == nil || state.Refusal != (witness.Refusal{}) {
					t.Errorf("the state is %q", state)
				}
			}
			if requests.Load() != 3 {
				t.Errorf("two submissions took %d requests, want 3", requests.Load())
			}
		}
	})
}
