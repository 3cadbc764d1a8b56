package cluster_test

import (
	"errors"
	"net"
	"os"
	"testing"
	"testing/synctest"

	"warder/cluster"
	"warder/cluster/clustertest"
)

func TestSeed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clustertest.New(t, 1)
		c.Stop("n1")
		cfg := cluster.SeedConfig{Dir: c.Dir("n1"), ID: "n1", Advertise: "n1.test:7000", Machine: c.Machine("n1")}
		if _, err := cfg.Machine.Apply(5000, [][]byte{[]byte("put restored 1")}); err != nil {
			t.Fatal(err)
		}
		if err := cluster.Seed(cfg); err == nil {
			t.Fatal("Seed accepts a directory with a log")
		}
		if err := errors.Join(os.RemoveAll(cfg.Dir), cluster.Seed(cfg)); err != nil {
			t.Fatal(err)
		}
		c.Start("n1")
		put(t, c, "n1", "new", "2")

		c.Stop("n1")
		c.EraseState("n1")
		c.Start("n1")
		c.Join("n2")
		c.AwaitVoter("n2")
		for _, id := range c.IDs() {
			checkRead(t, c, id, "restored", "1")
			checkRead(t, c, id, "new", "2")
		}
		c.StopAll()
	})
}

func TestOpenClosesTheListenerOfAnInvalidConfiguration(t *testing.T) {
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := cluster.Open(cluster.Config{Listener: listener}); err == nil {
		t.Error("Open accepts a configuration without an ID")
	}
	if err := listener.Close(); !errors.Is(err, net.ErrClosed) {
		t.Error("Open left the listener open")
	}
}
