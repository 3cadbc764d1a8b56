// SPDX-License-Identifier: Apache-2.0

package client_test

import (
	"net/http"
	"sync"
	"testing"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connecthttp"

	"warder/api/client"
	"warder/api/codec"
	"warder/api/warder/v1/warderv1connect"
)

func TestFurtherReadsShareOneConnection(t *testing.T) {
	const own, reads = 2, 6
	ca, n, mux, rpcs := newAuthority(t), &node{}, http.NewServeMux(), connect.NewServer()
	warderv1connect.RegisterCredentialServiceHandler(rpcs, &requestRecorder{})
	connecthttp.Mount(mux, rpcs, codec.HandlerOptions(1<<20)...)
	var arrived, done sync.WaitGroup
	versions := make(chan int, reads)
	n.serve(t, ca, http.HandlerFunc(func(w http.ResponseWriter, request *http.Request) {
		versions <- request.ProtoMajor
		arrived.Done()
		arrived.Wait()
		mux.ServeHTTP(w, request)
	}))
	c := dial(t, ca, func(config *client.Config) { config.ReadConnections = own }, n)
	for range 2 { // the first reads must have freed their connections
		arrived.Add(reads)
		for range reads {
			done.Go(func() {
				if _, err := c.ReadCredential(t.Context(), "a/db"); err != nil {
					t.Error(err)
				}
			})
		}
		done.Wait()
		byVersion := map[int]int{}
		for range reads {
			byVersion[<-versions]++
		}
		if byVersion[1] != own || byVersion[2] != reads-own {
			t.Fatalf("reads by version of HTTP: %v", byVersion)
		}
	}
}
