package est

import (
	"crypto/x509"
	"net/http"

	"warder/daemon/core/base/identity"
)

// interpret completes a request by its credentials. It authorizes nothing.
//
//   - cacerts without a profile gets that of the token or of the device.
//   - simpleenroll with a certificate from a device CA becomes simplereenroll. Azure IoT Edge renews so, and keeps sending its used token.
func (s *Server) interpret(r *http.Request, asked *request) error {
	device, leaf := s.claimedDevice(asked)
	needsProfile := asked.operation == "cacerts" && asked.profile.IsZero() && (leaf != nil || asked.token != "")
	// For another namespace, a device CA can be a manufacturer.
	mayRenew := asked.operation == "simpleenroll" && leaf != nil && (asked.namespace.IsZero() || asked.namespace == device.Namespace)
	if !needsProfile && !mayRenew {
		return nil
	}
	if err := s.cfg.AdmitPublic(r); err != nil {
		return err
	}
	if err := s.cfg.DB.Barrier(r.Context()); err != nil { // the token or the certificate may just have come from another node
		return err
	}
	held, err := s.cfg.Fleet.InspectCredentials(r.Context(), asked.token, device, leaf)
	switch {
	case err != nil:
		return err
	case needsProfile:
		asked.namespace, asked.profile = held.Namespace, held.Profile
	case held.Renews:
		asked.operation = "simplereenroll"
	}
	return nil
}

// claimedDevice returns the device that the client's certificate names, and that certificate. It is nil if it names none.
func (s *Server) claimedDevice(asked *request) (identity.Principal, *x509.Certificate) {
	if len(asked.chain) == 0 || len(asked.chain[0].URIs) != 1 {
		return identity.Principal{}, nil
	}
	device, err := identity.ParseSPIFFE(asked.chain[0].URIs[0].String(), s.cfg.TrustDomain)
	if err != nil || device.Kind != identity.Device {
		return identity.Principal{}, nil
	}
	return device, asked.chain[0]
}
