package ca

import (
	"context"
	"crypto"
	"crypto/rsa"
	"crypto/x509"
	"fmt"
	"math/big"
	"slices"
	"time"

	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/daemon/devices/hostname"
	"warder/internal/slicesx"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

var errNodeName = problem.Public(problem.InvalidArgument, "could pose as a node of the cluster",
	problem.Hint("give the service a name or address of its own"))

// ServiceOrder describes a certificate that a caller wants for a service. Package hostname has parsed its names.
type ServiceOrder struct {
	Holder identity.Creator
	// Profile is a result of [GetIssuingProfile], and Serial one of [NewServiceSerial].
	Profile Profile
	Serial  string
	// CommonName may be empty.
	CommonName string
	AltNames   []string
	Lifetime   time.Duration
	PublicKey  crypto.PublicKey
}

// Names returns each name of the certificate once.
func (o ServiceOrder) Names() (names []string) {
	if o.CommonName != "" {
		names = []string{o.CommonName}
	}
	return slicesx.AppendNew(names, o.AltNames...)
}

// Check returns an error unless the order's profile allows its names, and none is a node's.
func (o ServiceOrder) Check(tx *kv.Tx) error {
	names := o.Names()
	if err := o.Profile.CheckNames(o.Holder.Principal, names); err != nil {
		return err
	}
	// Each machine has these names, and many services want them. They lead no other machine to a node.
	names = slices.DeleteFunc(names, func(name string) bool { return slices.Contains([]string{"localhost", "127.0.0.1", "::1"}, name) })
	name, err := hostname.FindNode(tx, names)
	if name != "" {
		return fmt.Errorf("a certificate for %s %w", name, errNodeName)
	}
	return err
}

// template returns the certificate without its dates. It has no URI, so no node takes it for an identity.
func (o ServiceOrder) template() (*x509.Certificate, error) {
	template, err := o.Profile.template(Holder{Principal: o.Holder.Principal}, "")
	if err != nil {
		return nil, err
	}
	replaceNames(template, o.CommonName, o.AltNames)
	template.SerialNumber, _ = new(big.Int).SetString(o.Serial, 16)
	template.ExtKeyUsage = nil
	if o.Profile.Server {
		template.ExtKeyUsage = append(template.ExtKeyUsage, x509.ExtKeyUsageServerAuth)
	}
	if o.Profile.Services.Client {
		template.ExtKeyUsage = append(template.ExtKeyUsage, x509.ExtKeyUsageClientAuth)
	}
	if _, isRSA := o.PublicKey.(*rsa.PublicKey); isRSA { // for the key exchange of older TLS clients (RFC 5246, section 7.4.2)
		template.KeyUsage |= x509.KeyUsageKeyEncipherment
	}
	return template, nil
}

// IssueToService signs the certificate of an order that has passed [ServiceOrder.Check], and stores its record. It also returns the
// certificate and all its issuers in DER.
func (s *Store) IssueToService(ctx context.Context, o ServiceOrder) (_ ServiceCertificate, chain [][]byte, _ error) {
	template, err := o.template()
	if err != nil {
		return ServiceCertificate{}, nil, err
	}
	if chain, err = s.sign(ctx, o.Profile, template, o.PublicKey, o.Lifetime); err != nil {
		return ServiceCertificate{}, nil, err
	}
	record := ServiceCertificate{
		CA: o.Profile.CA, Serial: o.Serial, NotAfter: template.NotAfter.UTC().Truncate(time.Second),
		Namespace: o.Profile.Namespace, Profile: o.Profile.Name, Holder: o.Holder.Principal, Names: o.Names(), Time: s.clock().UTC(),
	}
	err = s.db.Update(ctx, func(tx *kv.Tx) error {
		if err := registry.CheckCreatorTx(tx, o.Holder); err != nil { // a revocation may have come in between
			return err
		}
		if _, err := Get(tx, record.Namespace, record.CA); err != nil { // so that the CA cannot be deleted meanwhile
			return err
		}
		if err := record.joinBatch(tx); err != nil {
			return err
		}
		return kvjson.Put(tx, serviceKey(record.Namespace, record.Serial), record)
	})
	if err != nil {
		return ServiceCertificate{}, nil, err
	}
	return record, chain, nil
}
