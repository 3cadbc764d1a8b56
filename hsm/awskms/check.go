package awskms

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"

	"warder/hsm"
)

// Report says what works with a node's credentials.
type Report struct {
	Info             hsm.Info
	HasNodeKey       bool  // a node of this name has used KMS before
	RootKey, NodeKey error // from creating such a key, using it, and scheduling its deletion
}

// Check tries everything that a node needs from KMS, with two keys whose deletion it then schedules, even if ctx ends. It changes no other
// key. It calls waiting with each [hsm.ErrNotReady]. Its errors are those of [Open].
func Check(ctx context.Context, c Config, waiting func(error)) (Report, error) {
	c.NotesFile, c.RequireNodeKey = "", false
	t, err := connect(ctx, c)
	if err != nil {
		return Report{}, err
	}
	_, err = t.locate(ctx, t.nodeAlias(), nodeKind)
	if err != nil && !hasCode(err, codeNotFound) {
		return Report{}, t.nodeError(err)
	}
	report := Report{Info: t.Info(), HasNodeKey: err == nil}
	t.prefix += "trial-" + rand.Text()[:4] + "-"
	try := func(use func() error) error {
		_, err := hsm.Await(ctx, func(context.Context) (struct{}, error) {
			err := use()
			if errors.Is(err, hsm.ErrNotReady) {
				waiting(err)
			}
			return struct{}{}, err
		})
		return errors.Join(err, t.deleteTrialKey(context.WithoutCancel(ctx)))
	}
	report.RootKey = try(func() error {
		_, err := t.CreateRootKey(ctx, "warder-trial")
		return err
	})
	report.NodeKey = try(func() error {
		key, err := t.NodeKey(ctx)
		if err == nil {
			_, err = key.(nodeKey).sign(ctx, make([]byte, hsm.DigestSize))
		}
		return err
	})
	return report, ctx.Err()
}

// deleteTrialKey schedules the deletion of the one key that all notes are about.
func (t *token) deleteTrialKey(ctx context.Context) error {
	var name, id string
	for alias, trial := range t.notes.byAlias {
		name, id = alias, trial.KeyID
	}
	defer clear(t.notes.byAlias)
	if id == "" {
		return nil
	}
	if _, err := settle(ctx, t, func() (any, error) { return nil, t.orNotReady(name, t.scheduleDeletion(ctx, id)) }); err != nil {
		return fmt.Errorf("delete the trial key %s yourself: %w", id, err)
	}
	return nil
}
