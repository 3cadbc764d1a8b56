package stubexchange

import (
	"crypto/tls"

	"warder/internal/testkit/stubexchange/engine"
)

// fixOnlyExchanges are the accounts that only package fixexchange serves.
func fixOnlyExchanges() []exchange {
	pair := func(symbol, base string) engine.Instrument {
		return engine.Instrument{Market: "spot", Symbol: symbol, Base: base, Quote: "USD"}
	}
	return []exchange{
		{name: "coinbase-prime", instruments: []engine.Instrument{pair("BTC-USD", "BTC"), pair("ETH-USD", "ETH")}},
		{name: "fix", instruments: []engine.Instrument{pair("BTC/USD", "BTC"), pair("AAPL", "AAPL")}},
	}
}

// Key returns the API key that is valid now.
func (s *Server) Key() Key { return s.customer.Load().key }

// TLSConfig returns the configuration of an exchange's server with this name.
func (s *Server) TLSConfig(host string) *tls.Config {
	return &tls.Config{
		MinVersion: tls.VersionTLS12, GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return s.certificate(host) },
		SessionTicketsDisabled: true, CurvePreferences: []tls.CurveID{tls.X25519, tls.CurveP256}, // cheaper handshakes
	}
}
