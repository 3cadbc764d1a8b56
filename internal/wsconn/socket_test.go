package wsconn_test

import (
	"bytes"
	"context"
	"errors"
	"net/http"
	"sync"
	"testing"
	"time"

	"github.com/coder/websocket"

	"warder/internal/testkit/memnet"
	"warder/internal/wsconn"
)

// Both sides write long messages and their own control frames at the same time.
func TestControlFramesDoNotBreakMessages(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		accepted := make(chan *wsconn.Socket, 1)
		server := memnet.NewServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			s, _ := wsconn.Accept(w, r, false)
			accepted <- s
		}))
		client, _, err := wsconn.DialSocket(t.Context(), server.Client().Transport, server.URL, nil)
		if err != nil {
			t.Fatal(err)
		}
		const count = 20
		message := bytes.Repeat([]byte("0123456789"), 20_000)
		var sides sync.WaitGroup
		for _, s := range []*wsconn.Socket{client, <-accepted} {
			defer s.CloseNow()
			s.SetReadLimit(-1)
			s.OnPing = func(payload []byte) bool {
				s.AnswerAfter(payload, func(context.Context) error { return nil })
				return false
			}
			sides.Add(count)
			go func() { // reads on, because pongs arrive only then
				for {
					_, got, err := s.Read(context.Background())
					if err != nil {
						return
					}
					if !bytes.Equal(got, message) {
						t.Error("a message has changed")
					}
					sides.Done()
				}
			}()
			sides.Go(func() {
				for range count {
					s.Signal()
					if err := s.Write(t.Context(), websocket.MessageBinary, message); err != nil {
						t.Error(err)
					}
				}
				if err := s.Probe(t.Context()); err != nil {
					t.Error(err)
				}
			})
		}
		sides.Wait()
	})
}

// Each message has its own timeout, also on a connection that has sent others.
func TestWriteClosesAConnectionWhosePeerDoesNotRead(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		accepted := make(chan *wsconn.Socket, 1)
		server := memnet.NewServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			s, _ := wsconn.Accept(w, r, false)
			accepted <- s
		}))
		for _, writer := range []int{0, 1} {
			client, _, err := wsconn.DialSocket(t.Context(), server.Client().Transport, server.URL, nil)
			if err != nil {
				t.Fatal(err)
			}
			sides := []*wsconn.Socket{client, <-accepted}
			defer sides[1-writer].CloseNow()
			if err := wsconn.Write(sides[writer], []byte("first"), false, time.Hour); err != nil {
				t.Fatal(err)
			}
			// The message is longer than the connection's buffer.
			if err := wsconn.Write(sides[writer], make([]byte, 2<<20), true, 10*time.Millisecond); !errors.Is(err, context.DeadlineExceeded) {
				t.Errorf("got %v, want %v", err, context.DeadlineExceeded)
			}
			if _, _, err := sides[writer].Read(t.Context()); err == nil {
				t.Error("the connection is still open")
			}
		}
	})
}
