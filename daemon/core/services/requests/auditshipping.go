package requests

import (
	"bytes"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"path/filepath"
	"strings"

	"google.golang.org/protobuf/encoding/protojson"

	"warder/api/verify"
	"warder/daemon/core/audit/ship"
	"warder/daemon/core/base/attention"
	"warder/daemon/core/base/config"
	"warder/daemon/core/feature"
	"warder/internal/usertext"
)

// newShippers returns a shipper for each receiver in audit.ship.
func newShippers(n *feature.Node) (shippers []*ship.Shipper, err error) {
	cfg := n.Config.Audit.Ship
	settings := &tls.Config{MinVersion: tls.VersionTLS12}
	if settings.RootCAs, err = config.ReadAuthorities("audit.ship.ca_file", cfg.CAFile); err != nil {
		return nil, err
	}
	if cfg.CertificateFile != "" {
		settings.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return readShippingCertificate(cfg) }
		if _, err := readShippingCertificate(cfg); err != nil {
			return nil, err
		}
	}
	add := func(name string, receiver ship.Receiver, syslog *ship.Syslog) {
		shippers = append(shippers, &ship.Shipper{
			Name: name, Receiver: receiver, Syslog: syslog, Log: n.Audit, Dir: filepath.Join(n.Config.DataDir, "audit-cursors"), Encode: encodeForShipping, Logger: n.Logger,
		})
	}
	if cfg.File != "" {
		add("file", ship.File(cfg.File), nil)
	}
	if scheme, address, found := strings.Cut(cfg.Syslog, "://"); found {
		server := ship.Server{Network: n.Network, Address: address}
		if strings.HasSuffix(scheme, "tls") {
			server.TLS = settings.Clone()
			server.TLS.ServerName, _, _ = net.SplitHostPort(address) // the configuration is validated
		}
		if strings.HasPrefix(scheme, "relp") {
			add("syslog", ship.RELP{Dial: server.Dial}, nil)
		} else {
			add("syslog", nil, &ship.Syslog{Dial: server.Dial})
		}
	}
	if cfg.OTLP != "" {
		add("otlp", ship.OTLP{Network: n.Network, URL: cfg.OTLP, TLS: settings, HeadersFile: cfg.OTLPHeadersFile}, nil)
	}
	return shippers, nil
}

func readShippingCertificate(cfg config.Ship) (*tls.Certificate, error) {
	invalid := func(err error) error {
		return fmt.Errorf("%w: audit.ship.certificate_file and key_file: %w", config.ErrFile, err)
	}
	certificate, err := usertext.ReadFile(cfg.CertificateFile)
	if err != nil {
		return nil, invalid(err)
	}
	key, err := usertext.ReadFile(cfg.KeyFile)
	if err != nil {
		return nil, invalid(err)
	}
	pair, err := tls.X509KeyPair(usertext.Normalize(certificate), usertext.Normalize(key))
	if err != nil {
		return nil, invalid(err)
	}
	return &pair, nil
}

func encodeForShipping(entry verify.Entry) (ship.Record, error) {
	message, err := fromEntry(entry)
	if err != nil {
		return ship.Record{}, err
	}
	var line bytes.Buffer
	text, err := protojson.MarshalOptions{EmitDefaultValues: true}.Marshal(message) // as the command line does
	if err == nil {
		err = json.Compact(&line, text) // protojson adds spaces at random
	}
	return ship.Record{TailAuditResponse: message, JSON: line.Bytes()}, err
}

func shippingWarnings(n *feature.Node, shippers []*ship.Shipper) (warnings []attention.Condition) {
	for _, s := range shippers {
		err := s.Failure()
		if err == nil {
			continue
		}
		format, remedy := "%d audit records wait for audit.ship.%s (%v)", "repair the receiver, which then gets them"
		if errors.Is(err, ship.ErrUnconfirmed) {
			format = "%d audit records may not have reached audit.ship.%s (%v)"
			remedy = "the node goes on sending, and repeats them when the server confirms again; repair the receiver, or use RELP"
		}
		warnings = append(warnings, attention.New(remedy, format, n.Audit.Size()-max(s.Next(), n.Audit.Start().Index), s.Name, err))
	}
	return warnings
}
