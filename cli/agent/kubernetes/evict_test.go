package kubernetes_test

import (
	"fmt"
	"net/http"
	"path"
	"strings"
	"testing"

	"warder/cli/agent/kubernetes"
	"warder/internal/testkit/memnet"
)

// serveNodePods is an API server with a StatefulSet whose pods have these states. It records the evictions.
func serveNodePods(states []string, evicted *[]string) http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /apis/apps/v1/namespaces/warder/statefulsets/node", func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintf(w, `{"spec": {"replicas": %d}, "status": {"updateRevision": "new"}}`, len(states))
	})
	for i, state := range states {
		name := fmt.Sprint("node-", i)
		revision, ready, _ := strings.Cut(state, ",")
		mux.HandleFunc("GET /api/v1/namespaces/warder/pods/"+name, func(w http.ResponseWriter, _ *http.Request) {
			fmt.Fprintf(w, `{"metadata": {"name": %q, "labels": {"controller-revision-hash": %q}},
				"status": {"conditions": [{"type": "Ready", "status": %q, "lastTransitionTime": "2020-01-01T00:00:00Z"}]}}`,
				name, revision, ready)
		})
	}
	mux.HandleFunc("POST /", func(_ http.ResponseWriter, r *http.Request) {
		*evicted = append(*evicted, path.Base(path.Dir(r.URL.Path)))
	})
	return mux
}

func TestAnUpgradeEvictsAPodOnlyBesideAReadyMajority(t *testing.T) {
	for pods, want := range map[string]string{
		"old,True old,True old,True":                      "node-0",
		"old,True old,True old,False":                     "node-2",
		"old,True old,False old,False":                    "",
		"old,True old,True old,True old,False old,False":  "node-4",
		"old,True old,True old,False old,False old,False": "",
		"old,True old,True new,False":                     "",
		"new,True new,True new,True":                      "",
	} {
		memnet.Test(t, func(t *testing.T) {
			var evicted []string
			server := memnet.NewServer(t, serveNodePods(strings.Fields(pods), &evicted))
			api, err := kubernetes.NewClient(memnet.Of(t), server.URL, "", "")
			if err != nil {
				t.Fatal(err)
			}
			result, err := api.ReplaceNextPod(t.Context(), kubernetes.Name{Namespace: "warder", Name: "node"})
			if got := strings.Join(evicted, " "); got != want {
				t.Errorf("%s: evicted %q, want %q; %s %v", pods, got, want, result, err)
			}
		})
	}
}
