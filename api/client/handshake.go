package client

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"strings"

	warderv1 "warder/api/warder/v1"
)

// errUntrustedServer means that [verifyNode] has refused the server's certificate.
var errUntrustedServer = errors.New("the server is not trusted")

// isUntrustedServer reports whether the client refused the server's certificate, or the server does not speak TLS.
func isUntrustedServer(err error) bool {
	if _, speaksNoTLS := errors.AsType[tls.RecordHeaderError](err); speaksNoTLS {
		return true
	}
	if _, isUnverified := errors.AsType[*tls.CertificateVerificationError](err); isUnverified {
		return true
	}
	if _, hasOtherCA := errors.AsType[x509.UnknownAuthorityError](err); hasOtherCA {
		return true
	}
	_, hasOtherName := errors.AsType[x509.HostnameError](err)
	return hasOtherName || errors.Is(err, errUntrustedServer)
}

// reasonOfTLSAlert returns the reason for a TLS alert with which the server refused the client's certificate (RFC 8446,
// section 6.2), else REASON_UNSPECIFIED. It compares texts, because crypto/tls does not export a type for these alerts.
//
// In TLS 1.3 the alert can arrive after the client has sent its request. Even then, the server has not read the request.
func (e *Error) reasonOfTLSAlert() warderv1.Reason {
	if e.cause == nil || e.isFromServer { // a node may quote the alert of a database
		return warderv1.Reason_REASON_UNSPECIFIED
	}
	_, alert, found := strings.Cut(e.cause.Error(), "remote error: tls: ")
	switch {
	case !found:
		return warderv1.Reason_REASON_UNSPECIFIED
	case strings.HasPrefix(alert, "certificate required"):
		return warderv1.Reason_REASON_UNAUTHENTICATED
	case strings.HasPrefix(alert, "expired certificate"):
		return warderv1.Reason_REASON_CERTIFICATE_EXPIRED
	case strings.HasPrefix(alert, "bad certificate"), strings.HasPrefix(alert, "unknown certificate"),
		strings.HasPrefix(alert, "unsupported certificate"), strings.HasPrefix(alert, "revoked certificate"):
		return warderv1.Reason_REASON_CERTIFICATE_UNKNOWN
	}
	return warderv1.Reason_REASON_UNSPECIFIED
}
