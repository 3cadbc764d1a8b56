package access

import (
	"context"
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"

	"warder/daemon/core/audit"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/requests/product"
	"warder/daemon/core/requests/ratelimit"
	"warder/keystore/kv"
)

// Config configures a Pipeline. Every field is required.
type Config struct {
	Registry *registry.Registry
	Policies *policy.Store
	// Tokens holds the keys and revocations of tokens in memory.
	Tokens   Cache
	Audit    *audit.Log
	DB       *kv.DB           // for each [Judge]
	Products *product.Setting // may be nil

	Limiter *ratelimit.Limiter
	Lanes   *ratelimit.Lanes

	Seal    Seal
	Cluster Cluster
	// Barrier waits until the node has applied every change that was acknowledged before the call.
	Barrier func(context.Context) error
	// StalenessBound is how long a node keeps serving requests after it last confirmed that it was up to date.
	StalenessBound time.Duration
	// CheckCompatible returns an error if this program may misread the cluster's data. It may be nil.
	CheckCompatible func() error
	// IsMigrated reports whether the cluster uses the formats that this program writes without asking. It may be nil.
	IsMigrated func() bool
	Watcher    Watcher // may be nil
	// StoredContext returns what policies see of a stored secret in every request that changes it. It may be nil.
	StoredContext func(*kv.Tx, policy.Resource) (map[string]any, error)
	// ReadablePaths returns the paths by which policies know the readable versions of a secret.
	ReadablePaths func(*kv.Tx, policy.Resource) ([]string, error)

	// Reason returns the name of an error's reason for the audit log, such as "not_found". It is "internal" for unknown errors.
	Reason func(error) string
	Clock  func() time.Time
	Logger *slog.Logger
}

// Pipeline authenticates, rate-limits, authorizes and audits requests. It is safe for concurrent use.
type Pipeline struct {
	Config
	methods map[string]Authenticator
	caches  cacheFreshness

	throttled      *ratelimit.Limiter // see throttle
	throttleLogged atomic.Int64       // the minute of the last log line about it
}

// New returns a pipeline. Call Register and Reload before the first request.
func New(cfg Config) *Pipeline {
	return &Pipeline{
		Config: cfg, methods: map[string]Authenticator{}, caches: cacheFreshness{started: time.Now()},
		throttled: ratelimit.New(throttledRates(), cfg.Clock),
	}
}

// Register adds a method of authentication. Call it before the first request.
func (p *Pipeline) Register(method Authenticator) error {
	if p.methods[method.Method()] != nil {
		return fmt.Errorf("the method of authentication %q is registered twice", method.Method())
	}
	p.methods[method.Method()] = method
	return nil
}
