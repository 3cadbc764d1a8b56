package workload

import (
	"context"
	"fmt"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/workload/history"
)

const (
	deleteInterval = 250 * time.Millisecond
	recentDeletes  = 16 // number of deleted credentials that are read again
)

// startDeleteClient starts a client that creates credentials, deletes most of them through another node, and reads them again later.
func (w *Workload) startDeleteClient(ctx context.Context) {
	var deleted []string
	w.repeat(ctx, deleteInterval, func(count int) {
		name := fmt.Sprintf("deleted-%d", count)
		if w.createCredential(w.randomOperator(), name, name).Outcome != history.Done || count%8 == 0 {
			return
		}
		node := w.randomOperator()
		_, op := call(node, history.Op{Kind: history.Write, Key: name}, node.Credentials.DeleteCredential,
			&warderv1.DeleteCredentialRequest{Namespace: namespace, Name: name}, warderv1.Reason_REASON_NOT_FOUND, warderv1.Reason_REASON_CONFLICT)
		w.record(op)
		deleted = append(deleted, name)
		if len(deleted) > recentDeletes {
			deleted = deleted[1:]
		}
		w.read(w.randomOperator(), deleted[w.random.IntN(len(deleted))], true)
		w.read(w.randomOperator(), deleted[w.random.IntN(len(deleted))], false)
	})
}
