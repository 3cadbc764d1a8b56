//go:build e2e

package speed_test

import (
	"os"
	"os/exec"
	"testing"
	"time"

	"warder/internal/testkit/testcluster"
)

// TestRestAgainstTheLastRelease compares the CPU time of an empty node without requests, and of a command that only starts.
func TestRestAgainstTheLastRelease(t *testing.T) {
	binaries := []string{testcluster.BuildLastRelease(t), os.Getenv(testcluster.BinaryEnv)}
	var nodes []*server
	for _, binary := range binaries {
		t.Setenv(testcluster.BinaryEnv, binary)
		nodes = append(nodes, nodeServer(testcluster.New(t, testcluster.Options{Nodes: 1}).Nodes[0]))
	}
	round := time.Duration(shortOrLong(1, 15)) * time.Second
	testcluster.Sleep(t, round) // the work of the start ends
	var idle, starts [2][]float64
	for range shortOrLong(1, 8) {
		before := []time.Duration{nodes[0].cpuTime(t), nodes[1].cpuTime(t)}
		testcluster.Sleep(t, round)
		for i, node := range nodes {
			idle[i] = append(idle[i], 1000*float64(node.cpuTime(t)-before[i])/float64(round))
		}
	}
	for start := range shortOrLong(3, 50) {
		for _, i := range turns(start, len(binaries)) {
			command := exec.CommandContext(t.Context(), binaries[i], "version")
			expectNoError(t, command.Run())
			starts[i] = append(starts[i], 1000*(command.ProcessState.UserTime()+command.ProcessState.SystemTime()).Seconds())
		}
	}
	report := &table{title: "Without requests, compared with " + lastRelease, columns: costColumns("work", "cost")}
	report.addCost("an idle node", "CPU in a second, ms", idle[0], idle[1], mean)
	report.addCost("warder version", "CPU, ms", starts[0], starts[1], mean)
	report.publish(t)
}
