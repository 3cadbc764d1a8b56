package channel

import (
	"bytes"
	"context"
	"crypto/tls"
	"io"
	"net"
	"net/http"
)

// Heartbeat is the type of a receiver that gets no messages. Each attempt is a ping, and the receiver raises its own alarm if they end.
const Heartbeat = "heartbeat"

// newHeartbeat pings with GET.
func newHeartbeat(fields Fields) (*Channel, error) {
	address, err := parseServer("url", fields.get("url"), "https://hc-ping.com/UUID", httpPorts)
	if err != nil {
		return nil, err
	}
	return &Channel{server: address, send: func(ctx context.Context, conn net.Conn, _ *tls.Config, _ *Message) (Result, error) {
		request, err := http.NewRequestWithContext(ctx, http.MethodGet, address.String(), nil)
		if err != nil {
			return Result{}, err
		}
		response, err := roundTrip(conn, request, maxAnswer) //nolint:bodyclose // see roundTrip
		if err != nil {
			return Result{}, err
		}
		result, err := service{}.judge(response)
		if err != nil {
			return result, err
		}
		// healthchecks.io also answers with the status 200 if it ignores a ping.
		body, _ := io.ReadAll(io.LimitReader(response.Body, 64)) // otherwise the status says enough
		switch string(bytes.TrimSpace(body)) {
		case "OK (not found)":
			err = failure("the receiver knows no check with this address")
		case "OK (rate limited)":
			err = failure("the receiver has ignored the ping, because the check gets too many")
		}
		return result, err
	}}, nil
}
