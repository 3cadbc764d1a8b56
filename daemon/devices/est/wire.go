package est

import (
	"bytes"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"connectrpc.com/connect/v2"
	"github.com/smallstep/pkcs7"

	"warder/api/reason"
	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/pki"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/requests/listener"
	"warder/daemon/core/requests/ratelimit"
)

const (
	wellKnown    = "/.well-known/est/"
	profileFirst = "/est/"
	maxBody      = 16 << 10
)

var errTooLarge = problem.Public(problem.TooLarge, "a certificate request can have at most 16 KiB")

type request struct {
	operation          string        // empty if the path is invalid
	namespace, profile identity.Name // zero if the path names none
	token              string
	chain              []*x509.Certificate // of the TLS connection; the client has proved that it holds the first one's key
	csr                []byte
}

func parseRequest(r *http.Request) *request {
	asked := &request{}
	asked.namespace, asked.profile, asked.operation = parsePath(r.URL.Path)
	_, asked.token, _ = r.BasicAuth() // the user name means nothing
	if r.TLS != nil {
		asked.chain = r.TLS.PeerCertificates
	}
	return asked
}

func parsePath(path string) (namespace, profile identity.Name, operation string) {
	before, operation, _ := strings.Cut(path, wellKnown)
	label, separator := strings.TrimPrefix(before, profileFirst), "/"
	if first, rest, hasLabel := strings.Cut(operation, "/"); hasLabel && before == "" {
		label, separator, operation = first, ".", rest
	} else if before == "" {
		return namespace, profile, operation
	}
	first, second, _ := strings.Cut(label, separator)
	namespace, _ = identity.ParseName(first)
	if profile, _ = identity.ParseName(second); namespace.IsZero() || profile.IsZero() {
		return identity.Name{}, identity.Name{}, ""
	}
	return namespace, profile, operation
}

// readCSR reads a certificate request in base64, with or without line breaks (RFC 8951, section 3.1). It also accepts PEM and DER.
func readCSR(body io.Reader) ([]byte, error) {
	data, err := io.ReadAll(io.LimitReader(body, maxBody+1))
	switch {
	case len(data) > maxBody:
		return nil, errTooLarge
	case err != nil:
		return nil, fmt.Errorf("%w: the body is incomplete", pki.ErrRequest)
	case bytes.HasPrefix(data, []byte{0x30}): // a SEQUENCE; in base64, a request begins with M
		return data, nil
	}
	if block, _ := pem.Decode(data); block != nil {
		return block.Bytes, nil
	}
	der, err := base64.StdEncoding.AppendDecode(nil, bytes.Join(bytes.Fields(data), nil))
	if err != nil || len(der) == 0 {
		return nil, fmt.Errorf("%w: the body must be a PKCS #10 request in base64", pki.ErrRequest)
	}
	return der, nil
}

// writeCertificates sends certificates as a "certs-only" CMS message, or no content if there are none.
func writeCertificates(w http.ResponseWriter, r *http.Request, chain [][]byte) error {
	if len(chain) == 0 {
		w.WriteHeader(http.StatusNoContent)
		return nil
	}
	der, err := pkcs7.DegenerateCertificate(slices.Concat(chain...))
	if err != nil {
		return err
	}
	text := base64.StdEncoding.AppendEncode(nil, der)
	// OpenSSL's decoder needs line ends, which RFC 8951 allows in section 3.1. strongSwan 5.9.8 fails on them, and sends no User-Agent.
	if r.UserAgent() != "" {
		text = append(bytes.Join(slices.Collect(slices.Chunk(text, 64)), []byte("\n")), '\n')
	}
	w.Header().Set("Content-Transfer-Encoding", "base64")
	Write(w, http.StatusOK, "application/pkcs7-mime; smime-type=certs-only", text)
	return nil
}

// Write sends a whole response with its length, because small clients cannot read chunks.
func Write(w http.ResponseWriter, status int, contentType string, body []byte) {
	w.Header().Set("Content-Type", contentType)
	w.Header().Set("Content-Length", strconv.Itoa(len(body)))
	w.WriteHeader(status)
	_, _ = w.Write(body) // an error means that the caller has disconnected
}

var statuses = map[connect.Code]int{
	connect.CodeInvalidArgument: http.StatusBadRequest, connect.CodeFailedPrecondition: http.StatusConflict, connect.CodeUnauthenticated: http.StatusUnauthorized,
	connect.CodePermissionDenied: http.StatusForbidden, connect.CodeNotFound: http.StatusNotFound, connect.CodeAlreadyExists: http.StatusConflict,
	connect.CodeAborted: http.StatusConflict, connect.CodeResourceExhausted: http.StatusTooManyRequests, connect.CodeInternal: http.StatusInternalServerError,
}

// WriteError sends an error as plain text (RFC 7030, section 4.2.3), and logs an internal one.
func WriteError(w http.ResponseWriter, r *http.Request, err error, explain func(error) (warderv1.Reason, string), logger *slog.Logger) {
	why, message := explain(err)
	status, known := statuses[reason.Lookup(why).Code]
	switch {
	case why == problem.TooLarge:
		status = http.StatusRequestEntityTooLarge
	case !known:
		status = http.StatusServiceUnavailable
	case status == http.StatusUnauthorized:
		// libest sends its password only after this header, and knows only this spelling, which Header.Set would change.
		w.Header()["WWW-Authenticate"] = []string{`Basic realm="estrealm"`}
	case status == http.StatusInternalServerError:
		logger.Error("request failed with an internal error", "request", listener.RequestID(r.Context()), "error", err)
	}
	if wait, limited := ratelimit.RetryAfter(err); limited {
		w.Header().Set("Retry-After", ratelimit.FormatRetryAfter(wait))
	}
	if kind, _ := problem.KindOf(err); kind.Hint != "" {
		message += "; " + kind.Hint
	}
	Write(w, status, "text/plain; charset=utf-8", []byte(message+"\n"))
}
