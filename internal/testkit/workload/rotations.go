package workload

import (
	"context"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/workload/history"
)

const rotationInterval = 1200 * time.Millisecond

// startRotations starts a client that rotates root keys, data keys, device keys and the broker credential in turn. No other request
// may fail because of a rotation.
func (w *Workload) startRotations(ctx context.Context) {
	const conflict = warderv1.Reason_REASON_CONFLICT // another rotation is in progress
	w.repeat(ctx, rotationInterval, func(count int) {
		if w.rotationsPaused.Load() {
			return
		}
		node := w.randomOperator()
		switch {
		case count%12 == 4:
			call(node, history.Op{Kind: "rotate", Key: "root keys"}, node.Cluster.RotateRoot, &warderv1.RotateRootRequest{}, conflict)
		case count%6 == 1:
			call(node, history.Op{Kind: "rotate", Key: "data key"}, node.Cluster.RotateData, &warderv1.RotateDataRequest{}, conflict)
		case count%3 == 0:
			key := w.meterKeys[count/3%len(w.meterKeys)].name
			call(node, history.Op{Kind: "rotate", Key: key}, node.Keys.RotateKey, &warderv1.RotateKeyRequest{Namespace: namespace, Name: key},
				conflict, warderv1.Reason_REASON_LIMIT_REACHED) // the HSM may be full
		default:
			secret := w.brokerKeys.newSecret()
			_, op := call(node, history.Op{Kind: history.Write, Key: brokerCredential, Value: secret}, node.Credentials.RotateCredential,
				&warderv1.RotateCredentialRequest{Namespace: namespace, Name: brokerCredential, Fields: brokerFields(secret)}, conflict)
			w.record(op)
		}
	})
}

// PauseRotations starts no rotation until resume is called. No node can join during a rotation, and on a busy machine the next one
// starts as soon as one has ended.
func (w *Workload) PauseRotations() (resume func()) {
	w.rotationsPaused.Store(true)
	return func() { w.rotationsPaused.Store(false) }
}
