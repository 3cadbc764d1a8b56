package daemon

import (
	"context"
	"net/http"
	"sync"
	"time"

	"warder/daemon/listener"
)

// serveProbes answers /healthz and /readyz on the metrics address, if the node has one, until stop is called. Without these answers,
// Kubernetes would restart a node that waits for its operator. The API's address cannot serve them: the node has no certificate yet.
func (s *noCluster) serveProbes(ctx context.Context) (stop func(), err error) {
	if s.cfg.Metrics.Listen == "" {
		return func() {}, nil
	}
	limits := s.listenerLimits()
	limits.ShutdownTimeout = probeShutdownTimeout
	probes, err := listener.Open(listener.Config{
		MetricsAddress: s.cfg.Metrics.Listen, Ready: s.ready, Limits: limits, Logger: s.logger,
		MetricsHandler: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			http.Error(w, errNoCluster.Error(), http.StatusServiceUnavailable)
		}),
	})
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() {
		if err := probes.Run(ctx); err != nil {
			s.stopNode(err)
		}
	})
	return func() {
		cancel()
		running.Wait()
	}, nil
}

// probeShutdownTimeout limits how long the probe server waits for its connections after init or join. The member needs its port next.
const probeShutdownTimeout = 100 * time.Millisecond
