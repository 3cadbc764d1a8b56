package daemon

import (
	"context"
	"log/slog"

	"warder/daemon/core/base/config"
)

// Hardware returns functions that open and close the HSM of a node that does not belong to a cluster yet.
func Hardware(cfg config.Config, program Program) (open func(context.Context) error, end func() error) {
	h := newLocalHSM(cfg, program, slog.New(slog.DiscardHandler))
	return func(ctx context.Context) error { _, err := h.open(ctx); return err }, h.close
}
