package vaultendpoint

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"maps"
	"path"
	"slices"
	"strings"
	"sync"

	"warder/cli/agent/vault"
	"warder/cli/agent/vaultaudit"
)

// Vault's audit log has the names of a request's fields, but only hashes of their values. This file has values that the routes accept.

var sampleValues = sync.OnceValue(func() map[string]any {
	const nonceAndTag = 12 + 16
	box := "vault:v1:" + base64.StdEncoding.EncodeToString(make([]byte, nonceAndTag))
	return map[string]any{
		"data": map[string]string{"key": "value"}, "versions": []int{1},
		"plaintext": "", "input": "YQ==", "ciphertext": box, "signature": box,
		"common_name": "sample.invalid", "csr": sampleCSR(), "serial_number": "01",
		"path": "sample", "paths": []string{"sample"},
	}
})

func sampleCSR() string {
	key, _ := ecdsa.GenerateKey(elliptic.P256(), rand.Reader) // neither fails for this curve and this name
	der, _ := x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{DNSNames: []string{"sample.invalid"}}, key)
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE REQUEST", Bytes: der}))
}

// sampleBodies returns at least one body for a request. The request works if one of them does.
func sampleBodies(request vaultaudit.Request, engines vault.Engines) (bodies []map[string]any) {
	body := map[string]any{}
	for _, field := range request.Fields {
		if value, isKnown := sampleValues()[field]; isKnown {
			body[field] = value
		}
	}
	for field, value := range request.Options {
		body[field] = value
	}
	with := func(field string, value any) map[string]any {
		other := maps.Clone(body)
		other[field] = value
		return other
	}
	switch {
	case request.HasCAS && request.Operation == "create":
		return append(bodies, with("options", map[string]int{"cas": 0}))
	case request.HasCAS:
		return append(bodies, with("options", map[string]int{"cas": 1}))
	case request.Engine == "kv" && len(body) == 0 && len(request.Fields) > 0: // in version 1, the fields are those of the secret
		return append(bodies, body, with("key", "value"))
	case request.Engine == "pki" && path.Base(request.Path) == "revoke":
		return append(bodies, with("serial_number", "01"))
	case request.Engine == "pki":
		delete(body, "serial_number") // here it is a part of the subject
		return append(bodies, with("common_name", "sample.invalid"))
	case slices.Contains(request.Fields, "input"): // a key has only one hash and one padding, which the client may have named
		for field, value := range map[string]string{"hash_algorithm": "sha2-384", "signature_algorithm": "pkcs1v15"} {
			if slices.Contains(request.Fields, field) {
				bodies = append(bodies, with(field, value))
			}
		}
		return append([]map[string]any{body}, bodies...)
	case request.Lease != "" && isAboutLease(request):
		return append(bodies, with("lease_id", leasePath(request)+"/sample"))
	case isAboutLease(request):
		for _, role := range slices.Sorted(maps.Keys(engines.Databases)) {
			bodies = append(bodies, with("lease_id", role+"/sample"))
		}
	}
	return append(bodies, body)
}

var leaseRoutes = []string{"sys/leases/renew", "sys/leases/revoke", "sys/leases/lookup", "sys/renew", "sys/revoke"}

func isAboutLease(request vaultaudit.Request) bool { return slices.Contains(leaseRoutes, request.Path) }

// leasePath returns the path that has issued the request's lease.
func leasePath(request vaultaudit.Request) string { return path.Dir(request.Lease) }

// withoutLeaseInPath moves a lease's ID out of the path, so that the requests about all leases of a role count as one kind.
func withoutLeaseInPath(request vaultaudit.Request) vaultaudit.Request {
	for _, route := range leaseRoutes {
		if lease, found := strings.CutPrefix(request.Path, route+"/"); found {
			request.Path, request.Lease = route, lease
		}
	}
	return request
}
