package kubernetes_test

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"path"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"

	"warder/cli/agent/kubernetes"
	"warder/internal/testkit/memnet"
)

// objects is an API server with the Secret shop/db, and fixed lists. The tests in internal/e2e/workloads use the real one.
type objects struct{ sync.Map }

func (o *objects) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	name := path.Base(r.URL.Path)
	if r.Method != http.MethodGet {
		body, _ := io.ReadAll(r.Body)
		name = "db"
		o.Store(name, strings.Replace(string(body), `"metadata":{`, `"metadata":{"resourceVersion":"1",`, 1))
	}
	if text, exists := o.Load(name); exists {
		fmt.Fprint(w, text)
	} else {
		http.NotFound(w, r)
	}
}

// list stores items in YAML, in which @N stands for N minutes from now.
func (o *objects) list(t *testing.T, name, items string) {
	items = regexp.MustCompile(`@-?\d+`).ReplaceAllStringFunc(items, func(at string) string {
		offset, _ := time.ParseDuration(at[1:] + "m")
		return `"` + time.Now().Add(offset).Format(time.RFC3339) + `"`
	})
	var list any
	if err := yaml.Unmarshal([]byte(`{metadata: {resourceVersion: "1"}, items: [`+items+`]}`), &list); err != nil {
		t.Fatal(err)
	}
	text, _ := json.Marshal(list)
	o.Store(name, string(text))
}

var secretName = kubernetes.Name{Namespace: "shop", Name: "db"}

func (o *objects) newClient(t *testing.T) *kubernetes.Client {
	c, err := kubernetes.NewClient(memnet.Of(t), memnet.NewServer(t, o).URL, "", "owner")
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func keepPassword(t *testing.T, c *kubernetes.Client, version uint32, password string) {
	_, err := c.Keep(t.Context(), kubernetes.Secret{
		Name: secretName, Data: map[string][]byte{"password": []byte(password), "key": nil},
		Origins: map[string]string{"password": "db", "key": "api"}, Versions: map[string]uint32{"db": version, "api": 1},
		HasReaders: true,
	}, false)
	if err != nil {
		t.Fatal(err)
	}
}

// The Secret is written at minute 0, the margin ends at minute 2, and the list is from minute 30.
func TestStatesOfWorkloads(t *testing.T) {
	const (
		envFrom   = `containers: [{envFrom: [{secretRef: {name: db}}]}]`
		onNode    = "nodeName: node, " + envFrom
		projected = `volumes: [{name: v, projected: {sources: [{configMap: {name: c}}, {secret: {name: db}}]}}]`
		rereads   = `annotations: {warder/rereads: "tls, db"}`
		ofWeb     = `labels: {pod-template-hash: x}, ownerReferences: [{kind: ReplicaSet, name: web-x, controller: true}]`
		ofSet     = `ownerReferences: [{kind: StatefulSet, name: web, controller: true}]`
		stalled   = `conditions: [{type: Progressing, reason: ProgressDeadlineExceeded}]`
	)
	ready := func(start int) string {
		return fmt.Sprintf(`conditions: [{type: Ready, status: "True"}], containerStatuses: [{state: {running: {startedAt: @%d}}}]`, start)
	}
	waiting := func(reason string) string { return `containerStatuses: [{state: {waiting: {reason: ` + reason + `}}}]` }
	crashed := func(start int) string {
		return fmt.Sprintf(`containerStatuses: [{state: {waiting: {reason: CrashLoopBackOff}},
 lastState: {terminated: {exitCode: 1, startedAt: @%d}}}]`, start)
	}
	unready := func(start int) string { return strings.Replace(ready(start), "True", "False", 1) }
	pod := func(metadata, spec, status string) string {
		return fmt.Sprintf(`{metadata: {name: p, creationTimestamp: @-9, %s}, spec: {%s}, status: {%s}},`, metadata, spec, status)
	}
	web := func(restart int, spec, status string) string {
		return fmt.Sprintf(`{metadata: {name: web}, status: {availableReplicas: 1, %s},
 spec: {template: {metadata: {annotations: {warder/restarted-at: @%d}}, spec: {%s}}, %s}}`, status, restart, envFrom, spec)
	}
	initializing := func(initState, state string) string {
		status := `initContainerStatuses: [{name: i, state: {` + initState + `}}], containerStatuses: [{state: {` + state + `}}]`
		spec := onNode + ", initContainers: [{name: i, envFrom: [{secretRef: {name: db}}]}]"
		return strings.Replace(pod(ofWeb, spec, status), "@-9", "@3", 1)
	}
	const pulling, initEnded = "waiting: {reason: PodInitializing}", "terminated: {startedAt: @3}"
	const initRuns = "running: {startedAt: @3}"
	besideSidecar := strings.NewReplacer("name: i, envFrom", "name: i, restartPolicy: Always, envFrom",
		"name: i, state", "name: i, started: true, state").Replace(initializing(initRuns, pulling))
	old := pod(ofWeb, envFrom, ready(-1))
	slow := pod(ofWeb, envFrom, strings.Replace(ready(-5), `"True"`, `"True", lastTransitionTime: @-1`, 1))
	for name, test := range map[string]struct{ want, pods, owner string }{
		"before the write":      {"old", pod("", envFrom, ready(-1)), ""},
		"within the margin":     {"unknown", pod("", envFrom, ready(1)), ""},
		"restarted container":   {"current", pod("", envFrom, ready(3)), ""},
		"not ready":             {"unknown", pod("", envFrom, strings.Replace(ready(3), "True", "False", 1)), ""},
		"not scheduled":         {"unused", pod("", envFrom, ""), ""},
		"no image":              {"unused", pod("", onNode, waiting("ImagePullBackOff")), ""},
		"never created":         {"unused", pod("", onNode, waiting("ContainerCreating")), ""},
		"crash with old values": {"old", pod("", onNode, crashed(-1)), ""},
		"crash of a new pod":    {"unknown", pod("", onNode, crashed(3)), ""},
		"init container": {"old", pod("", `initContainers: [{env: [{valueFrom: {secretKeyRef: {name: db}}}]}]`,
			ready(3)+", initContainerStatuses: [{state: {terminated: {startedAt: @-1}}}]"), ""},
		"another Secret":        {"unused", pod("", `volumes: [{name: db, secret: {secretName: tls}}]`, ready(-1)), ""},
		"projected":             {"old", pod("", projected, ready(-1)), ""},
		"driver":                {"old", pod(rereads, `volumes: [{name: v, csi: {nodePublishSecretRef: {name: db}}}]`, ready(3)), ""},
		"rereads":               {"current", pod(rereads, projected, ready(-1)), ""},
		"rereads, terminating":  {"old", pod(rereads+", deletionTimestamp: @-1", projected, ready(-2)), ""},
		"rereads, and variable": {"old", pod(rereads, projected+", "+envFrom, ready(-1)), ""},
		"rereads a subPath":     {"old", pod(rereads, projected+`, containers: [{volumeMounts: [{name: v, subPath: a}]}]`, ready(3)), ""},
		"slow clock":            {"current", pod("annotations: {warder/restarted-at: @2}", envFrom, ready(1)), ""},
		"terminating": {
			"old", pod(ofWeb+", deletionTimestamp: @4", envFrom, ready(-1)) + pod(ofWeb, envFrom, ready(3)), web(-5, "replicas: 1", ""),
		},
		"due":                {"old restart", old, web(-5, "replicas: 1", "")},
		"two quick changes":  {"unknown restart", pod(ofWeb, envFrom, ready(1)), web(1, "replicas: 1", "")},
		"rolling":            {"old", old, web(2, "replicas: 1", "")},
		"paused":             {"old", old, web(-5, "replicas: 1, paused: true", "")},
		"deleted":            {"old", old, ""},
		"scaled to zero":     {"unused", "", web(-5, "replicas: 0", "")},
		"between two pods":   {"unknown", "", web(2, "replicas: 1", "")},
		"stalled":            {"old", old, web(2, "replicas: 1", stalled)},
		"unready":            {"failed", old + pod(ofWeb, envFrom, unready(3)), web(2, "replicas: 1", "")},
		"unready, in time":   {"old", slow + pod(ofWeb, envFrom, unready(25)), web(2, "replicas: 1", "")},
		"short deadline":     {"failed", slow + pod(ofWeb, envFrom, unready(25)), web(2, "replicas: 1, progressDeadlineSeconds: 9", "")},
		"crash loop":         {"failed", old + pod(ofWeb, onNode, crashed(29)), web(2, "replicas: 1", "")},
		"missing key":        {"failed", old + pod(ofWeb, onNode, waiting("CreateContainerConfigError")), web(2, "replicas: 1", "")},
		"missing image":      {"old", old + pod(ofWeb, onNode, waiting("ErrImagePull")), web(2, "replicas: 1", stalled)},
		"pull after an init": {"old", old + initializing(initEnded, pulling), web(2, "replicas: 1", "")},
		"pull, and sidecar":  {"old", old + besideSidecar, web(2, "replicas: 1", "")},
		"start after a pull": {"old", old + initializing(initEnded, "running: {startedAt: @30}"), web(2, "replicas: 1", "")},
		"init hangs":         {"failed", old + initializing(initRuns, pulling), web(2, "replicas: 1", "")},
		"stalled earlier":    {"old restart", old, web(-5, "replicas: 1", stalled)},
		"a later bad deploy": {"current", pod(ofWeb, envFrom, ready(3)), web(2, "replicas: 1", stalled)},
		"set, OnDelete":      {"old", pod(ofSet, envFrom, ready(-1)), web(-5, "replicas: 1, updateStrategy: {type: OnDelete}", "")},
		"set, rolling":       {"unknown", pod(ofSet, envFrom, unready(25)), web(25, "replicas: 1", "")},
		"set, stalled":       {"failed", pod(ofSet, envFrom, unready(3)), web(2, "replicas: 1", "")},
	} {
		memnet.Test(t, func(t *testing.T) {
			var api objects
			lists := map[string]string{"pods": test.pods, "deployments": test.owner, "statefulsets": "", "daemonsets": ""}
			if strings.HasPrefix(name, "set") {
				lists["deployments"], lists["statefulsets"] = "", test.owner
			}
			for kind, items := range lists {
				api.list(t, kind, items)
			}
			c := api.newClient(t)
			keepPassword(t, c, 1, "one")
			time.Sleep(30 * time.Minute)
			workloads, err := c.Workloads(t.Context(), "shop", []string{"db"})
			review, got := c.Review(secretName, workloads, time.Now(), 2*time.Minute), "unused"
			for _, use := range review.Uses("db", func(*kubernetes.Workload) string { return "" }) {
				got = []string{"unused", "current", "unknown", "old", "failed"}[use.State]
			}
			got += strings.Repeat(" restart", len(review.Due))
			if len(c.Review(secretName, workloads, time.Now(), time.Hour).Due) > 0 {
				t.Errorf("%s: a restart within the margin", name)
			}
			if err != nil || got != test.want || len(workloads) > 1 {
				t.Errorf("%s: %v are %q, want %q: %v", name, workloads, got, test.want, err)
			}
		})
	}
}

func TestWhichWritesCountAsChanges(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		var api objects
		c, created := api.newClient(t), time.Now()
		want := func(isChange bool, why string, version uint32, password string) {
			keepPassword(t, c, version, password)
			api := c.Review(secretName, nil, created.Add(time.Second), time.Second).UnseenUse("api")
			if c.WrittenAt(secretName).Equal(time.Now()) != isChange || api.State != kubernetes.Current {
				t.Error("wrong times after", why)
			}
			time.Sleep(time.Minute)
		}
		want(true, "the creation", 1, "one")
		want(false, "a change of an unused field", 2, "one")
		want(true, "a version whose number repeats", 2, "two")
		c = api.newClient(t)
		want(false, "the agent's restart", 2, "two")
		c = api.newClient(t)
		want(true, "a version that somebody else may have written", 3, "two")
	})
}

// Whoever may edit the Secret can put anything into its annotations.
func FuzzAnnotations(f *testing.F) {
	const written = `{"db":[{"version":1,"at":"2020-01-01T00:00:00Z"}],"api":[{"version":1,"at":"2020-01-01T00:00:00Z"}]}`
	f.Add(written, `{"written":"2020-01-01T00:00:00Z","before":{"Pod shop/p":{"start":-1}},"restarted":null}`)
	f.Add(written, "null")
	f.Add(`{"db":[],"gone":null}`, "{")
	f.Fuzz(func(t *testing.T, history, rollout string) {
		memnet.Test(t, func(t *testing.T) {
			var api objects
			secret, _ := json.Marshal(map[string]any{"data": map[string][]byte{"password": []byte("one"), "key": {}}, "metadata": map[string]any{
				"resourceVersion": "1", "labels": map[string]string{"app.kubernetes.io/managed-by": "warder"},
				"annotations": map[string]string{"warder/owner": "owner", "warder/written": history, "warder/rollout": rollout},
			}})
			api.Store("db", string(secret))
			c := api.newClient(t)
			keepPassword(t, c, 1, "one")
			keepPassword(t, c, 2, "two")
			if use := c.Review(secretName, nil, time.Now(), time.Minute).UnseenUse("db"); use.State != kubernetes.Unknown {
				t.Errorf("just after a change, the Secret is %+v", use)
			}
		})
	})
}
