//go:build e2e

package workloads_test

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"warder/internal/testkit/programs"
	"warder/internal/testkit/testcluster"
)

// installChart lets a namespace that enforces the strictest pod security admit the endpoint's pods. The folder "pod" gets their volumes.
const installChart = `
kubectl create namespace warder
kubectl label namespace warder pod-security.kubernetes.io/enforce=restricted
helm install warder "$MANIFESTS/../helm" -n warder --values nodes.yaml --values endpoint.yaml --set trustDomain=$TRUST_DOMAIN --no-hooks
kubectl -n warder get deployment warder-vault -o 'jsonpath={.spec.template.spec}' >pod.json
mkdir -p pod/run/tls pod/run/token pod/etc/warder-ca
cp "$TLS/certificate.pem" pod/run/tls/tls.crt; cp "$TLS/key.pem" pod/run/tls/tls.key; cp ca.pem pod/etc/warder-ca
kubectl -n warder create token "$(jq -r .serviceAccountName pod.json)" --audience "$(jq -r '.. | .audience? // empty' pod.json)" \
	>pod/run/token/token
warder identity create workload:shop/endpoint --out endpoint
warder issuer link shop/k8s workload:shop/endpoint system:serviceaccount:warder:warder-vault
`

const allowPodToRead = `
kubectl -n shop create serviceaccount web
kubectl -n shop create token web --audience https://$TRUST_DOMAIN >pod-token
warder identity create workload:shop/web --out web
warder issuer link shop/k8s workload:shop/web system:serviceaccount:shop:web
printf served | warder secret put shop/db --field password=- --vault-path secret/db
warder secret allow shop/db workload:shop/web
`

// TestTheChartRunsTheEndpoint installs the chart with the manual's values, and runs the container's command in place of a kubelet.
func TestTheChartRunsTheEndpoint(t *testing.T) {
	t.Parallel()
	api := programs.StartKubernetes(t)
	api.StartControllers(t, "deployment", "replicaset")
	cluster := testcluster.New(t, testcluster.Options{Nodes: 1, Config: func(testing.TB, *testcluster.Node) string {
		return "dev: true\nissuers:\n  private_networks: [127.0.0.1/32]\n"
	}})
	caFile := cluster.PrepareVaultEndpoints(t)
	listen, metrics := testcluster.FreeAddress(t), testcluster.FreeAddress(t)
	s := newKubernetesShell(t, api, cluster)
	s.env = append(s.env, "TRUST_DOMAIN="+testcluster.TrustDomain, "TLS="+filepath.Dir(caFile), "VAULT_CACERT="+caFile,
		"VAULT_ADDR=https://"+strings.Replace(listen, "127.0.0.1", "localhost", 1))

	s.want(0, "", "cat >nodes.yaml <<'END'\n"+manualBlock(t, "reference/helm.md", "Install the chart")+"END")
	s.want(0, "", "cat >endpoint.yaml <<'END'\n"+manualBlock(t, "guides/serve-vault.md", "Run it on the network")+"END")
	s.want(0, "", manualBlock(t, "guides/kubernetes.md", "Let pods sign in")+installChart+allowPodToRead)
	s.eventually(`[ "$(kubectl -n warder get deployment warder-vault -o 'jsonpath={.status.replicas}')" = 2 ]`)

	args, err := s.command(`jq -j '.containers[0].args | join(" ")' pod.json`).Output()
	if err != nil {
		t.Fatal(err)
	}
	here := strings.NewReplacer("=/", "=pod/", "@/", "@pod/", ":8200", listen, ":8445", metrics)
	s.background("env -u WARDER_CONTEXT warder " + here.Replace(string(args)))
	for _, probe := range []string{"readinessProbe", "livenessProbe"} {
		s.eventually(fmt.Sprintf(`curl -fsS "http://%s$(jq -r '.containers[0].%s.httpGet.path' pod.json)"`, metrics, probe))
	}
	s.want(0, "served", `export VAULT_TOKEN=$(vault write -field=token auth/kubernetes/login role=web jwt=@pod-token)
		vault kv get -field=password secret/db`)
}

// manualBlock returns the first code block below a heading of the manual.
func manualBlock(t *testing.T, page, heading string) string {
	text, err := os.ReadFile("../../../docs/" + page)
	if err != nil {
		t.Fatal(err)
	}
	return regexp.MustCompile("(?s)## " + heading + ".*?```\\w+\n(.*?)```").FindStringSubmatch(string(text))[1]
}
