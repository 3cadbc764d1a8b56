package issuer

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"strings"
	"syscall"
	"time"

	"warder/daemon/core/storage/kvwrite"
	"warder/internal/publicip"
	"warder/internal/sockets"
)

// Limits of one request to an issuer.
const (
	fetchTimeout = 5 * time.Second
	maxDocument  = 256 << 10 // bytes
	maxHeaders   = 32 << 10  // bytes
	maxURL       = 512       // bytes
)

// fetcher reads documents from issuers.
type fetcher struct {
	network         sockets.Network
	privateNetworks []netip.Prefix
	proxy           string // host:port, or empty
}

var errLeftOut = errors.New("a planner's rehearsal opens no connection")

// probe fills in a new issuer's missing addresses by OIDC discovery. It then checks that the issuer has usable keys.
func (f fetcher) probe(ctx context.Context, issuer *Issuer) (err error) {
	if _, err := parseRoots(issuer.CA); err != nil {
		return err
	}
	if issuer.Preset == OIDC || issuer.Keys == "" && issuer.KeysURL == "" {
		err := f.discover(ctx, issuer)
		if errors.Is(err, errLeftOut) {
			return nil
		}
		if err != nil {
			return fmt.Errorf("OIDC discovery at %q: %w", issuer.URL, err)
		}
	}
	text := []byte(issuer.Keys)
	if issuer.Keys == "" {
		text, err = f.get(ctx, issuer.KeysURL, issuer.CA)
		if errors.Is(err, errLeftOut) {
			return nil
		}
		if err != nil {
			return fmt.Errorf("fetch the keys from %.*q: %w", maxURL, issuer.KeysURL, err)
		}
	}
	keys, err := parseKeys(text, issuer.Preset.keyUse())
	if err == nil && len(keys) == 0 {
		return fmt.Errorf("the issuer has no supported key with the use %q", issuer.Preset.keyUse())
	}
	return err
}

// discover sets an issuer's addresses (OpenID Connect Discovery, section 4). It runs only at registration, so the issuer cannot later
// send nodes to another address. The keys may be on another host, as Google's are.
func (f fetcher) discover(ctx context.Context, issuer *Issuer) error {
	text, err := f.get(ctx, strings.TrimSuffix(issuer.URL, "/")+"/.well-known/openid-configuration", issuer.CA)
	if err != nil {
		return err
	}
	var found struct {
		Issuer  string `json:"issuer"`
		KeysURL string `json:"jwks_uri"`
		Endpoints
	}
	if json.Unmarshal(text, &found) != nil {
		return errors.New("the response is not a discovery document")
	}
	if found.Issuer != issuer.URL {
		return fmt.Errorf("the document belongs to the issuer %.*q", maxURL, found.Issuer)
	}
	if issuer.Keys == "" {
		issuer.KeysURL = cmp.Or(issuer.KeysURL, found.KeysURL)
	}
	if issuer.Preset != OIDC {
		return nil
	}
	if !isHTTPS(found.Authorization) || !isHTTPS(found.Token) || found.DeviceAuthorization != "" && !isHTTPS(found.DeviceAuthorization) {
		return errors.New("an endpoint for signing in is missing or does not use HTTPS")
	}
	issuer.Endpoints = found.Endpoints
	return nil
}

// get returns the document at an address. It follows no redirect.
func (f fetcher) get(ctx context.Context, address, ca string) ([]byte, error) {
	if !isHTTPS(address) {
		return nil, errors.New("the address must be https://HOST/PATH, without a user name")
	}
	roots, err := parseRoots(ca)
	if err != nil {
		return nil, err
	}
	if kvwrite.LeavesOut(ctx, "whether the issuer's URL answers with its keys") {
		return nil, errLeftOut
	}
	ctx, cancel := context.WithTimeout(ctx, fetchTimeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	if err != nil {
		return nil, err
	}
	transport := &http.Transport{
		DialContext: f.network.Dialer(net.Dialer{Timeout: fetchTimeout, Control: f.checkAddress}).DialContext, TLSHandshakeTimeout: fetchTimeout,
		TLSClientConfig: &tls.Config{RootCAs: roots}, DisableKeepAlives: true, DisableCompression: true, MaxResponseHeaderBytes: maxHeaders,
	}
	response, err := transport.RoundTrip(request)
	if f.needsProxy(err) {
		transport = transport.Clone()
		transport.Proxy = http.ProxyURL(&url.URL{Scheme: "http", Host: f.proxy})
		transport.DialContext = f.network.Dialer(net.Dialer{Timeout: fetchTimeout}).DialContext
		response, err = transport.RoundTrip(request)
	}
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	if response.StatusCode == http.StatusUnauthorized || response.StatusCode == http.StatusForbidden {
		return nil, fmt.Errorf("the server answered with status %d, and nodes send no credentials; "+
			"in Kubernetes, bind the role system:service-account-issuer-discovery to system:unauthenticated", response.StatusCode)
	} else if response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("the server answered with status %d", response.StatusCode)
	}
	text, err := io.ReadAll(io.LimitReader(response.Body, maxDocument+1))
	if len(text) > maxDocument {
		return nil, fmt.Errorf("the response is longer than %d bytes", maxDocument)
	}
	return text, err
}

// checkAddress refuses addresses that are neither public nor in privateNetworks.
// It runs for each connection after DNS resolution, so DNS rebinding cannot bypass the check.
func (f fetcher) checkAddress(network, address string, conn syscall.RawConn) error {
	if err := publicip.Allowing(f.privateNetworks...)(network, address, conn); err != nil {
		return fmt.Errorf("%w, and the node's setting issuers.private_networks does not permit it", err)
	}
	if f.proxy != "" && publicip.DialControl(network, address, conn) == nil {
		return errBehindProxy
	}
	return nil
}

// errBehindProxy ends a direct connection to a public address before it begins.
var errBehindProxy = errors.New("the address is behind the proxy")

// needsProxy reports whether a direct request has failed because only the proxy reaches its host, or can resolve its name.
func (f fetcher) needsProxy(direct error) bool {
	if f.proxy == "" {
		return false
	}
	if lookup, isLookup := errors.AsType[*net.DNSError](direct); isLookup {
		return !lookup.IsTimeout
	}
	return errors.Is(direct, errBehindProxy)
}

func isHTTPS(address string) bool {
	parsed, err := url.Parse(address)
	return err == nil && len(address) <= maxURL && parsed.Scheme == "https" && parsed.Hostname() != "" && parsed.User == nil
}

// parseRoots returns the authorities in ca, or those of the system if ca is empty.
func parseRoots(ca string) (*x509.CertPool, error) {
	if ca == "" {
		return x509.SystemCertPool()
	}
	certificates, err := parseCertificates([]byte(ca))
	if err != nil {
		return nil, fmt.Errorf("the issuer's CA certificates: %w", err)
	}
	return newCertPool(certificates), nil
}
