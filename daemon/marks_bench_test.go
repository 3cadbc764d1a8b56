package daemon_test

import (
	"fmt"
	"syscall"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/testnode"
)

// BenchmarkDeletionAfterMany stores and deletes secrets, each under a new name.
func BenchmarkDeletionAfterMany(b *testing.B) {
	measureGrowth(b, func(n *testnode.Node, i int) {
		name := fmt.Sprintf(`"namespace":"default","name":"s-%d"`, i)
		secret := `{` + name + `,"profile":"static","fields":[{"name":"secret","value":"eA=="}]}`
		n.MustPost(b, n.Operator, "/warder.v1.CredentialService/PutCredential", secret)
		n.MustPost(b, n.Operator, "/warder.v1.CredentialService/DeleteCredential", `{`+name+`}`)
	})
}

// BenchmarkRevocationAfterMany issues and revokes access tokens.
func BenchmarkRevocationAfterMany(b *testing.B) {
	secret := &warderv1.Resource{Type: "credential", Namespace: "default", Name: "s"}
	request := &warderv1.IssueTokenRequest{
		Ttl: durationpb.New(5 * time.Second), Grants: []*warderv1.Grant{{Actions: []string{"credential.reveal"}, Resource: secret}},
	}
	measureGrowth(b, func(n *testnode.Node, _ int) {
		issued, err := n.Client.Tokens.IssueToken(b.Context(), request)
		testnode.FailOn(b, err)
		_, err = n.Client.Tokens.RevokeToken(b.Context(), &warderv1.RevokeTokenRequest{Id: issued.GetId()})
		testnode.FailOn(b, err)
	})
}

// measureGrowth reports the CPU time of a step after 2,000 and after 20,000 steps, for the node and its caller together.
func measureGrowth(b *testing.B, step func(n *testnode.Node, i int)) {
	const measured = 2000
	cpuSeconds := func() float64 {
		var usage syscall.Rusage
		testnode.FailOn(b, syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
		return time.Duration(usage.Utime.Nano() + usage.Stime.Nano()).Seconds()
	}
	for b.Loop() {
		n, done := testnode.Start(b), 0
		costAfter := func(steps int) float64 {
			for ; done < steps; done++ {
				step(n, done)
			}
			before := cpuSeconds()
			for ; done < steps+measured; done++ {
				step(n, done)
			}
			cost := 1000 * (cpuSeconds() - before) / measured
			b.ReportMetric(cost, fmt.Sprintf("cpu-ms-after-%d", steps))
			return cost
		}
		early := costAfter(2000)
		b.ReportMetric(costAfter(20000)/early, "ratio")
	}
}
