package secrets_test

import (
	"crypto/rand"
	"fmt"
	"strconv"
	"syscall"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/daemon"
	"warder/daemon/core/custody/backup"
	"warder/daemon/core/custody/inventory"
	"warder/daemon/core/feature"
	"warder/internal/testkit/testnode"
	"warder/keystore/kv"
)

// cpuMilliseconds returns the CPU time of one of some steps, for the node and its caller together.
func cpuMilliseconds(b *testing.B, steps int, run func()) float64 {
	used := func() time.Duration {
		var usage syscall.Rusage
		testnode.FailOn(b, syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
		return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
	}
	before := used()
	run()
	return 1000 * (used() - before).Seconds() / float64(steps)
}

// BenchmarkWritesToOneSecret compares b.N writes with the first hundred, and counts the values that stay. Use -benchtime 100000x.
func BenchmarkWritesToOneSecret(b *testing.B) {
	var db *kv.DB
	n := testnode.New(b, "one")
	n.Features = append(n.Features, daemon.Feature{
		Name: "probe", Keys: inventory.None, Restore: []backup.RevocationFinder{feature.NothingToList},
		New: func(n *feature.Node) feature.Parts { db = n.DB; return feature.Parts{} },
	})
	n.StartCluster(b)
	write := func(name string) {
		_, err := n.Client.Credentials.RotateCredential(b.Context(), &warderv1.RotateCredentialRequest{
			Namespace: "shop", Name: name, Fields: []*warderv1.SecretField{{Name: "password", Value: []byte(rand.Text())}},
		})
		testnode.FailOn(b, err)
	}
	const secrets = 10 // one would give too short a measurement
	first := cpuMilliseconds(b, 100*secrets, func() {
		for i := range secrets {
			putPassword(b, n, "s-"+strconv.Itoa(i))
			for range 99 {
				write("s-" + strconv.Itoa(i))
			}
		}
	})
	all := cpuMilliseconds(b, 1, func() {
		for b.Loop() {
			write("s-0")
		}
		time.Sleep(25 * time.Second) // until the history is thinned
	}) / float64(b.N)
	values := -100 * (secrets - 1)
	testnode.FailOn(b, db.View(b.Context(), func(tx *kv.Tx) error {
		for range tx.Scan(kv.K("entry-key")) {
			values++
		}
		return nil
	}))
	b.ReportMetric(first, "cpu-ms-first-100")
	b.ReportMetric(all, "cpu-ms")
	b.ReportMetric(all/first, "ratio")
	b.ReportMetric(float64(values), "values")
}

func putPassword(b *testing.B, n *testnode.Node, name string) {
	_, err := n.Client.Credentials.PutCredential(b.Context(), &warderv1.PutCredentialRequest{
		Namespace: "shop", Name: name, Profile: "static", Fields: []*warderv1.SecretField{{Name: "password", Value: []byte(rand.Text())}},
	})
	testnode.FailOn(b, err)
}

// BenchmarkRotations rotates 100 and 1,000 secrets at once, and then 100 beside 50,000 other secrets.
func BenchmarkRotations(b *testing.B) {
	for b.Loop() {
		n := testnode.Start(b)
		n.Permit(b, "shop", "rotator",
			`permit (principal is Workload, action in [Action::"rotation.run", Action::"credential.reveal"], resource);`)
		source := programSource{b, n, n.Dial(b, n.Workload(b, "shop", "rotator"))}
		source.add(0, 100)
		source.rotate(100) // only the second rotation has a generated password to search for
		source.rotate(1)
		hundred := cpuMilliseconds(b, 1, func() { source.rotate(100) })
		source.add(100, 1000)
		source.rotate(1000)
		thousand := cpuMilliseconds(b, 1, func() { source.rotate(1000) })
		alone := cpuMilliseconds(b, 100, func() { source.rotate(100) })
		for i := range 50_000 {
			putPassword(b, n, "other-"+strconv.Itoa(i))
		}
		b.ReportMetric(cpuMilliseconds(b, 1, func() { source.rotate(1) }), "cpu-ms-first-beside-50000")
		b.ReportMetric(cpuMilliseconds(b, 100, func() { source.rotate(100) }), "cpu-ms-beside-50000")
		b.ReportMetric(alone, "cpu-ms-alone")
		b.ReportMetric(hundred, "cpu-ms-for-100")
		b.ReportMetric(thousand/hundred, "ratio-1000-to-100")
	}
}

// programSource is the source of the secrets shop/r-0, shop/r-1 and so on.
type programSource struct {
	b     *testing.B
	node  *testnode.Node
	agent *client.Client
}

func (s programSource) add(from, to int) {
	for i := from; i < to; i++ {
		name := fmt.Sprint("r-", i)
		putPassword(s.b, s.node, name)
		_, err := s.node.Client.Sources.PutSource(s.b.Context(), &warderv1.PutSourceRequest{
			Namespace: "shop", Name: name,
			Settings: &warderv1.SourceSettings{Fields: []string{"password"}, Overlap: durationpb.New(time.Second)},
		})
		testnode.FailOn(s.b, err)
	}
}

// rotate takes each step for all secrets, before it takes the next.
func (s programSource) rotate(count int) {
	ctx := s.b.Context()
	for i := range count {
		_, err := s.node.Client.Sources.StartRotation(ctx, &warderv1.StartRotationRequest{Namespace: "shop", Name: fmt.Sprint("r-", i)})
		testnode.FailOn(s.b, err)
	}
	for _, want := range []struct {
		step       string
		isAccepted bool
	}{{"create", true}, {"test", true}, {"test", true}, {"revoke", false}, {"test", false}, {"test", true}} {
		for i := range count {
			name := fmt.Sprint("r-", i)
			for isDue := false; !isDue; {
				next, err := s.agent.Sources.WaitForRotationStep(ctx, &warderv1.WaitForRotationStepRequest{Namespace: "shop", Name: name})
				testnode.FailOn(s.b, err)
				isDue = next.GetDue()
			}
			claim := &warderv1.ClaimRotationStepRequest{Namespace: "shop", Name: name, Timeout: durationpb.New(time.Minute)}
			step, err := s.agent.Sources.ClaimRotationStep(ctx, claim)
			if step.GetStep() != want.step {
				s.b.Fatalf("the step of %s is %q, %v; want %q", name, step.GetStep(), err, want.step)
			}
			_, err = s.agent.Sources.ReportRotationStep(ctx, &warderv1.ReportRotationStepRequest{
				Namespace: "shop", Name: name, Attempt: step.GetAttempt(), Accepted: want.isAccepted,
			})
			testnode.FailOn(s.b, err)
		}
	}
}
