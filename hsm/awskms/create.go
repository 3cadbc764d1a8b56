package awskms

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/retry"
	"github.com/aws/aws-sdk-go-v2/service/kms"

	"warder/hsm"
)

// create generates a key and notes it under this name, unless an earlier call has done so. Each CreateKey makes another key. So the request
// is noted first, with a description by which the key can be found if the answer is lost.
func (t *token) create(ctx context.Context, name string, k kind, label string) (n note, err error) {
	if n = t.notes.get(name); n.KeyID != "" {
		return n, nil
	}
	if n.Description != "" {
		n.KeyID, err = t.search(ctx, n.Description)
		switch {
		case err != nil:
			return n, err
		case n.KeyID != "":
			return n, t.notes.set(name, n)
		case n.mayBeLate():
			return n, fmt.Errorf("%w: AWS KMS has not answered the request for it, which is repeated after %s", hsm.ErrNotReady, longestDelay)
		}
	}
	// While KMS is down, no request should be left in doubt.
	if _, err := t.locate(ctx, t.nodeAlias(), nodeKind); err != nil && !hasCode(err, codeNotFound) {
		return n, err
	}
	n = note{Description: label + " " + rand.Text(), Changed: time.Now()}
	if err := t.notes.set(name, n); err != nil {
		return n, err
	}
	in := &kms.CreateKeyInput{KeySpec: k.spec, KeyUsage: k.usage, Tags: t.tags(), Description: &n.Description}
	out, err := call(context.WithoutCancel(ctx), t, t.client.CreateKey, in, retryOnlyIfThrottled)
	if hasCode(err, codeDenied) {
		err = fmt.Errorf("%w; if kms:TagResource is refused, compare the statement TagNewKeys with the one that this release prints, "+
			"and look for a service control policy or a permissions boundary", err)
	}
	switch {
	case isDefinite(err):
		return n, errors.Join(err, t.notes.set(name, note{}))
	case err != nil:
		return n, err
	case out.KeyMetadata == nil:
		return n, fmt.Errorf("%w: AWS KMS does not name the new key: check the endpoint", hsm.ErrMechanism)
	}
	n.KeyID = aws.ToString(out.KeyMetadata.KeyId)
	return n, t.notes.set(name, n)
}

func retryOnlyIfThrottled(o *kms.Options) {
	o.Retryer = retry.NewStandard(func(s *retry.StandardOptions) {
		s.Retryables = []retry.IsErrorRetryable{retry.RetryableErrorCode{Codes: retry.DefaultThrottleErrorCodes}}
	})
}

// search returns the ID of the key with this description, or "". It remembers the descriptions that it gets. The caller holds the lock.
func (t *token) search(ctx context.Context, description string) (string, error) {
	for in := (&kms.ListKeysInput{Limit: aws.Int32(1000)}); ; {
		page, err := call(ctx, t, t.client.ListKeys, in)
		if err != nil {
			return "", err
		}
		for _, entry := range page.Keys {
			id := aws.ToString(entry.KeyId)
			if _, isKnown := t.descriptions[id]; !isKnown {
				switch out, err := call(ctx, t, t.client.DescribeKey, &kms.DescribeKeyInput{KeyId: &id}); {
				case err == nil && out.KeyMetadata != nil:
					t.descriptions[id] = aws.ToString(out.KeyMetadata.Description)
				case err != nil && !hasCode(err, codeNotFound, codeDenied): // somebody else's key, or a permission that is late
					return "", err
				}
			}
			if t.descriptions[id] == description {
				return id, nil
			}
		}
		if page.NextMarker == nil {
			return "", nil
		}
		in.Marker = page.NextMarker
	}
}
