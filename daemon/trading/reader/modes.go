package reader

import (
	"context"
	"errors"
	"slices"
	"time"

	"warder/daemon/secrets/credential"
	"warder/daemon/trading/account"
)

const (
	// modesLife is how long an exit relies on the modes of an account without reading them again.
	modesLife  = time.Minute
	aboutModes = "modes"
)

// ModeStore has the modes that the nodes share.
type ModeStore interface {
	// KnownModes returns the modes that a node has stored last, or nil.
	KnownModes(context.Context, credential.Handle) []string
	StoreModes(context.Context, credential.Handle, []string)
}

// HasMode reports whether the account has a mode, such as one-way positions. If the exchange does not answer, the last known modes count:
// a bot must not lose its exit.
func (r *Reader) HasMode(ctx context.Context, mode string) bool {
	modes := &r.current(ctx).modes
	known, isKnown := modes.Last()
	if !isKnown {
		known = r.cfg.Modes.KnownModes(ctx, r.of)
	}
	had, maxAge := slices.Contains(known, mode), Pause
	if had {
		maxAge = modesLife
	}
	hasAnswered := r.askForExit(ctx, aboutModes, maxAge, had, func(ctx context.Context, opened Account) error {
		read, err := opened.Modes(ctx)
		at := r.cfg.Clock()
		if partial, ok := errors.AsType[*account.PartialModesError](err); ok {
			read, at = partial.With(known), time.Time{} // no reading relies on them
		} else if err != nil {
			r.cfg.Logger.WarnContext(ctx, "cannot read the modes of an account; the last known ones count", "credential", r.of, "error", err)
			return err
		}
		opened.answers.modes.Put(read, at)
		r.cfg.Modes.StoreModes(ctx, r.of, read)
		return nil
	})
	if !hasAnswered {
		if stored := r.cfg.Modes.KnownModes(ctx, r.of); stored != nil { // another node may have read them since
			return slices.Contains(stored, mode)
		}
	}
	known, _ = modes.Last()
	return slices.Contains(known, mode)
}

// HadMode is like HasMode, but does not ask again for a mode that this node has seen. An entry should not wait for the exchange.
func (r *Reader) HadMode(ctx context.Context, mode string) bool {
	known, _ := r.current(ctx).modes.Last()
	return slices.Contains(known, mode) || r.HasMode(ctx, mode)
}

// ForgetModes makes the reader ask for the modes again, because a request may have changed them.
func (r *Reader) ForgetModes() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.answers.modes.Expire()
	r.answers.queues.Set(question{aboutModes, false}, nil)
	r.answers.queues.Set(question{aboutModes, true}, nil)
}
