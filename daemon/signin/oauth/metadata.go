package oauth

import "warder/daemon/signin/proof"

// metadata returns the server's description (RFC 8414, section 2; RFC 8705, section 3.3; RFC 9449, section 5.1).
func (s *Server) metadata() map[string]any {
	document := map[string]any{
		"issuer":   s.cfg.NodeURL,
		"jwks_uri": s.cfg.NodeURL + "/.well-known/jwks.json",

		"grant_types_supported":    []string{grantClientCredentials, grantTokenExchange},
		"response_types_supported": []string{}, // there is no authorization endpoint

		"tls_client_certificate_bound_access_tokens": true,
		"dpop_signing_alg_values_supported":          proof.Algorithms(),
	}
	for name, path := range map[string]string{"token": tokenPath, "introspection": introspectionPath, "revocation": revocationPath} {
		methods := []string{"tls_client_auth", "private_key_jwt"}
		if path == tokenPath {
			methods = append(methods, "none") // for the exchange of a registered issuer's token
		}
		document[name+"_endpoint"] = s.cfg.NodeURL + path
		document[name+"_endpoint_auth_methods_supported"] = methods
		document[name+"_endpoint_auth_signing_alg_values_supported"] = proof.Algorithms()
	}
	return document
}
