//go:build e2e

package speed_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/testcluster"
)

// TestExportAgainstTheLastRelease compares what "secret export" costs a node. That includes storing who has read, which only the
// first round must write.
func TestExportAgainstTheLastRelease(t *testing.T) {
	old := testcluster.BuildLastRelease(t)
	clusters := []*testcluster.Cluster{newCluster(t, 1, "")}
	t.Setenv(testcluster.BinaryEnv, old)
	clusters = append(clusters, newCluster(t, 1, ""))
	for _, cluster := range clusters {
		forEachSecret(t, func(name string) error {
			request := &warderv1.PutCredentialRequest{Namespace: bulkNamespace, Name: name, Profile: "static", Fields: secretField}
			_, err := cluster.Client.Credentials.PutCredential(t.Context(), request)
			return err
		})
	}
	r := &table{title: fmt.Sprintf("`secret export` of %d secrets", secretCount()), columns: []string{
		"round", "node's CPU, s", lastRelease, "times " + lastRelease, "time, s", lastRelease,
	}}
	for round := range shortOrLong(1, 4) {
		var cpu, seconds [2]float64
		for _, i := range turns(round, len(clusters)) {
			node := nodeServer(clusters[i].Nodes[0])
			before, began := node.cpuTime(t), time.Now()
			if count := strings.Count(clusters[i].Run(t, "secret", "export", "-n", bulkNamespace), plainValue); count != secretCount() {
				t.Fatalf("the export has %d values", count)
			}
			seconds[i] = time.Since(began).Seconds()
			awaitStoredReads(t, clusters[i], bulkNamespace, secretName(0))
			cpu[i] = (node.cpuTime(t) - before).Seconds()
		}
		r.add(fmt.Sprint(round+1), formatNumber(cpu[0]), formatNumber(cpu[1]), formatNumber(cpu[1]/cpu[0]),
			formatNumber(seconds[0]), formatNumber(seconds[1]))
	}
	r.publish(t)
}
