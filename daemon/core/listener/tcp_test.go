package listener_test

import (
	"errors"
	"net"
	"net/http"
	"syscall"
	"testing"
	"time"

	"warder/daemon/core/listener"
	"warder/internal/testkit/virtualtime"
)

func TestOpenWaitsBrieflyForItsPort(t *testing.T) {
	virtualtime.Test(t, func(t *testing.T) {
		earlier, err := net.Listen("tcp", "127.0.0.77:0") // no other test uses this address
		if err != nil {
			t.Fatal(err)
		}
		cfg := listener.Config{MetricsAddress: earlier.Addr().String(), MetricsHandler: http.NotFoundHandler(), Ready: func() error { return nil }}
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
