package ship_test

import (
	"context"
	"crypto/ed25519"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"warder/api/verify"
	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/audit"
	"warder/daemon/core/audit/ship"
	"warder/internal/testkit/memnet"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func encode(entry verify.Entry) (ship.Record, error) {
	record := &warderv1.AuditRecord{NodeId: "one", Time: timestamppb.New(time.Unix(1, 0)), Decision: warderv1.Decision_DECISION_DENY}
	return ship.Record{TailAuditResponse: &warderv1.TailAuditResponse{Index: entry.Index, Record: record}, JSON: fmt.Appendf(nil, `{"index":%d}`, entry.Index)}, nil
}

func twoRecords() []ship.Record {
	first, _ := encode(verify.Entry{Index: 0})
	second, _ := encode(verify.Entry{Index: 1})
	return []ship.Record{first, second}
}

func TestOutagesAndRestartsLoseNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, key, _ := ed25519.GenerateKey(nil)
		cursors, folder := t.TempDir(), filepath.Join(t.TempDir(), "receiver")
		path := filepath.Join(folder, "audit.jsonl")
		newLog := func() *audit.Log {
			log, err := audit.Open(audit.Config{Dir: t.TempDir(), Node: "one", Key: key, Mode: audit.Relaxed})
			must(t, err)
			t.Cleanup(func() { must(t, log.Close()) })
			return log
		}
		// run adds records, and runs a new shipper for a minute.
		run := func(log *audit.Log, count int) error {
			for range count {
				_, err := log.Append(t.Context(), audit.Record{RequestID: "a", Method: "a", Decision: verify.Allow})
				must(t, err)
			}
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			s := &ship.Shipper{Name: "file", Receiver: ship.File(path), Log: log, Dir: cursors, Encode: encode, Logger: slog.New(slog.DiscardHandler)}
			must(t, s.Run(ctx))
			return s.Failure()
		}
		log := newLog()
		if err := run(log, 1500); !errors.Is(err, os.ErrNotExist) {
			t.Errorf("without the folder: %v", err)
		}
		must(t, os.Mkdir(folder, 0o700))
		must(t, os.WriteFile(path, []byte(`{"ind`), 0o600))
		must(t, errors.Join(run(log, 1), run(log, 2), run(newLog(), 1)))
		want := `{"ind` + "\n"
		for i := range 1504 {
			want += fmt.Sprintf("{\"index\":%d}\n", i%1503)
		}
		if got, err := os.ReadFile(path); string(got) != want {
			t.Errorf("the file has %d bytes, want %d: %v", len(got), len(want), err)
		}
	})
}

func TestOTLP(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		answers := make(chan string, 1)
		collector := memnet.NewServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			var request struct {
				ResourceLogs []struct {
					ScopeLogs []struct {
						LogRecords []struct {
							TimeUnixNano string
							Body         struct{ StringValue string }
						}
					}
				}
			}
			if err := json.NewDecoder(r.Body).Decode(&request); err != nil || r.Header.Get("Authorization") != "Bearer a:b" ||
				fmt.Sprint(request) != `{[{[{[{1000000000 {{"index":0}}} {1000000000 {{"index":1}}}]}]}]}` {
				t.Errorf("got %v with %v: %v", request, r.Header, err)
			}
			if answer := <-answers; answer == "redirect" {
				http.Redirect(w, r, "/elsewhere", http.StatusTemporaryRedirect)
			} else {
				_, _ = io.WriteString(w, answer)
			}
		}))
		receiver := ship.OTLP{Network: memnet.Of(t), URL: collector.URL + "/v1/logs", HeadersFile: filepath.Join(t.TempDir(), "headers")}
		must(t, os.WriteFile(receiver.HeadersFile, []byte("\ufeffAuthorization: Bearer a:b\r\n\r\n"), 0o600))
		for answer, isConfirmed := range map[string]bool{
			"": true, `{"partialSuccess":{}}`: true, `{"partialSuccess":{"rejectedLogRecords":"1"}}`: false,
			`{"partialSuccess":{"rejectedLogRecords":1.0}}`: false, "<html>sign in</html>": false, "redirect": false,
		} {
			answers <- answer
			if err := receiver.Send(t.Context(), twoRecords()); (err == nil) != isConfirmed {
				t.Errorf("the answer %q: %v", answer, err)
			}
		}
		must(t, os.WriteFile(receiver.HeadersFile, []byte("Bearer hunter2:\n"), 0o600))
		if err := receiver.Send(t.Context(), twoRecords()); err == nil || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("a malformed header: %v", err)
		}
	})
}

func TestOTLPSplitsABatchThatIsTooLarge(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		accepted := make(chan string, 2)
		collector := memnet.NewServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if body, _ := io.ReadAll(r.Body); strings.Count(string(body), "index") > 1 {
				w.WriteHeader(http.StatusRequestEntityTooLarge)
			} else {
				accepted <- string(body)
			}
		}))
		must(t, ship.OTLP{Network: memnet.Of(t), URL: collector.URL}.Send(t.Context(), twoRecords()))
		if len(accepted) != 2 || !strings.Contains(<-accepted, `index\":0`) || !strings.Contains(<-accepted, `index\":1`) {
			t.Error("the collector must get each record once, in their order")
		}
	})
}
