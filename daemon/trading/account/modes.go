package account

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"warder/daemon/exchange/accountspec"
)

// Modes returns the account's modes, sorted. [trade.OrderFacts.ReducesInMode] refers to them. If only some requests fail, the error is
// a [*PartialModesError].
func (c Client) Modes(ctx context.Context) ([]string, error) {
	specs := where(c.Profile.Account.Modes, func(s *accountspec.ModeSpec) bool { return s.Request.ExistsIn(c.environment()) })
	pages := map[string]func() (accountspec.Page, error){} // several modes can come from one answer
	keyOf := func(s *accountspec.ModeSpec) string {
		return strings.Join([]string{s.Request.URL, s.Request.Body, *cmp.Or(s.Request.Rows, s.Request.Row, new(""))}, " ")
	}
	for _, s := range specs {
		pages[keyOf(s)] = once(func() (accountspec.Page, error) { return c.readPage(ctx, &s.Request, accountspec.Arguments{}) })
	}
	modes, errs := inParallel(specs, len(specs), func(s *accountspec.ModeSpec) ([]string, error) {
		page, err := pages[keyOf(s)]()
		if err != nil {
			return nil, err
		}
		return s.Read(page.Rows)
	})
	modes, err := slices.Compact(slices.Sorted(slices.Values(modes))), firstFailure(errs)
	if err == nil {
		return modes, nil
	}
	if !slices.Contains(errs, nil) {
		return nil, err
	}
	partial := &PartialModesError{error: err, read: modes}
	for i, err := range errs {
		if err != nil && !errors.Is(err, ErrNoAccess) {
			partial.failed = append(partial.failed, specs[i])
		}
	}
	return nil, partial
}

// PartialModesError means that the broker has stated only some of an account's modes, such as those of one product.
type PartialModesError struct {
	error
	read   []string
	failed []*accountspec.ModeSpec
}

func (e *PartialModesError) Unwrap() error { return e.error }

// isUnread reports whether a request for a mode has failed.
func (e *PartialModesError) isUnread(mode string) bool {
	return slices.ContainsFunc(e.failed, func(s *accountspec.ModeSpec) bool { return s.CanYield(mode) })
}

// With returns the modes that were read, and those of the last known ones whose requests have failed, sorted.
func (e *PartialModesError) With(lastKnown []string) []string {
	kept := slices.DeleteFunc(slices.Clone(lastKnown), func(mode string) bool { return !e.isUnread(mode) })
	return slices.Compact(slices.Sorted(slices.Values(append(kept, e.read...))))
}

// Obstacles returns why a bot could not trade in the selected kinds of markets: the key lacks a right, or Warder does not support the
// account's mode. With an error, it returns those that it could read.
func (c Client) Obstacles(ctx context.Context, f Filter, hasDailyLoss bool) ([]string, error) {
	c = c.forOneCall(ctx)
	specs := where(c.Profile.Account.Obstacles, func(s *accountspec.ObstacleSpec) bool { return s.Request.ExistsIn(c.environment()) })
	reasons, errs := inParallel(specs, len(specs), func(s *accountspec.ObstacleSpec) ([]string, error) {
		page, err := c.readPage(ctx, &s.Request, accountspec.Arguments{})
		if err != nil {
			return nil, err
		}
		return s.Read(page.Rows, func(o *accountspec.ObstacleCase) bool {
			return (len(o.Kinds) == 0 || f.hasKind(o.Kinds...)) && (hasDailyLoss || !o.WithDailyLoss)
		})
	})
	return reasons, firstFailure(errs)
}
