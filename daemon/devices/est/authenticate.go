package est

import (
	"context"
	"crypto/sha256"
	"errors"

	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/storage/kvread"
	"warder/daemon/devices/ca"
	"warder/daemon/devices/fleet"
	"warder/keystore/kv"
)

// The methods of authentication by the certificate of a TLS connection. No other operation accepts their evidence.
const (
	byManufacturer = "manufacturer"
	byDeviceCA     = "device-ca" // accepts expired certificates; the fleet decides about those
	maxChain       = 8
)

var (
	errNoDeviceCertificate = problem.Public(problem.Unauthenticated, "a renewal over EST needs a client certificate from a device CA")
	errRevoked             = problem.Public(problem.CertificateWrongKey, "the device's certificate is revoked or superseded", problem.Hint("ask an operator for a new enrolment token"))
)

type evidence struct {
	method  string
	request *request
}

func (e evidence) Method() string { return e.method }
func (e evidence) Verified() bool { return false }

// Authenticators returns the methods of authentication that only EST uses.
func (s *Server) Authenticators() []access.Authenticator {
	return []access.Authenticator{
		access.NewAuthenticator(byManufacturer, access.Admitted, s.authenticateByManufacturer),
		access.NewAuthenticator(byDeviceCA, access.Admitted, s.authenticateByDeviceCA),
	}
}

func (s *Server) authenticateByManufacturer(ctx context.Context, e evidence) (access.Caller, error) {
	chain := e.request.chain
	if len(chain) == 0 || len(chain) > maxChain {
		return access.Caller{}, fleet.ErrManufacturer
	}
	if err := s.cfg.DB.Barrier(ctx); err != nil { // the profile or the inventory may just have changed on another node
		return access.Caller{}, err
	}
	profile, err := kvread.View(ctx, s.cfg.DB, func(tx *kv.Tx) (ca.Profile, error) { return e.request.findProfile(tx) })
	if errors.Is(err, ca.ErrNoProfile) {
		err = fleet.ErrManufacturer
	}
	if err != nil {
		return access.Caller{}, err
	}
	application, err := s.cfg.Fleet.Identify(ctx, profile, chain)
	if err != nil {
		return access.Caller{}, err
	}
	return access.Caller{
		Principal: application.Device, Method: byManufacturer, CertificateHash: sha256.Sum256(chain[0].Raw),
		Proof: application,
	}, nil
}

func (s *Server) authenticateByDeviceCA(ctx context.Context, e evidence) (access.Caller, error) {
	device, leaf := s.claimedDevice(e.request)
	if leaf == nil {
		return access.Caller{}, errNoDeviceCertificate
	}
	if err := s.cfg.DB.Barrier(ctx); err != nil {
		return access.Caller{}, err
	}
	switch issued, revoked, err := s.cfg.Fleet.Recognize(ctx, device, leaf); {
	case err != nil:
		return access.Caller{}, err
	case !issued:
		return access.Caller{}, errNoDeviceCertificate
	case revoked:
		return access.Caller{}, errRevoked
	}
	known, err := kvread.View(ctx, s.cfg.DB, func(tx *kv.Tx) (registry.Identity, error) { return registry.GetTx(tx, device) })
	if errors.Is(err, registry.ErrNotFound) { // a restore has lost the enrolment, and the renewal repeats it
		known, err = registry.Identity{Principal: device}, nil
	}
	return access.Caller{Identity: known, Method: byDeviceCA, Certificate: leaf, CertificateHash: sha256.Sum256(leaf.Raw)}, err
}
