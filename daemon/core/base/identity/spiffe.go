package identity

import (
	"fmt"
	"net/url"
	"strings"

	"warder/daemon/core/base/problem"
)

// maxTrustDomain is the maximum length of a trust domain in bytes (SPIFFE-ID, section 2.3).
const maxTrustDomain = 255

// ErrTrustDomain is the error for an invalid trust domain.
var ErrTrustDomain = problem.Public(problem.InvalidArgument, "a trust domain must have 1 to 255 characters: a-z, 0-9, dots, dashes and underscores")

// CheckTrustDomain returns ErrTrustDomain if the text is not a valid trust domain (SPIFFE-ID, section 2.1).
func CheckTrustDomain(text string) error {
	if text == "" || len(text) > maxTrustDomain || strings.Trim(text, "abcdefghijklmnopqrstuvwxyz0123456789.-_") != "" {
		return ErrTrustDomain
	}
	return nil
}

// SPIFFE returns the principal's SPIFFE ID: spiffe://<trust domain>/ns/<namespace>/<kind>/<name>.
func (p Principal) SPIFFE(trustDomain string) *url.URL {
	path := "/ns/" + p.Namespace.String() + "/" + p.Kind.String() + "/" + p.Name.String()
	return &url.URL{Scheme: "spiffe", Host: trustDomain, Path: path}
}

// ParseSPIFFE parses a SPIFFE ID of the trust domain (SPIFFE-ID, section 2). The text must be exactly what [Principal.SPIFFE]
// returns. Therefore pass the original text and not a [url.URL], which hides differences such as an upper-case scheme or an empty
// fragment.
func ParseSPIFFE(text, trustDomain string) (Principal, error) {
	path, ok := strings.CutPrefix(text, "spiffe://"+trustDomain+"/")
	if !ok || trustDomain == "" {
		return Principal{}, fmt.Errorf("%w: the SPIFFE ID must belong to the trust domain %q", ErrPrincipal, trustDomain)
	}
	parts := strings.Split(path, "/")
	if len(parts) != 4 || parts[0] != "ns" {
		return Principal{}, fmt.Errorf("%w: the path of the SPIFFE ID must be /ns/<namespace>/<kind>/<name>", ErrPrincipal)
	}
	return newPrincipal(parts[2], parts[1], parts[3])
}

// FederatedKeyPrefix begins the header "kid" of each federated token. The signature covers it, so every cluster can recognise and refuse
// such a token, also after its key was dropped.
const FederatedKeyPrefix = "warder-signer-"
