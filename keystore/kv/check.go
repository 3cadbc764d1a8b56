package kv

import (
	"context"
)

type checkKey struct{}

// WithCheck returns a context with which [DB.Update] calls check in each transaction, before its own function. If check returns an error,
// nothing is changed. What check reads becomes a precondition of the change.
func WithCheck(ctx context.Context, check func(*Tx) error) context.Context {
	return context.WithValue(ctx, checkKey{}, check)
}

// afterCheck returns a function that calls the context's check, if it has one, and then fn.
func afterCheck(ctx context.Context, fn func(*Tx) error) func(*Tx) error {
	check, ok := ctx.Value(checkKey{}).(func(*Tx) error)
	if !ok {
		return fn
	}
	return func(tx *Tx) error {
		if err := check(tx); err != nil {
			return err
		}
		return fn(tx)
	}
}
