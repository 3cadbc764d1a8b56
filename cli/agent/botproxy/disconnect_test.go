package botproxy_test

import (
	"io"
	"net/http"
	"testing"

	"warder/internal/testkit/memnet"
)

// An agent that has stalled finds orders whose bots have disconnected long ago.
func TestAbandonedOrderIsNotForwarded(t *testing.T) {
	for _, connection := range []string{"keep-alive", "close"} {
		memnet.Test(t, func(t *testing.T) { testAbandonedOrder(t, connection) })
	}
}

func testAbandonedOrder(t *testing.T, connection string) {
	ca := newAuthority(t)
	node := newNode(t, ca, answerWith("answered", http.StatusOK, "filled"))
	listener := memnet.Listen(t)
	conn := dial(t, listener.Addr().String())
	io.WriteString(conn, "POST /x/"+brokerHost+"/order HTTP/1.1\r\nHost: localhost\r\nConnection: "+connection+"\r\nX-Api-Key: "+lease+"\r\n\r\n")
	must(t, conn.CloseWrite())
	startOn(t, listener, ca, nil, node)
	response, err := http.ReadResponse(newReader(conn), nil)
	must(t, err)
	defer response.Body.Close()
	if response.Header.Get("Warder-Outcome") != "unsent" || response.ContentLength <= 0 || node.count() != 0 {
		t.Errorf("the node got %d orders, and the bot got %+v", node.count(), response)
	}
}
