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
	batch := revealBatch{names: request.GetNames(), read: map[string]*warderv1.RevealCredentialResponse{}}
	var workers sync.WaitGroup
	for range min(concurrentReveals, len(batch.names)) {
		workers.Go(func() {
			for name := batch.next(); name != ""; name = batch.next() {
				batch.add(name, revealAsStep(ctx, request.GetNamespace(), name))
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

// revealBatch hands names to the workers of one request, and collects what they read.
type revealBatch struct {
	mu    sync.Mutex
	names []string // that no worker has taken yet
	read  map[string]*warderv1.RevealCredentialResponse
	size  int // in bytes
}

// next returns "" if no name is left.
func (b *revealBatch) next() (name string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if len(b.names) > 0 {
		name, b.names = b.names[0], b.names[1:]
	}
	return name
}

// add ends the batch if the read has failed, or does not fit into the response.
func (b *revealBatch) add(name string, response *warderv1.RevealCredentialResponse) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.size += proto.Size(response)
	if response == nil || b.size > maxPageBytes {
		b.names = nil
		return
	}
	b.read[name] = response
}
