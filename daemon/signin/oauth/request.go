package oauth

import (
	"errors"
	"io"
	"mime"
	"net/http"
	"net/url"

	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/signin/authn/oauthclient"
	"warder/daemon/signin/proof"
)

// Values of parameters (RFC 6749, section 4.4.2; RFC 7523, section 2.2; RFC 8693, sections 2.1 and 3).
const (
	grantClientCredentials = "client_credentials"
	grantTokenExchange     = "urn:ietf:params:oauth:grant-type:token-exchange"
	assertionTypeJWT       = "urn:ietf:params:oauth:client-assertion-type:jwt-bearer"
	typeAccessToken        = "urn:ietf:params:oauth:token-type:access_token"
	typeIDToken            = "urn:ietf:params:oauth:token-type:id_token"
	typeJWT                = "urn:ietf:params:oauth:token-type:jwt"
)

const maxBody = 32 << 10 // bytes

// request is a well-formed request to one of the endpoints.
type request struct {
	form   url.Values
	client *oauthclient.Evidence
}

// parseRequest reads a request's parameters, and finds the client's credentials among them.
func (s *Server) parseRequest(r *http.Request) (*request, error) {
	form, err := readForm(r)
	if err != nil {
		return nil, err
	}
	client := &oauthclient.Evidence{
		Connection: s.cfg.Connection(r), ClientID: form.Get("client_id"), Assertion: form.Get("client_assertion"),
		Audiences: []string{s.cfg.NodeURL, s.cfg.NodeURL + tokenPath, s.cfg.NodeURL + r.URL.Path, s.cfg.Tokens.Issuer()},
	}
	if r.URL.Path == tokenPath {
		client.DPoP = new(proof.DPoPOf(r))
		if client.IssuerToken, err = checkGrantType(form); err != nil {
			return nil, err
		}
	}
	switch {
	case form.Get("client_secret") != "" || r.Header.Get("Authorization") != "":
		return nil, refuse(invalidRequest, "send no client_secret and no Authorization header; authenticate with tls_client_auth or private_key_jwt")
	case client.Assertion != "" && form.Get("client_assertion_type") != assertionTypeJWT:
		return nil, refuse(invalidRequest, "client_assertion_type must be "+assertionTypeJWT)
	case client.Assertion != "" && client.IssuerToken != "":
		return nil, refuse(invalidRequest, "the issuer's token authenticates the client; send no client_assertion with it")
	}
	return &request{form, client}, nil
}

// checkGrantType checks the parameters that select the kind of a token request.
// It returns the subject token if that token comes from a registered issuer.
func checkGrantType(form url.Values) (issuerToken string, err error) {
	grant, subject, subjectType := form.Get("grant_type"), form.Get("subject_token"), form.Get("subject_token_type")
	switch wanted := form.Get("requested_token_type"); {
	case grant == "":
		return "", refuse(invalidRequest, "grant_type is missing")
	case grant == grantClientCredentials:
		return "", nil
	case grant != grantTokenExchange:
		return "", refuse(unsupportedGrantType, "grant_type must be "+grantClientCredentials+" or "+grantTokenExchange)
	case subject == "":
		return "", refuse(invalidRequest, "subject_token is missing")
	case form.Get("actor_token") != "":
		return "", refuse(invalidRequest, "no client can act for another identity; send no actor_token")
	case wanted != "" && wanted != typeAccessToken:
		return "", refuse(invalidRequest, "requested_token_type must be "+typeAccessToken)
	case subjectType == typeAccessToken:
		return "", nil
	case subjectType == typeJWT, subjectType == typeIDToken:
		return subject, nil
	}
	return "", refuse(invalidRequest, "subject_token_type must be "+typeAccessToken+" for Warder's tokens, or "+typeJWT+" for those of a registered issuer")
}

// readForm returns the parameters in a request's body (RFC 6749, section 3.2). It ignores the URL's query, because proxies log URLs.
func readForm(r *http.Request) (url.Values, error) {
	kind, _, err := mime.ParseMediaType(r.Header.Get("Content-Type"))
	if err != nil || r.Method != http.MethodPost || kind != "application/x-www-form-urlencoded" {
		return nil, refuse(invalidRequest, "send a POST with the content type application/x-www-form-urlencoded")
	}
	body, err := io.ReadAll(io.LimitReader(r.Body, maxBody+1))
	if errors.Is(err, ratelimit.ErrOverloaded) {
		return nil, err
	}
	if err != nil || len(body) > maxBody {
		return nil, refuse(invalidRequest, "the body is incomplete, or longer than 32 KiB")
	}
	form, err := url.ParseQuery(string(body))
	if err != nil {
		return nil, refuse(invalidRequest, "the body is not a URL-encoded form")
	}
	for name, values := range form {
		if len(values) > 1 && name != "audience" && name != "resource" { // RFC 8693, section 2.1 allows several of these
			return nil, refuse(invalidRequest, "a parameter is repeated")
		}
	}
	return form, nil
}
