// SPDX-License-Identifier: Apache-2.0

package secrets

import (
	"context"
	"fmt"
	"sync/atomic"

	"golang.org/x/sync/errgroup"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
)

const (
	concurrentReads = 64   // they share a sync of the node's audit log
	namesPerBatch   = 1000 // the limit of RevealCredentialsRequest
)

// bulkRead reads many secrets of one namespace.
type bulkRead struct {
	c         *session.Client
	namespace string
	names     []string
	secrets   []client.Secret // in the order of names; the version is 0 until the secret is read
	report    output.ReportFunc
	done      atomic.Uint64
}

// readAll reads the first secret alone, so that a policy which refuses all, or demands a factor or an approval, does so only once.
func readAll(c *session.Client, namespace string, names []string) ([]client.Secret, error) {
	r := &bulkRead{c: c, namespace: namespace, names: names, secrets: make([]client.Secret, len(names))}
	return r.secrets, c.WithProgress(func(report output.ReportFunc) error {
		r.report = report
		if err := r.readOne(c.Context(), 0); err != nil {
			return err
		}
		if c.Flags.WaitForApproval { // only a few requests of one identity may wait at once
			return r.readRest(1)
		}
		if isOperator(c) {
			r.readInBatches()
		}
		return r.readRest(concurrentReads)
	})
}

// readInBatches reads all but the first secret, until a batch is incomplete. Only a single read returns the cause of a refusal.
func (r *bulkRead) readInBatches() {
	for start := 1; start < len(r.names); start += namesPerBatch {
		names := r.names[start:min(start+namesPerBatch, len(r.names))]
		request := &warderv1.RevealCredentialsRequest{Namespace: r.namespace, Names: names}
		reply, _ := r.c.Credentials.RevealCredentials(client.Linearizable(r.c.Context()), request)
		missing := len(names)
		for i, read := range reply.GetCredentials() {
			if read.GetVersion() != 0 {
				r.add(start+i, client.SecretOf(read))
				missing--
			}
		}
		if missing > 0 {
			return
		}
	}
}

// readRest sends a request for each secret that is not read yet.
func (r *bulkRead) readRest(atOnce int) error {
	group, ctx := errgroup.WithContext(r.c.Context())
	group.SetLimit(atOnce)
	for i := range r.names {
		if r.secrets[i].Version == 0 && ctx.Err() == nil {
			group.Go(func() error { return r.readOne(ctx, i) })
		}
	}
	if err := group.Wait(); err != nil {
		return err
	}
	return r.c.Context().Err()
}

func (r *bulkRead) readOne(ctx context.Context, i int) error {
	name := output.FullName(r.namespace, r.names[i])
	secret, err := r.c.ReadCredential(client.Linearizable(ctx), name)
	if err != nil {
		return fmt.Errorf("credential %s: %w", name, err)
	}
	r.add(i, secret)
	return nil
}

func (r *bulkRead) add(i int, secret client.Secret) {
	r.secrets[i] = secret
	r.report(&warderv1.Progress{Step: "reading", Done: r.done.Add(1), Total: uint64(len(r.names)), Unit: "credentials"})
}
