//go:build e2e

package speed_test

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/client"
	"warder/api/feed"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/internal/testkit/rawhttp"
	"warder/internal/testkit/testcluster"
)

func newFleet(t *testing.T) *testcluster.Cluster {
	cluster := newCluster(t, 1, "")
	cluster.Run(t, "device", "ca", "create", "plant/devices")
	cluster.Run(t, "device", "profile", "put", "plant/meters", "--issuer", "devices")
	return cluster
}

// TestEnrolment imports devices, creates their tokens, and enrols them over EST, a thousand at a time.
func TestEnrolment(t *testing.T) {
	batches, size, cluster := shortOrLong(2, 100), shortOrLong(40, 1000), newFleet(t)
	node, file := nodeServer(cluster.Nodes[0]), filepath.Join(t.TempDir(), "batch.csv")
	_, csr, err := testcluster.NewKey()
	expectNoError(t, err)
	r := &table{title: "Enrolment of devices over EST", columns: []string{"devices", "CPU of the node for each, µs", "of the first batch", "per second", "highest resident memory, MiB", "without mapped files"}}
	var first float64
	var highestOwn int64
	for batch := range batches {
		text := "id,model\n"
		for i := range size {
			text += fmt.Sprintf("SN-%d,M3\n", batch*size+i)
		}
		expectNoError(t, os.WriteFile(file, []byte(text), 0o600))
		cluster.Run(t, "device", "import", file, "-n", "plant", "--profile", "meters")
		tokens := createEnrolmentTokens(t, cluster, batch*size, size)
		before, began := node.cpuTime(t), time.Now()
		enrolAll(t, node, tokens, base64.StdEncoding.EncodeToString(csr))
		cost := float64((node.cpuTime(t) - before).Microseconds()) / float64(size)
		if batch == 0 {
			first = cost
		}
		highest, own := testcluster.Memory(t, node.pid)
		if highestOwn = max(highestOwn, own); batch == 0 || batch == 9 || batch == batches-1 {
			r.add(fmt.Sprint((batch+1)*size), formatNumber(cost), formatNumber(cost/first), formatNumber(float64(size)/time.Since(began).Seconds()),
				fmt.Sprint(highest>>20), fmt.Sprint(highestOwn>>20))
		}
	}
	r.publish(t)
}

// TestInventorySearch compares the nodes' search with a client that reads the list until its page is full.
func TestInventorySearch(t *testing.T) {
	const perPage = 25
	count, cluster := shortOrLong(2000, 100_000), newFleet(t)
	node, fleet := nodeServer(cluster.Nodes[0]), client.Service(cluster.Client, warderv1connect.NewFleetServiceClient)
	for first := 0; first < count; first += 200 {
		request := &warderv1.ImportDevicesRequest{Namespace: "plant"}
		for i := first; i < first+200; i++ {
			request.Entries = append(request.Entries, &warderv1.DeviceEntry{Id: fmt.Sprintf("SN%06d", i), Model: "M-200", Labels: []string{fmt.Sprint("batch=", i/200)}})
		}
		_, err := fleet.ImportDevices(t.Context(), request)
		expectNoError(t, err)
	}
	// page returns the first matches, and the node's CPU time for them in milliseconds.
	page := func(request *warderv1.ListDevicesRequest, word string) (names []string, cost float64) {
		before := node.cpuTime(t)
		for more := true; more && len(names) < perPage; {
			reply, err := fleet.ListDevices(t.Context(), request)
			expectNoError(t, err)
			for _, d := range reply.GetDevices() {
				if strings.Contains(strings.ToLower(fmt.Sprintln(d.GetName(), d.GetId(), d.GetModel(), d.GetLabels())), word) {
					names = append(names, d.GetName())
				}
			}
			request.PageToken = reply.GetNextPageToken()
			more = request.GetPageToken() != ""
		}
		return names[:min(len(names), perPage)], float64((node.cpuTime(t) - before).Microseconds()) / 1000
	}
	r := &table{title: fmt.Sprintf("A page of a search among %d devices", count), columns: []string{"matches", "CPU of the node if the client searches, ms", "if the node searches", "ratio"}}
	for _, search := range [][2]string{{"one", fmt.Sprintf("sn%06d", count-1)}, {"the last 200", fmt.Sprint("batch=", count/200-1)}, {"all", "m-200"}} {
		want, byClient := page(&warderv1.ListDevicesRequest{Namespace: "plant", PageSize: 1000}, search[1])
		const repeats = 10 // the system counts CPU time in steps of 10 ms
		var byNode float64
		for range repeats {
			got, cost := page(&warderv1.ListDevicesRequest{Namespace: "plant", PageSize: 4 * perPage, Search: search[1]}, "")
			if byNode += cost / repeats; len(got) == 0 || !slices.Equal(got, want) {
				t.Fatalf("%s: the node finds %v, and the client %v", search[1], got, want)
			}
		}
		r.add(search[0], formatNumber(byClient), formatNumber(byNode), formatNumber(byNode/byClient))
	}
	r.publish(t)
}

// inParallel calls work for the numbers below count, and gives each worker the numbers with one remainder.
func inParallel(t *testing.T, workers, count int, work func(worker, number int) error) {
	var running sync.WaitGroup
	errs := make([]error, workers)
	for worker := range workers {
		running.Go(func() {
			for number := worker; number < count && errs[worker] == nil; number += workers {
				errs[worker] = work(worker, number)
			}
		})
	}
	running.Wait()
	expectNoError(t, errors.Join(errs...))
}

func createEnrolmentTokens(t *testing.T, cluster *testcluster.Cluster, from, count int) []string {
	tokens := make([]string, count)
	inParallel(t, 32, count, func(_, i int) error {
		reply, err := cluster.Client.Devices.CreateEnrolmentToken(t.Context(), &warderv1.CreateEnrolmentTokenRequest{Namespace: "plant", Name: fmt.Sprint("sn-", from+i), Ttl: durationpb.New(time.Hour)})
		tokens[i] = reply.GetToken()
		return err
	})
	return tokens
}

// enrolAll uses many source addresses, because a node accepts only 100 enrolments per second from one.
func enrolAll(t *testing.T, node *server, tokens []string, csr string) {
	conns := make([]*rawhttp.Conn, 32)
	inParallel(t, len(conns), len(tokens), func(worker, i int) (err error) {
		if conns[worker] == nil {
			if conns[worker], err = rawhttp.Dial(t.Context(), node.address, net.IPv4(127, 0, 1, byte(worker+1)), nil); err != nil {
				return err
			}
		}
		conns[worker].Request = fmt.Appendf(nil, "POST /.well-known/est/simpleenroll HTTP/1.1\r\nHost: node\r\nAuthorization: Basic %s\r\nContent-Length: %d\r\n\r\n%s",
			base64.StdEncoding.EncodeToString([]byte("d:"+tokens[i])), len(csr), csr)
		return send(conns[worker])
	})
	closeAll(conns)
}

// TestFeed compares the verification of a feed with that of as many bare signatures.
func TestFeed(t *testing.T) {
	count, cluster, dir := shortOrLong(200, 10_000), newFleet(t), t.TempDir()
	expectNoError(t, os.WriteFile(dir+"/readings", []byte(strings.Repeat(`{"symbol":"BTCUSDT","bid":"50000.10","ask":"50000.20"}`+"\n", count)), 0o600))
	cluster.Run(t, "feed", "token", "--out", dir+"/token")
	cluster.Run(t, "feed", "trust", "-n", "system", "--out", dir+"/trust")
	lines := []byte(cluster.Run(t, "feed", "sign", "--token-file", dir+"/token", dir+"/readings"))
	text, err := os.ReadFile(dir + "/trust")
	trust, parseErr := feed.ParseTrust(text)
	key, _, keyErr := testcluster.NewKey()
	digest := sha256.Sum256(text)
	signature, signErr := ecdsa.SignASN1(rand.Reader, key.(*ecdsa.PrivateKey), digest[:])
	expectNoError(t, errors.Join(err, parseErr, keyErr, signErr))
	var whole, bare []float64
	for range shortOrLong(1, 5) {
		began, verifier := time.Now(), feed.NewVerifier(trust, feed.Options{})
		for line := range bytes.Lines(lines) {
			_, err := verifier.Verify(line)
			expectNoError(t, err)
		}
		whole, began = append(whole, float64(time.Since(began).Microseconds())/float64(count)), time.Now()
		for range count {
			if !ecdsa.VerifyASN1(key.Public().(*ecdsa.PublicKey), digest[:], signature) {
				t.Fatal("the signature is wrong")
			}
		}
		bare = append(bare, float64(time.Since(began).Microseconds())/float64(count))
	}
	r := &table{title: "Verification of a feed with ECDSA", columns: []string{"a reading, µs", "a bare signature, µs", "ratio"}}
	r.add(spread(whole), spread(bare), spread(ratios(whole, bare)))
	r.publish(t)
}
