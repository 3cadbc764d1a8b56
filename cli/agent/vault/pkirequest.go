package vault

import (
	"cmp"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	warderv1 "warder/api/warder/v1"
	"warder/internal/pkcs10"
	"warder/internal/slicesx"
)

// pkiRequest is the body of issue/ROLE and sign/ROLE.
type pkiRequest struct {
	CommonName        string     `json:"common_name"`
	AltNames          commaList  `json:"alt_names"`
	Addresses         commaList  `json:"ip_sans"`
	ExcludeCommonName switchText `json:"exclude_cn_from_sans"`
	CSR               string     `json:"csr"`
	TTL               seconds    `json:"ttl"`
	NotAfter          string     `json:"not_after"`
	Format            string     `json:"format"`
	KeyFormat         string     `json:"private_key_format"`
	RemoveRoots       switchText `json:"remove_roots_from_chain"`

	// No certificate of Warder has these.
	URIs          commaList `json:"uri_sans"`
	OtherNames    commaList `json:"other_sans"`
	UserIDs       commaList `json:"user_ids"`
	SubjectSerial commaList `json:"serial_number"`
}

// commaList is a list of texts, or one text with commas.
type commaList []string

func (l *commaList) UnmarshalJSON(data []byte) error {
	texts := make([]string, 1)
	if json.Unmarshal(data, &texts[0]) != nil {
		if err := json.Unmarshal(data, &texts); err != nil {
			return err
		}
	}
	for item := range strings.SplitSeq(strings.Join(texts, ","), ",") {
		if item = strings.TrimSpace(item); item != "" {
			*l = append(*l, item)
		}
	}
	return nil
}

// switchText is a Boolean that may be in quotes, as the command "vault" sends it.
type switchText bool

func (s *switchText) UnmarshalJSON(data []byte) error {
	text := strings.Trim(string(data), `"`)
	if text == "" || text == "null" {
		return nil
	}
	isOn, err := strconv.ParseBool(text)
	*s = switchText(isOn)
	return err
}

var errOtherNames = Errorf(http.StatusBadRequest,
	"Warder's certificates have only DNS names and IP addresses: no URI, email address, other SAN, user ID or serial_number")

// takeCSR replaces the names by those of the certificate request, as Vault's roles do by default. It returns the request's key.
// Nothing else of the request reaches a node.
func (q *pkiRequest) takeCSR() (publicKey []byte, warnings []string, _ error) {
	block, _ := pem.Decode([]byte(q.CSR))
	if block == nil {
		return nil, nil, Errorf(http.StatusBadRequest, "csr contains no certificate request in PEM format")
	}
	csr, err := pkcs10.Parse(block.Bytes)
	if err != nil {
		return nil, nil, Errorf(http.StatusBadRequest, "certificate request could not be parsed: %v", err)
	}
	if csr.CheckSignature() != nil {
		return nil, nil, Errorf(http.StatusBadRequest, "request signature invalid")
	}
	if len(csr.URIs)+len(csr.EmailAddresses) > 0 {
		return nil, nil, errOtherNames
	}
	if q.CommonName != "" {
		warnings = append(warnings, "the common_name field counts only if the certificate request has no common name")
	}
	if len(q.AltNames) > 0 {
		warnings = append(warnings, "the alt_names field is ignored, because the certificate request has the names")
	}
	q.CommonName, q.AltNames = cmp.Or(csr.Subject.CommonName, q.CommonName), csr.DNSNames
	q.Addresses = slicesx.Map(csr.IPAddresses, net.IP.String)
	return csr.RawSubjectPublicKeyInfo, warnings, nil
}

// toWarder returns the request for a node, without its profile and its key.
func (q *pkiRequest) toWarder() (*warderv1.IssueServiceCertificateRequest, error) {
	if len(slices.Concat(q.URIs, q.OtherNames, q.UserIDs, q.SubjectSerial)) > 0 {
		return nil, errOtherNames
	}
	if !slices.Contains([]string{"", "pem", "der", "pem_bundle"}, q.Format) {
		return nil, Errorf(http.StatusBadRequest, `the "format" parameter must be "pem", "der", or "pem_bundle"`)
	}
	lifetime, err := q.lifetime()
	if err != nil {
		return nil, err
	}
	request := &warderv1.IssueServiceCertificateRequest{
		CommonName: q.CommonName, DnsNames: q.AltNames, IpAddresses: q.Addresses, Lifetime: durationpb.New(lifetime), MayShorten: true,
	}
	switch {
	case q.CommonName == "" || bool(q.ExcludeCommonName):
	case net.ParseIP(q.CommonName) != nil:
		request.IpAddresses = append(request.IpAddresses, q.CommonName)
	default:
		request.DnsNames = append(request.DnsNames, q.CommonName)
		if len(q.CommonName) > maxCommonName { // Vault would write it, but RFC 5280 forbids that
			request.CommonName = ""
		}
	}
	slices.Sort(request.DnsNames)
	return request, nil
}

const (
	maxCommonName = 64
	maxLifetime   = 100 * 365 * 24 * time.Hour // the API refuses more, and the profile shortens it anyway
)

func (q *pkiRequest) lifetime() (time.Duration, error) {
	if q.NotAfter == "" {
		return min(time.Duration(q.TTL)*time.Second, maxLifetime), nil
	}
	if q.TTL != 0 {
		return 0, Errorf(http.StatusBadRequest, "provide either ttl or not_after, not both")
	}
	end, err := time.Parse(time.RFC3339, q.NotAfter)
	lifetime := time.Until(end)
	if err != nil || lifetime <= 0 {
		return 0, Errorf(http.StatusBadRequest, "not_after must be in the future, and look like 2030-12-31T23:59:59Z")
	}
	return min(lifetime, maxLifetime), nil
}

// serialOf returns the serial number of a certificate in PEM format.
func serialOf(text string) (serial string, isValid bool) {
	block, _ := pem.Decode([]byte(text))
	if block == nil {
		return "", false
	}
	certificate, err := x509.ParseCertificate(block.Bytes)
	if err != nil {
		return "", false
	}
	return certificate.SerialNumber.Text(16), true
}
