//go:build e2e && root

package deploying_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"warder/internal/testkit/programs"
	"warder/internal/testkit/testcluster"
	"warder/internal/version"
	"warder/internal/wait"
)

// TestHelmHooks upgrades the charts of 0.5.0 and 0.6.0 under the real controllers: see testdata/hooks.sh.
func TestHelmHooks(t *testing.T) {
	source, dir := extractManual(t)
	k := &kubelet{Kubernetes: programs.StartKubernetes(t), t: t, dir: dir, proxy: testcluster.FreeAddress(t), seen: map[string]*pod{}}
	k.StartControllers(t, "statefulset", "disruption", "job", "serviceaccount")
	_, port, _ := strings.Cut(k.proxy, ":")
	proxy := exec.CommandContext(t.Context(), programs.Path(t, "kubectl"), "--kubeconfig", k.Config, "proxy", "--port", port)
	k.running.Go(func() { _ = proxy.Run() }) // it is killed
	k.running.Go(func() { _ = wait.Repeat(t.Context(), 400*time.Millisecond, nil, k.syncPods) })
	t.Cleanup(k.running.Wait)

	script := exec.CommandContext(t.Context(), "bash", source+"/internal/e2e/deploying/testdata/hooks.sh")
	script.Dir, script.Env = dir, []string{
		"PATH=" + filepath.Dir(programs.Path(t, "helm")) + ":" + os.Getenv("PATH"), "WARDER=" + os.Getenv(testcluster.BinaryEnv),
		"HOME=" + dir, "SOURCE=" + source, "VERSION=" + version.Release, "KUBECONFIG=" + k.Config, "AWS_EC2_METADATA_DISABLED=true",
	}
	script.Stdout = t.Output()
	must(t, script.Run())
}

// kubelet runs the pods of hooks as processes, with their service accounts. For the pods of nodes, it only reports a state.
type kubelet struct {
	*programs.Kubernetes
	t          *testing.T
	dir, proxy string
	seen       map[string]*pod // the latest state, by name
	running    sync.WaitGroup
}

type pod struct {
	Metadata struct{ Name, GenerateName, UID string }
	Spec     struct {
		ServiceAccountName, RestartPolicy string
		Containers, InitContainers        []struct {
			Image string
			Args  []string
		}
	}
	Status struct{ Conditions []struct{ Status string } }
}

func (p *pod) isReady() bool {
	return len(p.Status.Conditions) > 0 && p.Status.Conditions[0].Status == "True"
}

func (k *kubelet) call(method, path, body string, result any) error {
	address := "http://" + k.proxy + "/api/v1/namespaces/warder/" + path
	request, err := http.NewRequestWithContext(k.t.Context(), method, address, strings.NewReader(body))
	if err != nil {
		return err
	}
	if method == http.MethodPatch {
		request.Header.Set("Content-Type", "application/merge-patch+json")
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	return json.NewDecoder(response.Body).Decode(result)
}

func (k *kubelet) report(p *pod, status string) {
	patch := fmt.Sprintf(`{"metadata": {"uid": %q}, "status": {%s}}`, p.Metadata.UID, status)
	_ = k.call(http.MethodPatch, "pods/"+p.Metadata.Name+"/status", patch, new(any)) // the pod may be gone
}

func (k *kubelet) exists(name string) bool {
	_, err := os.Stat(filepath.Join(k.dir, name))
	return err == nil
}

// syncPods also fails the test if a ready pod is replaced while a hook is in charge, and another node is not ready.
func (k *kubelet) syncPods() error {
	var list struct{ Items []*pod }
	_ = k.call(http.MethodGet, "pods", "", &list) // the proxy may still be starting
	ready := map[string]int{}
	for _, p := range list.Items {
		if p.isReady() {
			ready[p.Metadata.GenerateName]++
		}
	}
	for _, p := range list.Items {
		name, before := p.Metadata.Name, k.seen[p.Metadata.Name]
		k.seen[name] = p
		_, tag, _ := strings.Cut(p.Spec.Containers[0].Image, ":")
		isHealthy := !k.exists(name) && !k.exists(tag) && len(p.Spec.InitContainers) == 0
		switch {
		case p.Spec.RestartPolicy == "Never":
			if before == nil {
				k.running.Go(func() { k.runHook(p, tag) })
			}
		case before != nil && before.Metadata.UID != p.Metadata.UID:
			if ready[p.Metadata.GenerateName] < 2 && !k.exists("rendered.yaml") {
				k.t.Errorf("the replacement of %s has taken the quorum", name)
			}
		case len(p.Status.Conditions) == 0 || p.isReady() != isHealthy:
			const status = `"phase": "Running", "podIP": "127.0.0.1", "conditions": [{"type": "Ready", "status": %q, "lastTransitionTime": %q}]`
			since := time.Now().Add(-9 * time.Second) // shortens minReadySeconds
			k.report(p, fmt.Sprintf(status, map[bool]string{true: "True", false: "False"}[isHealthy], since.Format(time.RFC3339)))
		}
	}
	return nil
}

func (k *kubelet) runHook(p *pod, tag string) {
	if tag == "0.6.0" {
		k.t.Error("a hook runs a release that lacks its command")
	}
	const account = "/run/secrets/kubernetes.io/serviceaccount" // TestMain has mounted our own /run
	var issued struct{ Status struct{ Token string } }
	err := k.call(http.MethodPost, "serviceaccounts/"+p.Spec.ServiceAccountName+"/token", "{}", &issued)
	err = errors.Join(err, os.RemoveAll(account), os.MkdirAll(account, 0o700), os.Symlink(k.CAFile, account+"/ca.crt"),
		os.WriteFile(account+"/token", []byte(issued.Status.Token), 0o600))
	host, port, _ := strings.Cut(k.Address, ":")
	hook := exec.CommandContext(k.t.Context(), os.Getenv(testcluster.BinaryEnv), p.Spec.Containers[0].Args...)
	hook.Env = []string{"KUBERNETES_SERVICE_HOST=" + host, "KUBERNETES_SERVICE_PORT=" + port}
	out, failure := hook.CombinedOutput()
	k.t.Logf("%s:\n%s", p.Metadata.Name, out)
	if err := errors.Join(err, os.WriteFile(k.dir+"/hook.log", out, 0o600)); err != nil {
		k.t.Error(err)
	}
	k.report(p, map[bool]string{true: `"phase": "Succeeded"`, false: `"phase": "Failed"`}[failure == nil])
}
