package workload

import (
	"context"
	"fmt"
	"testing"

	"warder/internal/testkit/testcluster"
)

// UseCopiedNode starts clients that read and write the test credentials through a copy of a node. The history records their operations.
// The copy's audit log is not checked, because no other node knows it.
func (w *Workload) UseCopiedNode(t testing.TB, duplicate *testcluster.Node) {
	t.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	w.mu.Lock()
	w.copies = append(w.copies, cancel)
	name := fmt.Sprintf("copy %d of %s", len(w.copies), duplicate.ID)
	w.mu.Unlock()
	certificate := w.cluster.OperatorCertificate(t)
	node, err := w.dialNode(duplicate, &certificate, "")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(node.Close)
	node.node = name
	for _, r := range w.registers {
		w.repeat(ctx, readInterval, func(int) { w.read(node, r.current(), true) })
		w.repeat(ctx, readInterval, func(int) { w.read(node, r.current(), false) })
		w.repeat(ctx, readInterval, func(count int) { w.write(node, r, fmt.Sprintf("%s-%d-%d", name, r.slot, count)) })
	}
}
