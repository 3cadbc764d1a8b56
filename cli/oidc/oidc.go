// Package oidc gets a person's ID token from an OpenID provider, as a native app does (RFC 8252, RFC 8628). It does not verify the token,
// because the cluster does.
package oidc

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"golang.org/x/oauth2"

	warderv1 "warder/api/warder/v1"
	"warder/internal/sockets"
)

// Flow is one sign-in at a provider.
type Flow struct {
	Provider *warderv1.LoginProvider
	// Nonce becomes the ID token's claim "nonce". With a device code, most providers ignore it.
	Nonce string
	// Fresh asks the provider to authenticate the person again, even if they have a session there.
	Fresh bool
	// Network is where the flow reaches the provider, and listens for the browser.
	Network sockets.Network
}

// WithDeviceCode calls show with an address and a code, and returns the ID token when the person has entered the code there.
func (f Flow) WithDeviceCode(ctx context.Context, show func(address, code string)) (string, error) {
	if f.Provider.GetDeviceAuthorizationEndpoint() == "" {
		return "", errors.New("the provider offers no device codes")
	}
	ctx, config, err := f.configure(ctx)
	if err != nil {
		return "", err
	}
	options := f.options()
	if config.ClientSecret != "" { // DeviceAuth does not send the secret by itself
		options = append(options, oauth2.SetAuthURLParam("client_secret", config.ClientSecret))
	}
	device, err := config.DeviceAuth(ctx, options...)
	var proof []oauth2.AuthCodeOption
	if refused, ok := errors.AsType[*oauth2.RetrieveError](err); ok && bytes.Contains(refused.Body, []byte("code_challenge")) {
		// A client at Keycloak can require PKCE (RFC 7636) here too, although RFC 8628 does not define it.
		verifier := oauth2.GenerateVerifier()
		proof = append(proof, oauth2.VerifierOption(verifier))
		device, err = config.DeviceAuth(ctx, append(options, oauth2.S256ChallengeOption(verifier))...)
	}
	if err != nil {
		return "", describe(err)
	}
	device.Interval = max(device.Interval, 0) // package oauth2 panics on a negative interval
	show(device.VerificationURI, device.UserCode)
	return idToken(config.DeviceAccessToken(ctx, device, proof...))
}

// configure returns the client's settings, and a context with the HTTP client for package oauth2.
func (f Flow) configure(ctx context.Context) (context.Context, *oauth2.Config, error) {
	p := f.Provider
	// Accept only HTTPS URLs. With another scheme, a launcher such as xdg-open could open a file or start an application.
	if !strings.HasPrefix(p.GetAuthorizationEndpoint(), "https://") || !strings.HasPrefix(p.GetTokenEndpoint(), "https://") {
		return nil, nil, errors.New("the provider's endpoints do not use HTTPS")
	}
	var roots *x509.CertPool // nil selects the system's CA certificates
	if p.GetCaCertificatePem() != "" {
		roots = x509.NewCertPool()
		roots.AppendCertsFromPEM([]byte(p.GetCaCertificatePem()))
	}
	client := &http.Client{
		Transport: &http.Transport{
			DialContext: f.Network.DialFunc, Proxy: http.ProxyFromEnvironment, TLSClientConfig: &tls.Config{RootCAs: roots}, DisableKeepAlives: true,
		},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		Timeout:       30 * time.Second,
	}
	return context.WithValue(ctx, oauth2.HTTPClient, client), &oauth2.Config{
		ClientID: p.GetClientId(), ClientSecret: p.GetPublicClientSecret(), Scopes: p.GetScopes(),
		Endpoint: oauth2.Endpoint{
			AuthURL: p.GetAuthorizationEndpoint(), TokenURL: p.GetTokenEndpoint(), DeviceAuthURL: p.GetDeviceAuthorizationEndpoint(), AuthStyle: oauth2.AuthStyleInParams,
		},
	}, nil
}

// options returns the parameters of the authorization request.
// They always include max_age, because the provider must then send the claim auth_time (OpenID Connect Core, section 3.1.2.1).
func (f Flow) options() []oauth2.AuthCodeOption {
	const secondsPerDay = "86400"
	nonce := oauth2.SetAuthURLParam("nonce", f.Nonce)
	if f.Fresh {
		return []oauth2.AuthCodeOption{nonce, oauth2.SetAuthURLParam("max_age", "0"), oauth2.SetAuthURLParam("prompt", "login")}
	}
	return []oauth2.AuthCodeOption{nonce, oauth2.SetAuthURLParam("max_age", secondsPerDay)}
}

// idToken returns the ID token in the token endpoint's response.
func idToken(response *oauth2.Token, err error) (string, error) {
	if err != nil {
		return "", describe(err)
	}
	token, _ := response.Extra("id_token").(string)
	if token == "" {
		return "", errors.New("the provider sent no ID token")
	}
	return token, nil
}

// describe removes the response's body from an error of package oauth2. The body could manipulate the terminal.
func describe(err error) error {
	if refused, ok := errors.AsType[*oauth2.RetrieveError](err); ok {
		return fmt.Errorf("%w (status %d)", refusal(refused.ErrorCode, refused.ErrorDescription), refused.Response.StatusCode)
	}
	return err
}

func refusal(code, description string) error {
	return fmt.Errorf("the provider refused: %.200q", strings.TrimSpace(code+" "+description))
}
