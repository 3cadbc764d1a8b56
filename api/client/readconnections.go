// SPDX-License-Identifier: Apache-2.0

package client

import (
	"net/http"

	"warder/api/warder/v1/warderv1connect"
	"warder/internal/http1"
)

// This file sends reads of secrets over HTTP/1.1, which costs a node less than HTTP/2. Other calls keep HTTP/2: its pings find a frozen
// node before a call is sent that must not be repeated.

// reserveReadConnection reports whether a call may use HTTP/1.1. If so, the caller must call [transport.releaseReadConnection].
// A client with a secret store keeps to the one connection that its long poll needs anyway.
func (t *transport) reserveReadConnection(procedure string, e *endpoint) bool {
	if procedure != warderv1connect.CredentialServiceRevealCredentialProcedure || e.socket != "" || t.hasStore.Load() {
		return false
	}
	return t.freeReads.TryAcquire(1)
}

func (t *transport) releaseReadConnection() { t.freeReads.Release(1) }

// readsAt returns the connections for the reads at an endpoint. They are not those for brokers, so that no order waits for a handshake.
func (t *transport) readsAt(e *endpoint) *http1.Transport {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.reads[e.text] == nil {
		t.reads[e.text] = newHTTP1Transport(t.config, e)
	}
	return t.reads[e.text]
}

// recordedRead is an [http.RoundTripper] that tells an attempt whether its request was sent.
type recordedRead struct {
	connections *http1.Transport
	attempt     *attempt
}

func (r recordedRead) RoundTrip(request *http.Request) (*http.Response, error) {
	response, err := r.connections.RoundTrip(request)
	r.attempt.recordFailure(err)
	return response, err
}
