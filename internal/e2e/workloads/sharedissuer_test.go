//go:build e2e

package workloads_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"warder/internal/testkit/programs"
	"warder/internal/testkit/testcluster"
)

// podFunctions stand for pods, which have only their token and the CA.
const podFunctions = `
token() { kubectl -n shop create token $1 --audience https://` + testcluster.TrustDomain + ` >$1.token; }
pod() { local name=$1; shift; env -u WARDER_CONTEXT warder --ca ca.pem --sign-in ${ISSUER:-shop/k8s} --proof @$name.token "$@"; }
signs_in() { pod $1 whoami | grep -w workload:shop/$1; }
describe() { echo "links: {k8s: \"system:serviceaccount:shop:$1\"}" >config/shop/workloads/$1.yaml; }
`

func TestFortyServicesShareOneIssuer(t *testing.T) {
	t.Parallel()
	api, rotateKey := programs.StartRotatingKubernetes(t)
	cluster := testcluster.New(t, testcluster.Options{Nodes: 1, Config: func(testing.TB, *testcluster.Node) string {
		return "dev: true\nissuers:\n  private_networks: [127.0.0.1/32]\n"
	}})
	s := kubernetesShell{T: t, dir: t.TempDir()}
	s.env = []string{
		"PATH=" + filepath.Dir(os.Getenv(testcluster.BinaryEnv)) + ":" + filepath.Dir(programs.Path(t, "kubectl")) + ":" + os.Getenv("PATH"),
		"HOME=" + s.dir, "KUBECONFIG=" + api.Config, "WARDER_CONTEXT=" + cluster.ContextFile(), "WARDER_ENDPOINT=" + cluster.Nodes[0].Endpoint(),
	}
	guide, err := os.ReadFile("../../../docs/guides/kubernetes.md")
	if err != nil {
		t.Fatal(err)
	}
	recipe := string(regexp.MustCompile("(?s)## Let pods sign in.*?```sh\n(.*?)```").FindSubmatch(guide)[1])
	s.want(2, "system:service-account-issuer-discovery", recipe[strings.Index(recipe, "url="):])
	s.want(0, "", `cp "$(dirname "$WARDER_CONTEXT")/ca.pem" .; `+recipe+podFunctions+`
		warder identity create workload:shop/web
		warder issuer link shop/k8s workload:shop/web system:serviceaccount:shop:web
		printf -- '---\n{apiVersion: v1, kind: ServiceAccount, metadata: {name: %s}}\n' web s{2..41} | kubectl -n shop create -f -
		warder export config shop
		for name in s{2..40}; do describe $name; done
		warder apply config --yes
		test $(find config -type f | wc -l) = 41; test "$(ls config/shop/issuers)" = k8s.yaml
		for name in web s{2..40}; do token $name; signs_in $name; done
		kubectl get --raw /openid/v1/jwks | warder issuer add other/copied --preset kubernetes --url "$url" --keys-file -`)
	s.want(2, "refused", podFunctions+"token s41; pod s41 whoami")
	s.want(0, "", podFunctions+"describe s41; warder apply config --yes; signs_in s41; pod s41 agent --once --out running")

	s.want(0, "it is ***", podFunctions+`warder secret put shop/db --generate password; warder secret allow shop/db workload:shop/s41
		pod s41 exec --mask --env PGPASSWORD=shop/db:password -- sh -c 'echo it is $PGPASSWORD'`)

	rotateKey()
	s.want(0, "no changes", podFunctions+`
		for name in s{2..41}; do token $name; signs_in $name; done
		test $(cut -d. -f1 web.token) != $(cut -d. -f1 s2.token); signs_in web
		warder secret get shop/db --context running/context.yaml
		test -z "$(warder status | grep 'unknown key')"
		warder apply config --prune --check`)
	s.want(2, "refused", podFunctions+"ISSUER=other/copied pod s2 whoami")
	s.want(0, "issuer other/copied were refused", "warder status")
}
