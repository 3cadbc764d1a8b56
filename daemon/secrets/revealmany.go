// SPDX-License-Identifier: Apache-2.0

package secrets

import (
	"context"
	"sync"

	"google.golang.org/protobuf/proto"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/requests/rpc"
)

// concurrentReveals share a sync of the audit log.
const concurrentReveals = 64

// RevealCredentials passes each name through the pipeline as a request of RevealCredential.
func (s credentialService) RevealCredentials(
	ctx context.Context, request *warderv1.RevealCredentialsRequest,
) (*warderv1.RevealCredentialsResponse, error) {
	rpc.Release(ctx) // each read takes a slot of its own
	names := request.GetNames()
	batch := revealBatch{read: make([]*warderv1.RevealCredentialResponse, len(names))}
	for i := range batch.read {
		batch.read[i] = &warderv1.RevealCredentialResponse{}
	}
	var workers sync.WaitGroup
	for range min(concurrentReveals, len(names)) {
		workers.Go(func() {
			for i, exists := batch.next(); exists; i, exists = batch.next() {
				batch.add(i, revealAsStep(ctx, request.GetNamespace(), names[i]))
			}
		})
	}
	workers.Wait()
	return &warderv1.RevealCredentialsResponse{Credentials: batch.read}, ctx.Err()
}

// revealAsStep returns nil if the read fails. The caller learns the cause by repeating that read alone.
func revealAsStep(ctx context.Context, namespace, name string) *warderv1.RevealCredentialResponse {
	defer func() { _ = recover() }() // outside a handler's goroutine, a panic would end the node
	step, err := rpc.AuthorizeStep(ctx, &warderv1.RevealCredentialRequest{Namespace: namespace, Name: name})
	if err != nil {
		return nil
	}
	response, err := rpc.RunStep(step)
	if err != nil {
		return nil
	}
	return response.(*warderv1.RevealCredentialResponse)
}

// revealBatch hands positions in a request to its workers, and collects what they read.
type revealBatch struct {
	mu    sync.Mutex
	read  []*warderv1.RevealCredentialResponse
	taken int // how many positions the workers have got
	size  int // in bytes
}

func (b *revealBatch) next() (position int, exists bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.taken++
	return b.taken - 1, b.taken <= len(b.read)
}

// add ends the batch if the read has failed, or does not fit into the response.
func (b *revealBatch) add(position int, response *warderv1.RevealCredentialResponse) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.size += proto.Size(response)
	if response == nil || b.size > maxPageBytes {
		b.taken = len(b.read)
		return
	}
	b.read[position] = response
}
