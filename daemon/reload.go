package daemon

import (
	"context"
	"strings"

	"warder/daemon/core/base/config"
	"warder/internal/wait"
)

// reloadOnRequest reads the configuration file again after each SIGHUP, until ctx ends.
func (e *environment) reloadOnRequest(ctx context.Context) error {
	wait.OnEach(ctx, e.program.Hangups, e.reload)
	return nil
}

// reload applies the settings that can change while the node runs, and logs those that cannot. An invalid file changes nothing.
func (e *environment) reload() {
	if e.program.ConfigFile == "" {
		e.logger.Warn("SIGHUP changes nothing, because this node has no configuration file")
		return
	}
	next, err := config.Load(e.program.ConfigFile)
	if err != nil {
		e.logger.Error("cannot reload the configuration; the node keeps its settings", "error", err)
		return
	}
	settings, applied, ignored := e.settings().Reloaded(next)
	e.reloaded.Store(&settings)
	_ = e.logLevel.UnmarshalText([]byte(settings.Log.Level)) // the configuration is validated
	e.logger.Info("the configuration was reloaded", "changed", strings.Join(applied, " "))
	if len(ignored) > 0 {
		e.logger.Warn("some changed settings take effect only after a restart", "keys", strings.Join(ignored, " "))
	}
}

// settings returns the configuration with the changes that reload has applied.
func (e *environment) settings() config.Config { return *e.reloaded.Load() }
