package listener

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"
)

// TestAConnectionEndsBeforeItsCertificate checks the age at which a client must connect again.
func TestAConnectionEndsBeforeItsCertificate(t *testing.T) {
	now := time.Now()
	certificate := &x509.Certificate{NotBefore: now.Add(-time.Hour), NotAfter: now.Add(11 * time.Hour)}
	for name, test := range map[string]struct {
		now  time.Time
		want bool
	}{
		"new connection": {now, false}, "a twelfth of 12 hours": {now.Add(time.Hour), false}, "older": {now.Add(time.Hour + 1), true},
		"expired certificate": {certificate.NotAfter.Add(1), true},
	} {
		request := httptest.NewRequest(http.MethodGet, "/", http.NoBody)
		request.TLS = &tls.ConnectionState{PeerCertificates: []*x509.Certificate{certificate}}
		request = request.WithContext(context.WithValue(t.Context(), connStartContextKey{}, now))
		if got := shouldReconnect(request, test.now); got != test.want {
			t.Errorf("%s: outdated %v; want %v", name, got, test.want)
		}
	}
}
