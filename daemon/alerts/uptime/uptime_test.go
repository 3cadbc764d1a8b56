package uptime_test

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"warder/daemon/alerts/uptime"
)

type node struct {
	t    *testing.T
	dir  string
	stop func(cause error)

	mu               sync.Mutex
	unready, refusal error
	clockError       time.Duration
	outages          []uptime.Outage
}

func (n *node) with(change func()) {
	n.mu.Lock()
	defer n.mu.Unlock()
	change()
}

func pass(d time.Duration) { time.Sleep(d); synctest.Wait() }

func (n *node) start() {
	ctx, cancel := context.WithCancelCause(context.Background())
	var running sync.WaitGroup
	cfg := uptime.Config{
		Dir: n.dir, Shortest: 45 * time.Second, Logger: slog.New(slog.DiscardHandler),
		Ready: func() (err error) { n.with(func() { err = n.unready }); return err },
		Clock: func() (now time.Time) { n.with(func() { now = time.Now().Add(n.clockError) }); return now },
		Report: func(_ context.Context, o uptime.Outage) (err error) {
			n.with(func() {
				if err = n.refusal; err == nil {
					n.outages = append(n.outages, o)
				}
			})
			return err
		},
	}
	running.Go(func() { _ = uptime.Run(ctx, cfg) })
	n.stop = func(cause error) { cancel(cause); running.Wait() }
	pass(3 * time.Second)
}

// crash continues with a copy of the directory from before the stop.
func (n *node) crash() {
	copied := n.t.TempDir()
	files, err := os.ReadDir(n.dir)
	for _, file := range files {
		info, _ := file.Info()
		path := filepath.Join(copied, file.Name())
		err = errors.Join(err, os.WriteFile(path, nil, 0o600), os.Chtimes(path, info.ModTime(), info.ModTime()))
	}
	if err != nil {
		n.t.Fatal(err)
	}
	n.stop(nil)
	n.dir = copied
}

func (n *node) refuse(d time.Duration) {
	n.with(func() { n.unready = errors.New("sealed") })
	pass(d)
	n.with(func() { n.unready = nil })
}

func TestOutages(t *testing.T) {
	for name, c := range map[string]struct {
		happen func(*node)
		cause  string // empty if there must be no report
		length time.Duration
	}{
		"a restart":       {happen: func(n *node) { n.stop(nil); pass(30 * time.Second); n.start() }},
		"an election":     {happen: func(n *node) { n.refuse(10 * time.Second) }},
		"a clock is set":  {happen: func(n *node) { n.with(func() { n.clockError = time.Hour }); n.refuse(3 * time.Second) }},
		"a long stop":     {func(n *node) { n.stop(nil); pass(time.Hour); n.start() }, "It was stopped.", time.Hour},
		"a short crash":   {func(n *node) { n.crash(); pass(2 * time.Second); n.start() }, "crashed", 2 * time.Second},
		"an error":        {func(n *node) { n.stop(errors.New("bad disk")); pass(time.Second); n.start() }, "stopped itself", time.Second},
		"a sealed minute": {func(n *node) { n.refuse(time.Minute) }, "not ready (sealed)", time.Minute},
		"a minute without quorum, and a restart": {func(n *node) {
			n.with(func() { n.unready = errors.New("not up to date") })
			pass(time.Minute)
			n.stop(nil)
			n.unready = nil
			n.start()
		}, "not ready, as without a quorum. Then it was stopped.", time.Minute},
		"a restart, and a minute without quorum": {func(n *node) {
			n.stop(nil)
			n.unready = errors.New("sealed")
			n.start()
			n.refuse(57500 * time.Millisecond)
		}, "It was stopped. It ran for 1m0s, but was not ready (sealed).", time.Minute},
		"a crash, and a start that cannot report it": {func(n *node) {
			n.crash()
			n.refusal = errors.New("no leader")
			n.start()
			n.stop(nil)
			n.refusal = nil
			n.start()
		}, "crashed", 3 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n := &node{t: t, dir: t.TempDir()}
				n.start()
				c.happen(n)
				pass(time.Minute)
				n.stop(nil)
				n.start() // it must not repeat the report
				n.stop(nil)
				if c.cause == "" && len(n.outages) == 0 {
					return
				}
				if c.cause == "" || len(n.outages) != 1 {
					t.Fatalf("the reports are %v", n.outages)
				}
				if o := n.outages[0]; !strings.Contains(o.Cause, c.cause) || (o.To.Sub(o.From)-c.length).Abs() > 2*time.Second {
					t.Errorf("got %v, want %q for %s", o, c.cause, c.length)
				}
			})
		})
	}
}
