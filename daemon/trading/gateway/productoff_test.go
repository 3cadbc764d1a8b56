package gateway

import (
	"context"
	"net"
	"net/http"
	"strings"
	"testing"

	"warder/daemon/core/requests/product"
	"warder/daemon/exchange/catalog"
	"warder/internal/sockets"
	"warder/keystore/keystoretest"
	"warder/keystore/kv"
)

// Every request, WebSocket and FIX session to any exchange passes one of these two functions.
func TestProductOffStopsRequestsAndDials(t *testing.T) {
	db, _ := keystoretest.Open(t)
	err := db.Update(t.Context(), func(tx *kv.Tx) error {
		return product.Set(tx, product.Trading, false)
	})
	if err != nil {
		t.Fatal(err)
	}
	closed := sockets.Network{DialFunc: func(context.Context, string, string) (net.Conn, error) { return nil, net.ErrClosed }}
	c := NewConnections(closed, "", nil, &catalog.Registry{})
	c.Products = product.Follow(db)
	defer c.Products.Close()
	_, dialErr := c.transport.Dial(t.Context(), "exchange.test:443")
	_, requestErr := c.roundTrip(&http.Request{})
	for _, err := range []error{dialErr, requestErr} {
		if err == nil || !strings.Contains(err.Error(), "turned off") {
			t.Errorf("got %v; want that trading is off", err)
		}
	}
}
