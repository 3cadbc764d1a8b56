package botproxy

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/coder/websocket"

	"warder/api/client"
)

// serveEvents serves a stream of server-sent events. The node passes its lines on like the messages of a WebSocket.
func (a *Agent) serveEvents(w http.ResponseWriter, r *http.Request, wanted brokerTarget, lease string) {
	s := &botSocket{Agent: a, host: wanted.host, request: client.BrokerSocketRequest{URL: "wss" + strings.TrimPrefix(wanted.url, "https"), Header: r.Header, Lease: lease}}
	node, err := s.openNode(r.Context())
	if err != nil {
		s.refuseOpening(w, err)
		return
	}
	defer node.Close()
	ctx, cancel := context.WithCancel(r.Context())
	var tasks sync.WaitGroup
	defer tasks.Wait()
	defer cancel()
	tasks.Go(func() { s.keepLeaseValid(ctx, node, s.request.Lease, s.request.Renewal, cancel) })
	tasks.Go(func() {
		a.awaitStopOr(ctx.Done())
		cancel()
	})
	w.Header().Set("Content-Type", "text/event-stream")
	response := http.NewResponseController(w)
	for err = response.Flush(); err == nil; {
		var line []byte
		if line, _, err = node.Read(ctx); err == nil {
			_ = response.SetWriteDeadline(time.Now().Add(botWriteTimeout)) // an error shows in the next call
			_, err = w.Write(append(line, '\n'))
			err = errors.Join(err, response.Flush(), response.SetWriteDeadline(time.Time{}))
		}
	}
	if closed, ok := errors.AsType[*client.SocketClosedError](err); ok && websocket.StatusCode(closed.Status) == websocket.StatusNormalClosure {
		return
	}
	if ctx.Err() == nil {
		a.config.Log("events from %s: %s", s.host, err)
	}
	panic(http.ErrAbortHandler) // clients connect again after a broken response, but not after a complete one
}
