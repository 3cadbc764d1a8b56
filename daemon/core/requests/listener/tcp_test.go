package listener_test

import (
	"errors"
	"net/http"
	"syscall"
	"testing"
	"time"

	"warder/daemon/core/requests/listener"
	"warder/internal/testkit/memnet"
)

func TestOpenWaitsBrieflyForItsPort(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		earlier := memnet.Listen(t)
		cfg := listener.Config{MetricsAddress: earlier.Addr().String(), MetricsHandler: http.NotFoundHandler(), Ready: func() error { return nil }}
		cfg.Network = memnet.Of(t)
		if _, err := listener.Open(cfg); !errors.Is(err, syscall.EADDRINUSE) {
			t.Errorf("a port that stays in use: got %v", err)
		}
		time.AfterFunc(100*time.Millisecond, func() { _ = earlier.Close() })
		server, err := listener.Open(cfg)
		if err != nil {
			t.Fatalf("a port that becomes free: %v", err)
		}
		if err := server.Close(); err != nil {
			t.Error(err)
		}
	})
}
