package daemon

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"path/filepath"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"warder/daemon/core/base/config"
	"warder/daemon/core/custody/peerproof"
	"warder/daemon/core/lifecycle/diagnose"
)

// environment contains the configuration, the logger and the HSM, which a node needs in every state.
type environment struct {
	cfg     config.Config
	program Program
	logger  *slog.Logger
	started time.Time
	hsm     *localHSM
	peerKey *peerproof.Key // outlasts sealing, and reopening the member
	// stopNode makes the running node stop with an error. It is for errors after which only a restart of the process can help.
	stopNode context.CancelCauseFunc

	reloaded  atomic.Pointer[config.Config] // see settings
	logLevel  *slog.LevelVar
	recentLog *diagnose.RecentLog // the newest lines of logger, for debug bundles
}

func newEnvironment(cfg config.Config, program Program) (*environment, error) {
	recentLog, level := &diagnose.RecentLog{}, &slog.LevelVar{}
	if err := level.UnmarshalText([]byte(cfg.Log.Level)); err != nil {
		return nil, fmt.Errorf("log level: %w", err)
	}
	to, options := io.MultiWriter(recentLog, program.Stderr), &slog.HandlerOptions{Level: level}
	var handler slog.Handler = slog.NewTextHandler(to, options)
	if cfg.Log.Format == "json" {
		handler = slog.NewJSONHandler(to, options)
	}
	logger := slog.New(handler).With("node", cfg.Node)
	if program.Clock == nil {
		program.Clock = time.Now
	}
	if program.RunningClock == nil {
		program.RunningClock = time.Now
	}
	if program.LimiterClock == nil {
		program.LimiterClock = program.Clock
	}
	if program.Statfs == nil {
		program.Statfs = unix.Statfs
	}
	e := &environment{
		cfg: cfg, program: program, logger: logger, started: time.Now(), hsm: newLocalHSM(cfg, program, logger), logLevel: level, recentLog: recentLog,
		peerKey: peerproof.NewKey(),
	}
	e.reloaded.Store(&cfg)
	return e, nil
}

// socketName is the name of the local socket in the data directory.
const socketName = "warder.sock"

// dataPath returns the path of a file or folder in the data directory.
func (e *environment) dataPath(name string) string { return filepath.Join(e.cfg.DataDir, name) }

// apiURL returns the URL at which callers reach this node.
func (e *environment) apiURL() string { return "https://" + e.cfg.API.Advertise }
