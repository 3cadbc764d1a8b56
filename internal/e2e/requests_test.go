//go:build e2e

package e2e_test

import (
	"crypto/tls"
	"fmt"
	"maps"
	"net"
	"net/http"
	"slices"
	"sync"
	"testing"
	"time"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/rawhttp"
	"warder/internal/testkit/testcluster"
)

// sourceAddress returns one of 250 loopback addresses. Connections from different addresses do not share a node's limit per address.
func sourceAddress(i int) net.IP { return net.IPv4(127, 0, 1, byte(1+i%250)) }

// bot is a workload with a token that allows it to read one credential.
type bot struct {
	name        string
	certificate *tls.Certificate
	token       *warderv1.IssueTokenResponse
}

const (
	botNamespace  = "load"
	botCredential = "broker"
	botPolicy     = `permit (principal in Group::"load/bots", action == Action::"credential.reveal", resource == Credential::"load/broker");
permit (principal in Group::"load/bots", action == Action::"token.issue", resource is Token);`
)

// createBots creates the credential, and a number of bots that may read it.
func createBots(t testing.TB, cluster *testcluster.Cluster, count int) []*bot {
	t.Helper()
	c, ctx := cluster.Client, client.Linearizable(t.Context())
	_, err := c.Policies.PutPolicy(ctx, &warderv1.PutPolicyRequest{Namespace: botNamespace, Name: "bots", Text: botPolicy})
	if err == nil {
		_, err = c.Credentials.PutCredential(ctx, &warderv1.PutCredentialRequest{Namespace: botNamespace, Name: botCredential, Profile: "binance",
			Fields: []*warderv1.SecretField{{Name: "api_key", Value: []byte("key")}, {Name: "secret", Value: []byte("secret")}}})
	}
	if err != nil {
		t.Fatal(err)
	}
	var bots []*bot
	for i := range count {
		b := &bot{name: fmt.Sprintf("bot-%d", i)}
		b.certificate = cluster.CreateWorkload(t, botNamespace, b.name, "bots")
		b.token = cluster.IssueToken(t, b.certificate, testcluster.Grant("credential.reveal", "credential", botNamespace, botCredential))
		bots = append(bots, b)
	}
	return bots
}

// dial connects the bot to a node. The connection's request reads the credential.
func (b *bot) dial(t testing.TB, n *testcluster.Node, source net.IP) (*rawhttp.Conn, error) {
	conn, err := rawhttp.Dial(t.Context(), n.API, source, b.certificate)
	if err != nil {
		return nil, err
	}
	body := fmt.Sprintf(`{"namespace":%q,"name":%q}`, botNamespace, botCredential)
	conn.Request = rawhttp.Post("/warder.v1.CredentialService/RevealCredential", b.token.GetToken(), body)
	return conn, nil
}

// inParallel calls f for 0 to count-1 and returns the results. It makes up to 16 calls at the same time. The test fails if a call fails.
func inParallel[T any](t testing.TB, count int, f func(i int) (T, error)) []T {
	t.Helper()
	results, errs, next := make([]T, count), make([]error, count), make(chan int)
	var workers sync.WaitGroup
	for range 16 {
		workers.Go(func() {
			for i := range next {
				results[i], errs[i] = f(i)
			}
		})
	}
	for i := range count {
		next <- i
	}
	close(next)
	workers.Wait()
	for i, err := range errs {
		if err != nil {
			t.Fatalf("call %d of %d: %v", i, count, err)
		}
	}
	return results
}

// results are the responses to many requests.
type results struct {
	mu                sync.Mutex
	latencies         []time.Duration // guarded by mu: of successful requests
	refused           map[string]int  // guarded by mu: number of refusals for each status and reason
	withoutRetryAfter int             // guarded by mu: refusals that do not say when to try again
	unanswered        int             // guarded by mu
	duration          time.Duration
	cpu               float64 // CPU time of the node, in seconds
}

func (r *results) add(response rawhttp.Response, err error, latency time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch {
	case err != nil:
		r.unanswered++
	case response.Status == http.StatusOK:
		r.latencies = append(r.latencies, latency)
	default:
		r.refused[response.Summary()]++
		if !response.HasRetryAfter {
			r.withoutRetryAfter++
		}
	}
}

// rate returns the number of successful requests per second.
func (r *results) rate() float64 { return float64(len(r.latencies)) / r.duration.Seconds() }

// responses returns the number of responses, including refusals.
func (r *results) responses() int {
	sum := len(r.latencies)
	for _, count := range r.refused {
		sum += count
	}
	return sum
}

func (r *results) String() string {
	slices.Sort(r.latencies)
	quantile := func(q float64) time.Duration {
		if len(r.latencies) == 0 {
			return 0
		}
		return r.latencies[min(int(q*float64(len(r.latencies))), len(r.latencies)-1)].Round(10 * time.Microsecond)
	}
	var refusals []string
	for _, summary := range slices.Sorted(maps.Keys(r.refused)) {
		refusals = append(refusals, fmt.Sprintf("%d %s", r.refused[summary], summary))
	}
	return fmt.Sprintf("%.0f successful per second, median %s, p99 %s, p99.9 %s; %.0f responses per second; refused: %v; unanswered: %d; node's CPU time per response: %.0f us",
		r.rate(), quantile(0.5), quantile(0.99), quantile(0.999), float64(r.responses())/r.duration.Seconds(), refusals, r.unanswered, r.cpu*1e6/float64(max(1, r.responses())))
}

// sendContinuously sends requests for some time. Each connection sends its next request as soon as it has a response, so the result shows
// how many requests the node can answer.
func sendContinuously(t testing.TB, n *testcluster.Node, conns []*rawhttp.Conn, duration time.Duration) *results {
	t.Helper()
	r := &results{refused: map[string]int{}, cpu: -n.Metric(t, "process_cpu_seconds_total")}
	var senders sync.WaitGroup
	start := time.Now()
	for _, conn := range conns {
		senders.Go(func() {
			for time.Since(start) < duration {
				sent := time.Now()
				response, err := conn.Do()
				r.add(response, err, time.Since(sent))
				if err != nil {
					return
				}
			}
		})
	}
	senders.Wait()
	r.duration = time.Since(start)
	r.cpu += n.Metric(t, "process_cpu_seconds_total")
	return r
}

// sendAtRate sends requests at a fixed rate until stop is called, even if the node answers more slowly. stop returns the results, and the
// number of requests that were not sent because all connections were waiting for a response.
func sendAtRate(t testing.TB, n *testcluster.Node, conns []*rawhttp.Conn, rate float64) (stop func() (r *results, unsent int)) {
	t.Helper()
	r := &results{refused: map[string]int{}, cpu: -n.Metric(t, "process_cpu_seconds_total")}
	due, stopped := make(chan time.Time), make(chan struct{})
	start, unsent := time.Now(), 0
	var senders, clock sync.WaitGroup
	for _, conn := range conns {
		senders.Go(func() {
			for dueAt := range due {
				response, err := conn.Do()
				r.add(response, err, time.Since(dueAt))
				if err != nil {
					return
				}
			}
		})
	}
	clock.Go(func() {
		tick := time.NewTicker(time.Millisecond)
		defer tick.Stop()
		for sent := 0; ; {
			select {
			case <-stopped:
				close(due)
				return
			case <-tick.C:
			}
			for total := int(rate * time.Since(start).Seconds()); sent < total; sent++ {
				select {
				case due <- time.Now():
				default:
					unsent += total - sent // no connection is free; skip all requests that are due
					sent = total - 1
				}
			}
		}
	})
	return func() (*results, int) {
		close(stopped)
		clock.Wait()
		r.duration = time.Since(start)
		senders.Wait()
		r.cpu += n.Metric(t, "process_cpu_seconds_total")
		return r, unsent
	}
}
