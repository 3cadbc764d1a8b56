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

const (
	registerCount     = 4   // registers in use at the same time
	writesPerRegister = 120 // the check of a register's history takes longer with each write
	writeInterval     = 70 * time.Millisecond
	readInterval      = 90 * time.Millisecond
)

// register is a credential that clients write and read through every node. A new credential replaces it after writesPerRegister
// writes.
type register struct {
	slot int // index in Workload.registers

	mu      sync.Mutex
	name    string // guarded by mu: the current credential, or "" before the first write
	created int    // guarded by mu: number of credentials so far
	writes  int    // guarded by mu: writes of the current credential
}

// startReadersAndWriters starts clients that write and read the shared test credentials through every node.
func (w *Workload) startReadersAndWriters(ctx context.Context) {
	for i, node := range w.operators {
		w.repeat(ctx, writeInterval, func(count int) {
			w.write(node, w.registers[count%registerCount], fmt.Sprintf("%s-%d", node.node, count))
		})
		w.repeat(ctx, readInterval, func(count int) { w.read(node, w.registers[(count+i)%registerCount].current(), true) })
		w.repeat(ctx, readInterval, func(count int) { w.read(node, w.registers[(count+i)%registerCount].current(), false) })
	}
}

// current returns the name of the current credential.
func (r *register) current() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.name
}

// nextWrite counts a write. It returns the credential to write, and whether the caller must create it.
func (r *register) nextWrite() (name string, create bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.writes++
	if r.name != "" && r.writes < writesPerRegister {
		return r.name, false
	}
	r.writes = 0
	r.created++
	return fmt.Sprintf("register-%d-%d", r.slot, r.created), true
}

func (r *register) setCurrent(name string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.name = name
}

// write writes a value to a register.
func (w *Workload) write(node *nodeClient, r *register, value string) {
	name, create := r.nextWrite()
	if create {
		if w.createCredential(node, name, value).Outcome == history.Done {
			r.setCurrent(name)
		}
		return
	}
	_, op := call(node, history.Op{Kind: history.Write, Key: name, Value: value}, node.Credentials.RotateCredential, &warderv1.RotateCredentialRequest{
		Namespace: namespace, Name: name, Fields: secretField(value), Grace: durationpb.New(0),
	}, warderv1.Reason_REASON_CONFLICT, warderv1.Reason_REASON_NOT_FOUND)
	w.record(op)
}

// createCredential stores a new credential.
func (w *Workload) createCredential(node *nodeClient, name, value string) history.Op {
	_, op := call(node, history.Op{Kind: history.Write, Key: name, Value: value}, node.Credentials.PutCredential, &warderv1.PutCredentialRequest{
		Namespace: namespace, Name: name, Profile: "static", Fields: secretField(value),
	}, warderv1.Reason_REASON_CONFLICT)
	w.record(op)
	return op
}

// read reads a credential and records the result.
func (w *Workload) read(node *nodeClient, name string, linearizable bool) {
	if name == "" {
		return
	}
	op := readCredential(node, name, linearizable)
	if w.simulateViolations && linearizable && op.Value != "" {
		first, _ := w.firstValues.LoadOrStore(name, op.Value)
		op.Value, _ = first.(string)
	}
	w.record(op)
}

// readCredential reads a credential. The value of a credential that does not exist is "".
func readCredential(node *nodeClient, name string, linearizable bool) history.Op {
	response, op := call(node, history.Op{Kind: history.Read, Key: name, Linearizable: linearizable}, node.Credentials.RevealCredential,
		&warderv1.RevealCredentialRequest{Namespace: namespace, Name: name}, warderv1.Reason_REASON_NOT_FOUND)
	if op.Reason == "NOT_FOUND" {
		op.Outcome = history.Done
		return op
	}
	for _, field := range response.GetFields() {
		if field.GetName() == "secret" {
			op.Value = string(field.GetValue())
		}
	}
	return op
}

func secretField(value string) []*warderv1.SecretField {
	return []*warderv1.SecretField{{Name: "secret", Value: []byte(value)}}
}

// BurstReads sends many linearizable reads to a node at once, and does not wait for the responses. A paused node answers them when
// it continues.
func (w *Workload) BurstReads(n *testcluster.Node, count int) {
	for _, node := range w.operators {
		if node.node != n.ID {
			continue
		}
		for i := range count {
			w.running.Go(func() { w.read(node, w.registers[i%registerCount].current(), true) })
		}
	}
}
