package client

import (
	"context"
	"encoding/base64"
	"fmt"
	"net/http"

	"warder/api/gateway"
)

// FIXSessionRequest opens a bot's FIX session.
type FIXSessionRequest struct {
	Address        string // of the exchange, such as fix-oe.binance.com:9000
	Lease, Renewal string // as in [BrokerRequest]
	Logon          []byte // the bot's whole first message
	// Position is the last one of the bot's previous session, or zero.
	Position gateway.FIXPosition
	// HasToken means that the bot's TargetSubID (57) is not meant for the exchange.
	HasToken bool
	// HasJournal means that the caller keeps the messages for the bot, as [gateway.FIXJournalHeader] describes.
	HasJournal bool
	// Passed is the highest number of the bot that the caller has passed to a node, or 0 if that is not certain.
	Passed uint32
}

// FIXSession is a bot's FIX session with a node. The rules of [BrokerSocket] apply.
type FIXSession struct{ socket *BrokerSocket }

// OpenFIXSession logs on through the first node that can. The error is a [SocketRefusedError] if a node has answered. ctx bounds only the
// opening. The caller must close the session.
func (c *Client) OpenFIXSession(ctx context.Context, r FIXSessionRequest) (*FIXSession, error) {
	header := http.Header{}
	header.Set(gateway.URLHeader, "fix://"+r.Address)
	header.Set(gateway.LeaseHeader, r.Lease)
	header.Set(gateway.RenewalHeader, r.Renewal)
	header.Set(gateway.LoginHeader, base64.StdEncoding.EncodeToString(r.Logon))
	header.Set(gateway.FIXPositionHeader, r.Position.String())
	header.Set(gateway.FIXTokenHeader, fmt.Sprint(r.HasToken))
	if r.HasJournal {
		header.Set(gateway.FIXJournalHeader, fmt.Sprint(r.Passed))
	}
	socket, err := c.openSocket(ctx, gateway.FIXPath, header)
	if err != nil {
		return nil, err
	}
	return &FIXSession{socket}, nil
}

// Read returns the next FIX message for the bot. The first one answers the Logon. The error is a [SocketClosedError].
func (s *FIXSession) Read(ctx context.Context) (message []byte, position gateway.FIXPosition, err error) {
	for {
		data, _, err := s.socket.Read(ctx)
		if position, message, ok := gateway.CutFIXPosition(data); ok || err != nil {
			return message, position, err
		}
	}
}

// Write sends the bot's next bytes, at most [gateway.MaxFIXBotMessage]. They need not be whole messages.
func (s *FIXSession) Write(data []byte) error { return s.socket.Write(data, true) }

// Renew is [BrokerSocket.Renew].
func (s *FIXSession) Renew(renewal string) error { return s.socket.Renew(renewal) }

// Ping is [BrokerSocket.Ping].
func (s *FIXSession) Ping(ctx context.Context) error { return s.socket.Ping(ctx) }

// Close ends the session without a Logout.
func (s *FIXSession) Close() { s.socket.Close() }
