package workload

import (
	"context"
	"fmt"
	"sync"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/testcluster"
	"warder/internal/testkit/workload/history"
)

const enrolInterval = 3 * time.Second

// startEnrolments starts clients that use the same enrolment token several times, at all nodes at the same time. Only one may
// succeed.
func (w *Workload) startEnrolments(ctx context.Context) {
	anonymous, err := w.dialAll(nil, "")
	if err != nil {
		w.reportViolation(err)
		return
	}
	w.repeat(ctx, enrolInterval, func(count int) {
		node, name := w.randomOperator(), fmt.Sprintf("device-%d", count)
		token, op := call(node, history.Op{Kind: "create enrolment token", Key: name}, node.Devices.CreateEnrolmentToken, &warderv1.CreateEnrolmentTokenRequest{
			Namespace: namespace, Name: name, Ttl: durationpb.New(time.Minute),
		})
		if op.Outcome != history.Done {
			return
		}
		var all sync.WaitGroup
		for _, node := range anonymous {
			for range 2 {
				all.Go(func() { w.enrol(node, name, token.GetToken()) })
			}
		}
		all.Wait()
	})
}

func (w *Workload) enrol(node *nodeClient, name, token string) {
	_, csr, err := testcluster.NewKey()
	if err != nil {
		w.reportViolation(err)
		return
	}
	_, op := call(node, history.Op{Kind: history.Use, Key: "enrolment of " + name, Limit: 1}, node.Devices.EnrolDevice,
		&warderv1.EnrolDeviceRequest{Token: token, Csr: csr}, warderv1.Reason_REASON_UNAUTHENTICATED, warderv1.Reason_REASON_CONFLICT)
	w.record(op)
}
