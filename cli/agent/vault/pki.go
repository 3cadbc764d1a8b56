package vault

import (
	"bytes"
	"context"
	"encoding/pem"
	"errors"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/semaphore"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/cli/internal/certfile"
	"warder/cli/internal/input"
)

// maxFetches bounds the public documents that one mount fetches at a time, because anybody can ask for them.
const maxFetches = 4

// PKI is Vault's engine for certificates. It keeps nothing, so a node decides about each request.
type PKI struct {
	// CA is the full name of the CA whose certificates and revocation list the mount publishes.
	CA    string
	Roles map[string]PKIRole

	cluster      *client.Client
	certificates warderv1connect.CertificateServiceClient
	fetches      *semaphore.Weighted
}

// PKIRole is what Vault calls a role.
type PKIRole struct {
	Profile string // a full name
	KeyType string // one of [PKIKeyTypes], for the keys that issue/ROLE generates
}

// mountPKI connects engines to the cluster, and adds them.
func (s *Server) mountPKI(cluster *client.Client, engines map[string]*PKI) error {
	for mount, engine := range engines {
		engine.cluster, engine.fetches = cluster, semaphore.NewWeighted(maxFetches)
		engine.certificates = client.Service(cluster, warderv1connect.NewCertificateServiceClient)
		if err := s.Mount(mount, engine); err != nil {
			return err
		}
	}
	return nil
}

// Type implements [Engine].
func (*PKI) Type() (string, map[string]string) { return "pki", nil }

// Paths implements [Engine].
func (p *PKI) Paths() []string {
	paths := []string{"ca"}
	for role := range maps.Keys(p.Roles) {
		paths = append(paths, "issue/"+role)
	}
	return paths
}

// Serve implements [Engine].
func (p *PKI) Serve(ctx context.Context, r *Request) (*Response, error) {
	verb, role, hasRole := strings.Cut(r.Path, "/")
	switch {
	case p.IsPublic(r.Operation, r.Path):
		return p.publish(ctx, pkiDocuments[r.Path])
	case r.Operation != Write:
	case r.Path == "revoke":
		return p.revoke(ctx, r)
	case hasRole && (verb == "issue" || verb == "sign"):
		return p.certify(ctx, r, role, verb == "sign")
	}
	return nil, Unsupported("serve " + r.Mount + "/" + r.Path + `; it issues, signs and revokes, and "warder help mtls" has Warder's commands`)
}

// pkiDocument says what a public path returns.
type pkiDocument struct {
	isCRL, isChain, isDER bool
	contentType           string // empty if the document is wrapped in JSON
}

var pkiDocuments = map[string]pkiDocument{
	"ca":            {isDER: true, contentType: "application/pkix-cert"},
	"ca/pem":        {contentType: "application/pem-certificate-chain"},
	"cert/ca":       {},
	"ca_chain":      {isChain: true, contentType: "application/pkix-cert"},
	"cert/ca_chain": {isChain: true},
	"crl":           {isCRL: true, isDER: true, contentType: "application/pkix-crl"},
	"crl/pem":       {isCRL: true, contentType: "application/x-pem-file"},
	"cert/crl":      {isCRL: true},
}

// IsPublic reports whether a request for a path below the mount needs no token.
func (*PKI) IsPublic(operation Operation, path string) bool {
	_, isDocument := pkiDocuments[path]
	return isDocument && operation == Read
}

func (p *PKI) publish(ctx context.Context, wanted pkiDocument) (*Response, error) {
	blocks, err := p.fetch(ctx, wanted.isCRL)
	if err != nil || len(blocks) == 0 { // the error names the nodes, which are no business of a stranger
		return nil, Errorf(http.StatusServiceUnavailable, "the cluster does not answer, or has no certificate for the CA %s", p.CA)
	}
	if !wanted.isChain {
		blocks = blocks[:1]
	}
	text := encodePEM(blocks...)
	switch {
	case wanted.isDER:
		return &Response{raw: blocks[0].Bytes, contentType: wanted.contentType}, nil
	case wanted.contentType != "":
		return &Response{raw: []byte(text), contentType: wanted.contentType}, nil
	}
	data := map[string]any{"certificate": text, "revocation_time": 0, "revocation_time_rfc3339": ""}
	if wanted.isChain {
		data["ca_chain"] = text
	}
	if id := authorityKeyID(blocks[0].Bytes); id != "" {
		data["authority_key_id"] = id
	}
	return &Response{Data: data}, nil
}

// fetch returns the CA's revocation list, or its chain.
func (p *PKI) fetch(ctx context.Context, isCRL bool) (blocks []*pem.Block, _ error) {
	if err := p.fetches.Acquire(ctx, 1); err != nil {
		return nil, err
	}
	defer p.fetches.Release(1)
	if isCRL {
		der, err := p.cluster.Fetch(ctx, "/device-ca/"+p.CA+".crl", nil)
		return []*pem.Block{{Type: "X509 CRL", Bytes: der}}, err
	}
	text, err := p.cluster.Fetch(ctx, "/device-ca/"+p.CA+".pem", nil)
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		blocks = append(blocks, block)
	}
	return blocks, err
}

// encodePEM leaves out the last line's end, as Vault does.
func encodePEM(blocks ...*pem.Block) string {
	var text []byte
	for _, block := range blocks {
		text = append(text, pem.EncodeToMemory(block)...)
	}
	return string(bytes.TrimSpace(text))
}

func (p *PKI) revoke(ctx context.Context, r *Request) (*Response, error) {
	var body struct {
		Serial      string `json:"serial_number"`
		Certificate string `json:"certificate"`
	}
	if err := r.Decode(&body); err != nil {
		return nil, err
	}
	if (body.Serial == "") == (body.Certificate == "") {
		return nil, Errorf(http.StatusBadRequest, "provide either the certificate or the serial_number to revoke")
	}
	serial, isValid := certfile.ParseSerial(body.Serial)
	if body.Certificate != "" {
		serial, isValid = serialOf(body.Certificate)
	}
	if !isValid {
		return nil, Errorf(http.StatusBadRequest, "serial_number must be in hexadecimal, and certificate in PEM format")
	}
	namespace, _ := input.SplitName(p.CA, "")
	request := &warderv1.RevokeServiceCertificateRequest{Namespace: namespace, Serial: serial}
	reply, err := p.certificates.RevokeServiceCertificate(ctx, request)
	if err != nil {
		return nil, blameRequest(err)
	}
	if other := p.otherCA(reply.GetCertificate()); other != "" {
		return nil, Errorf(http.StatusBadRequest, "the certificate is revoked, but this mount's CRL lacks it: %s", other)
	}
	at := reply.GetCertificate().GetRevokedAt().AsTime()
	return &Response{Data: map[string]any{
		"revocation_time": at.Unix(), "revocation_time_rfc3339": at.Format(time.RFC3339Nano), "state": "revoked",
	}}, nil
}

// otherCA returns "" if a certificate is from the mount's CA. Otherwise it says which CA has signed.
func (p *PKI) otherCA(certificate *warderv1.ServiceCertificate) string {
	if _, name := input.SplitName(p.CA, ""); name == certificate.GetCa() {
		return ""
	}
	return "the certificate is from the CA " + certificate.GetCa() + ", and --vault-pki publishes " + p.CA
}

// blameRequest gives status 400 to the refusals that are not about the caller's rights. After 403, clients drop their token.
func blameRequest(err error) error {
	reasons := []warderv1.Reason{warderv1.Reason_REASON_NOT_FOUND, warderv1.Reason_REASON_ILLEGAL_STATE}
	if remote, isRemote := errors.AsType[*client.Error](err); isRemote && slices.Contains(reasons, remote.Reason) {
		return Errorf(http.StatusBadRequest, "%s; %s", remote.Message, remote.Hint)
	}
	return err
}
