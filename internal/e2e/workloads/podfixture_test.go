//go:build e2e

package workloads_test

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/signal"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"warder/internal/testkit/programs"
	"warder/internal/testkit/testcluster"
)

// podEnv makes the test program the image "web". It names the folder that the program shares with its test.
const podEnv = "WARDER_TEST_POD"

// runPod logs in and queries twice a second, and for two more seconds after SIGTERM. It notes each result in the file "queries".
// While the file "sick" exists, it does not become ready. As a job, it ends when the file "done" exists.
// A "strict" program exits with an error if its first query fails, and a "broken" one always does.
func runPod(dir string) {
	signals := make(chan os.Signal, 2)
	signal.Notify(signals, syscall.SIGTERM)
	reloads := make(chan string)
	read := func() string {
		text, _ := os.ReadFile(os.Getenv("DATABASE_URL_FILE"))
		return os.Getenv("DATABASE_URL") + string(text)
	}
	exists := func(name string) bool { _, err := os.Stat(filepath.Join(dir, name)); return err == nil }
	var isReady atomic.Bool
	go http.ListenAndServe(os.Getenv("POD_ADDRESS"), http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPost && r.URL.Path == "/reload" {
			reloads <- read()
		} else if !isReady.Load() {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	}))
	log, _ := os.OpenFile(filepath.Join(dir, "queries"), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	if slices.Contains(os.Args, "broken") || (slices.Contains(os.Args, "strict") && queryWith(read()) != nil) {
		os.Exit(1)
	}
	var end <-chan time.Time
	for url := read(); !slices.Contains(os.Args, "job") || !exists("done"); {
		if !slices.Contains(os.Args, "bystander") {
			err := queryWith(url)
			fmt.Fprintln(log, url, err)
			isReady.Store(err == nil && (isReady.Load() || !exists("sick")))
		}
		select {
		case <-time.After(time.Second / 2):
		case <-end:
			return
		case url = <-reloads:
		case <-signals:
			end = time.After(2 * time.Second)
		}
	}
}

func queryWith(url string) error {
	if url == "" {
		return errors.New("no URL")
	}
	conn, err := pgconn.Connect(context.Background(), url)
	if err != nil {
		return err
	}
	defer conn.Close(context.Background())
	return conn.Exec(context.Background(), "SELECT count(*) FROM orders").Close()
}

// podFixture has a node, a database and a kubelet. Its namespace in Kubernetes has the subtest's name.
type podFixture struct {
	kubernetesShell
	namespace string
	node      *testcluster.Node
	kubelet   *programs.Kubelet
	postgres  *programs.Postgres
}

// newPodFixture follows the guide up to the choice of a manifest. It edits the manifests as a user would, and shortens their waits.
func newPodFixture(t *testing.T, api *programs.Kubernetes) podFixture {
	pg := programs.StartPostgres(t, programs.DebianPostgres(t))
	pg.SQL(t, "postgres", "CREATE DATABASE shop")
	cluster := testcluster.New(t, testcluster.Options{Nodes: 1, Config: func(t testing.TB, n *testcluster.Node) string {
		return withLocalDatabases(t, n) + "issuers:\n  private_networks: [127.0.0.1/32]\n"
	}})
	databaseShell{t, pg, cluster, t.TempDir()}.followGuide("Give a program a user")
	pg.SQL(t, "shop", "CREATE ROLE first LOGIN PASSWORD 'first' IN ROLE app", "SET ROLE app", "CREATE TABLE orders ()")
	f := podFixture{kubernetesShell: newKubernetesShell(t, api, cluster), namespace: path.Base(t.Name()), node: cluster.Nodes[0]}
	f.postgres = pg
	self, _ := os.Executable()
	web := "web" + rand.Text()[:12] // pods have no process namespaces here, so no other program may have the name that a sidecar signals
	f.env = append(f.env, "DATABASE_URL=postgres://first:first@"+pg.Address+"/shop?sslmode=disable")
	f.sh(fmt.Sprintf(`ln -s %s %s; cp "$MANIFESTS"/*.yaml .
		sed -i "s|https://warder-0.*|$WARDER_ENDPOINT|; s|prod.example.org|%s|; s|HUP:web|HUP:%[2]s|; s|ReadySeconds: 10|ReadySeconds: 1|" *.yaml
		sed -i -E 's|^( *- )--restart|&\n\1--margin=3s\n\1--service-account=/var/run/secrets/kubernetes.io/serviceaccount|' agent-secrets.yaml
		sed -i -E 's|^( *- )--restart|&\n\1--refresh=3s\n\1--spread=5s|' agent-secrets.yaml
		sed -i -E 's|^( *- )--ready=.*|&\n\1--refresh=3s\n\1--spread=5s|' web-exec.yaml web-sidecar.yaml
		sed -i 's|replicas: 3|replicas: 1|' web-sidecar.yaml`,
		self, web, testcluster.TrustDomain))
	// Pods run a copy, as from an image. The file that the linker has just written counts with 30 MiB more of resident memory.
	f.sh(fmt.Sprintf("mkdir image && cp %q image/warder", os.Getenv(testcluster.BinaryEnv)))
	images := map[string]string{"warder": filepath.Join(f.dir, "image/warder"), "web": filepath.Join(f.dir, web)}
	f.kubelet = api.StartKubelet(t, f.namespace, images, podEnv+"="+f.dir)
	t.Cleanup(func() {
		if t.Failed() {
			output, _ := f.command("warder rotation status shop/db; kubectl get pods -n " + f.namespace).CombinedOutput()
			t.Logf("%.3000s", output)
		}
	})
	f.follow("Let pods sign in")
	f.sh("kubectl label namespace shop pod-security.kubernetes.io/enforce=restricted")
	f.follow("Store the secret")
	return f
}

// sh runs a script that is written for the namespace shop.
func (f podFixture) sh(script string) string {
	f.Helper()
	script = regexp.MustCompile(`(-n |namespace |serviceaccount:)shop`).ReplaceAllString(script, "${1}"+f.namespace)
	script = strings.NewReplacer("warder-issuer-discovery", f.namespace, "rollout status", "rollout status --timeout 3m").Replace(script)
	output, err := f.command(script).CombinedOutput()
	if err != nil {
		f.Fatalf("%s: %v\n%s", script, err, output)
	}
	return string(output)
}

// follow runs the commands in a section of the guide.
func (f podFixture) follow(title string, replacements ...string) string {
	f.Helper()
	guide, err := os.ReadFile("../../../docs/guides/kubernetes.md")
	_, section, found := strings.Cut(string(guide), "# "+title+"\n")
	if !found {
		f.Fatal("the guide lacks the section", title, err)
	}
	section, _, _ = strings.Cut(section, "\n##")
	script := ""
	for _, block := range regexp.MustCompile("(?s)```sh\n(.*?)```").FindAllStringSubmatch(section, -1) {
		script += block[1]
	}
	return f.sh(strings.NewReplacer(replacements...).Replace(script))
}

// await repeats a check, at a pace that leaves the processors to the pods.
func (f podFixture) await(what string, check func() bool) {
	f.Helper()
	for began := time.Now(); !check(); testcluster.Sleep(f, time.Second) {
		if time.Since(began) > 8*time.Minute { // after new sessions of an old login, a rotation waits for five
			f.Fatal("timed out waiting for", what)
		}
	}
}

func (f podFixture) awaitStatus(pattern string) (status string) {
	f.Helper()
	f.await(pattern, func() bool {
		status = f.sh("warder rotation status shop/db")
		return regexp.MustCompile(pattern).MatchString(status)
	})
	return status
}

func (f podFixture) activeURL() string {
	return strings.TrimSpace(f.sh("warder secret get shop/db DATABASE_URL"))
}

// manageLogin rotates once, so that each later rotation has a login to revoke.
func (f podFixture) manageLogin() {
	f.sh("warder rotation source shop/db --database shop/app --field DATABASE_URL --overlap 1s")
	f.sh("warder rotation start shop/db || [ $? = 3 ]") // the first login still works
	f.postgres.SQL(f.T, "shop", "ALTER ROLE first NOLOGIN")
}

// awaitRefusal opens no session, because a rotation waits while the old login has new ones.
// The server checks the login before the database.
func (f podFixture) awaitRefusal(url string) {
	f.Helper()
	config, err := pgconn.ParseConfig(url)
	if err != nil {
		f.Fatal(err)
	}
	config.Database = "missing"
	f.await("the refusal of an old login", func() bool {
		_, err := pgconn.ConnectConfig(f.Context(), config)
		refusal, ok := errors.AsType[*pgconn.PgError](err)
		return ok && strings.HasPrefix(refusal.Code, "28") // invalid authorization
	})
}

// queries checks that none has failed, and returns their number, and their URLs in the order of their first use.
func (f podFixture) queries() (count int, urls []string) {
	f.Helper()
	text, _ := os.ReadFile(filepath.Join(f.dir, "queries"))
	for line := range strings.Lines(string(text)) {
		url, hasWorked := strings.CutSuffix(line, " <nil>\n")
		if !hasWorked && strings.HasSuffix(line, "\n") {
			f.Fatal("a query has failed:", line)
		} else if hasWorked && !slices.Contains(urls, url) {
			urls = append(urls, url)
		}
		count++
	}
	return count, urls
}

func (f podFixture) awaitQueries(more int) {
	f.Helper()
	before, _ := f.queries()
	f.await("further queries", func() bool { count, _ := f.queries(); return count >= before+more })
}
