//go:build e2e

package e2e_test

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"crypto/ecdsa"
	"crypto/rand"
	"crypto/tls"
	"encoding/base32"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/custody/seal"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/testcluster"
)

// TestDebugBundleHasNoSecrets lets a node handle secrets of every kind, also in requests that fail. The node logs at the level debug.
// No file of a bundle may then contain one of the secrets in any common encoding.
func TestDebugBundleHasNoSecrets(t *testing.T) {
	t.Parallel()
	f, hsm := &tradingFixture{}, testcluster.NewSoftHSMWithoutProxy(t)
	key := f.startExchanges(t)
	f.exchanges.Intercept = func(r *stubexchange.Request) bool { return r.Method != "POST" } // orders get no answer
	s3 := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusForbidden) }))
	defer s3.Close()
	f.cluster = testcluster.New(t, testcluster.Options{Nodes: 1, Config: func(t testing.TB, n *testcluster.Node) string {
		return hsm.Config(t, n) + fmt.Sprintf("brokers:\n  proxy: %s\n  ca_file: %s\n", f.proxy, f.ca) +
			"backup:\n  destination: s3://backups/prod?endpoint=" + s3.URL + "\n"
	}})
	n := f.cluster.Nodes[0]
	secrets := plantedSecrets{"the wrong PIN": testcluster.WrongPIN, "the S3 secret": rand.Text(), "hsm.init_args": rand.Text()}
	secrets.addNodeSecrets(t, f.cluster)

	n.Env = append(n.Env, "AWS_ACCESS_KEY_ID=warder", "AWS_SECRET_ACCESS_KEY="+secrets["the S3 secret"])
	hsm.SetPIN(t, n, testcluster.WrongPIN)
	restartWithSetting(t, n, "level: info", "level: debug")
	diagnoser{cluster: f.cluster}.await(t, 2, `fault .*PIN refused`)
	hsm.SetPIN(t, n, "")
	f.cluster.Run(t, "operator", "unseal", "--socket", n.Socket())
	f.cluster.WaitReady(t, n)
	secrets.addTradingSecrets(t, f, key)
	secrets.addTokens(t, f.cluster)
	f.cluster.Run(t, "recovery", "setup", "--socket", n.Socket(), "--threshold", "2", "--holder", "a", "--holder", "b", "--out", filepath.Join(f.cluster.Dir, "shares"))
	if out, _ := f.cluster.TryRun("backup", "create"); !strings.Contains(out, "Access Denied") {
		t.Fatalf("the S3 server has not refused the backup: %s", out)
	}
	secrets.checkBundle(t, f.cluster, "an exchange did not answer")

	restartWithSetting(t, n, "hsm:\n", "hsm:\n  init_args: "+secrets["hsm.init_args"]+"\n") // SoftHSM refuses this, so the node stays sealed
	diagnoser{cluster: f.cluster}.on(n).await(t, 2, `fault .*the node is sealed: `)
	secrets.checkBundle(t, f.cluster, "seal maintenance failed", "--socket", n.Socket())
}

func restartWithSetting(t *testing.T, n *testcluster.Node, old, replacement string) {
	t.Helper()
	n.Stop()
	file := filepath.Join(n.Dir, "warder.yaml")
	text, err := os.ReadFile(file)
	if err := errors.Join(err, os.WriteFile(file, bytes.Replace(text, []byte(old), []byte(replacement), 1), 0o600)); err != nil {
		t.Fatal(err)
	}
	n.Start(t)
}

// plantedSecrets holds secrets by their description.
type plantedSecrets map[string]string

func (s plantedSecrets) addNodeSecrets(t *testing.T, cluster *testcluster.Cluster) {
	t.Helper()
	pin, pinErr := os.ReadFile(filepath.Join(cluster.Nodes[0].Dir, "pin"))
	saved, loadErr := seal.LoadNodeIdentity(cluster.Nodes[0].Data)
	node, err := tls.X509KeyPair(saved.Certificate, saved.PrivateKey)
	if err := errors.Join(pinErr, loadErr, err); err != nil {
		t.Fatal(err)
	}
	s["the PIN"], s["the audit key"], s["a key in PEM"] = string(pin), string(saved.AuditSeed), "PRIVATE KEY-----"
	for name, pair := range map[string]tls.Certificate{"the node's key": node, "the operator's key": cluster.OperatorCertificate(t)} {
		scalar, err := pair.PrivateKey.(*ecdsa.PrivateKey).Bytes()
		if err != nil {
			t.Fatal(err)
		}
		s[name] = string(scalar)
	}
}

// addTradingSecrets stores, reveals and uses credentials. HTX gets the API key in the URL, and KuCoin has a passphrase.
func (s plantedSecrets) addTradingSecrets(t *testing.T, f *tradingFixture, key stubexchange.Key) {
	t.Helper()
	s["the API key"], s["the API secret"], s["the passphrase"] = key.ID, key.Secret, key.Passphrase
	f.context = f.cluster.ContextFile()
	var accounts []account
	for _, exchange := range []string{"htx", "kucoin"} {
		request := &warderv1.PutCredentialRequest{Namespace: "trading", Name: exchange, Profile: exchange, Fields: credentialFields(exchange, key)}
		if _, err := f.cluster.Client.Credentials.PutCredential(t.Context(), request); err != nil {
			t.Fatal(err)
		}
		if _, err := f.cluster.Client.Credentials.PutCredential(t.Context(), request); err == nil {
			t.Fatal("the credential was stored twice")
		}
		f.cluster.Run(t, "credential", "show", "trading/"+exchange, "--reveal")
		lease := f.lease(t, exchange)
		s["the lease's key for "+exchange], s["the lease's secret for "+exchange] = lease.APIKey, lease.Secret
		accounts = append(accounts, lease)
	}
	agent := testcluster.StartAgent(t, f.context, f.egress...)
	trade(t, ccxtBot("50000", "proxyUrl", "http://"+agent.Address, agent.CAFile), accounts)
}

// addTokens creates a token of each kind, and presents it as an access token.
func (s plantedSecrets) addTokens(t *testing.T, cluster *testcluster.Cluster) {
	t.Helper()
	operator, ttl := cluster.OperatorCertificate(t), durationpb.New(time.Hour)
	join, joinErr := cluster.Client.Cluster.CreateJoinToken(t.Context(), &warderv1.CreateJoinTokenRequest{
		NodeId: "n2", HsmFingerprint: "sha256:" + strings.Repeat("0", 64), Ttl: ttl,
	})
	enrolment, err := cluster.Client.Devices.CreateEnrolmentToken(t.Context(), &warderv1.CreateEnrolmentTokenRequest{Namespace: "plant", Name: "meter", Ttl: ttl})
	if err := errors.Join(joinErr, err); err != nil {
		t.Fatal(err)
	}
	access := cluster.IssueToken(t, &operator, testcluster.Grant("credential.read", "credential", "trading", "htx"))
	for name, token := range map[string]string{"a join token": join.GetToken(), "an enrolment token": enrolment.GetToken(), "an access token": access.GetToken()} {
		s[name] = token[strings.LastIndex(token, ".")+1:] // the secret part
		file := filepath.Join(t.TempDir(), "token")
		if err := os.WriteFile(file, []byte(token), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := cluster.TryRun("credential", "show", "trading/htx", "--token", "@"+file); (err == nil) != (token == access.GetToken()) {
			t.Fatalf("present %s: %v", name, err)
		}
	}
}

// checkBundle creates a bundle. It must be complete, have logLine in its log, and contain no secret.
func (s plantedSecrets) checkBundle(t *testing.T, cluster *testcluster.Cluster, logLine string, flags ...string) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "bundle.tar.gz")
	cluster.Run(t, append([]string{"debug", "bundle", "--out", file}, flags...)...)
	files := unpackBundle(t, file)
	for name, want := range map[string]string{
		"diagnosis.json": "a durable write takes", "versions.txt": "n1: ", "status.json": "appliedIndex", "build.txt": "hashicorp/raft", "config.yaml": "level: debug",
		"metrics.txt": "warder_sealed", "log.txt": logLine, "goroutines.txt": "runServices", "heap.pprof": "inuse_space",
	} {
		if !strings.Contains(files[name], want) {
			t.Errorf("%s does not contain %q", name, want)
		}
	}
	if strings.Contains(files["goroutines.txt"], "(0x") {
		t.Error("goroutines.txt contains the arguments of functions")
	}
	for what, secret := range s {
		for _, encoded := range secretEncodings([]byte(secret)) {
			for name, content := range files {
				if strings.Contains(content, encoded) {
					t.Errorf("%s contains %s as %q", name, what, encoded)
				}
			}
		}
	}
}

// secretEncodings returns texts that appear if a program prints the secret, alone or as a part of other data.
func secretEncodings(secret []byte) []string {
	forms := []string{
		string(secret), fmt.Sprintf("%x", secret), fmt.Sprintf("%X", secret), url.QueryEscape(string(secret)),
		strings.Trim(fmt.Sprint(secret), "[]"), strings.Trim(strconv.Quote(string(secret)), `"`),
		base32.StdEncoding.EncodeToString(secret[:len(secret)/5*5]),
		fmt.Sprintf("%x", binary.LittleEndian.Uint64(secret)), // a word in a stack trace
	}
	for start := range 3 { // base64 depends on where the secret begins
		groups := secret[start : start+(len(secret)-start)/3*3]
		forms = append(forms, base64.StdEncoding.EncodeToString(groups), base64.URLEncoding.EncodeToString(groups))
	}
	return forms
}

// unpackBundle returns the files of a bundle by their base name. It also decompresses files that are compressed themselves.
func unpackBundle(t *testing.T, file string) map[string]string {
	t.Helper()
	packed, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	files, archive := map[string]string{}, tar.NewReader(bytes.NewReader(gunzipIfCompressed(t, packed)))
	for {
		header, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return files
		}
		content, readErr := io.ReadAll(archive)
		if err := errors.Join(err, readErr); err != nil {
			t.Fatal(err)
		}
		files[path.Base(header.Name)] += string(gunzipIfCompressed(t, content))
	}
}

func gunzipIfCompressed(t *testing.T, data []byte) []byte {
	t.Helper()
	if reader, err := gzip.NewReader(bytes.NewReader(data)); err == nil {
		if data, err = io.ReadAll(reader); err != nil {
			t.Fatal(err)
		}
	}
	return data
}
