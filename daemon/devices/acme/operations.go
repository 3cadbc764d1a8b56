package acme

import (
	"context"
	"crypto"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"warder/api/verify"
	"warder/daemon/core/authorization/pki"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/storage/kvread"
	"warder/daemon/devices/ca"
	"warder/daemon/devices/hostname"
	"warder/keystore/kv"
)

// This file has the operations of RFC 8555, sections 7.3 to 7.6. The pipeline has authorized their requests.

func (a Account) path() string { return a.Workload.Name.String() + "." + a.ID }

func (q *request) showAccount(status int, a Account) response {
	return response{status: status, location: q.base + "account/" + a.path(), body: object{
		"status": a.Status, "contact": append([]string{}, a.Contact...), "orders": q.base + "orders/" + a.path(),
	}}
}

// contact returns the addresses in a payload, or the present ones if it has none.
func (p accountPayload) contact(present []string) ([]string, error) {
	if p.Contact == nil {
		return present, nil
	}
	if len(*p.Contact) > 8 || slices.ContainsFunc(*p.Contact, func(url string) bool { return len(url) > 256 || !strings.HasPrefix(url, "mailto:") }) {
		return nil, errContact
	}
	return *p.Contact, nil
}

func (s *Store) newAccount(ctx context.Context, q *request) (response, error) {
	if q.account.ID != "" {
		return q.showAccount(http.StatusOK, q.account), nil
	}
	var payload accountPayload
	if err := q.message.decode(&payload); err != nil {
		return response{}, err
	}
	contact, err := payload.contact(nil)
	if err != nil {
		return response{}, err
	}
	a, err := s.register(ctx, q.profile, q.binding, q.message.key, contact)
	answer := q.showAccount(http.StatusCreated, a)
	answer.body["externalAccountBinding"] = payload.ExternalAccountBinding // section 7.3.4
	return answer, err
}

func (s *Store) updateAccount(ctx context.Context, q *request) (response, error) {
	if q.id != q.account.path() {
		return response{}, errOtherAccount
	} else if len(q.message.payload) == 0 {
		return q.showAccount(http.StatusOK, q.account), nil
	}
	var payload accountPayload
	if err := q.message.decode(&payload); err != nil {
		return response{}, err
	}
	a, err := s.changeAccount(ctx, q.account, func(_ *kv.Tx, a *Account) (err error) {
		if payload.Status == statusDeactivated {
			a.Status = statusDeactivated
		}
		a.Contact, err = payload.contact(a.Contact)
		return err
	})
	return q.showAccount(http.StatusOK, a), err
}

func (s *Store) changeKey(ctx context.Context, q *request) (response, error) {
	inner, err := q.message.parseInner(q.message.payload, accountAlgorithms)
	if err != nil {
		return response{}, err
	}
	var payload struct {
		Account string          `json:"account"`
		OldKey  json.RawMessage `json:"oldKey"`
	}
	if inner.verify(inner.key) != nil || inner.decode(&payload) != nil || payload.Account != q.message.keyID || !isKey(payload.OldKey, q.account.Key) {
		return response{}, fmt.Errorf("%w: the new key must sign the account's URL and its old key", errMalformed)
	}
	var other Account
	a, err := s.changeAccount(ctx, q.account, func(tx *kv.Tx, a *Account) (err error) {
		if other, err = findAccount(tx, q.profile.Namespace, q.profile.Name, inner.key); err == nil {
			return errKeyInUse
		} else if !errors.Is(err, errNoAccount) {
			return err
		}
		a.Key = inner.key
		return nil
	})
	if errors.Is(err, errKeyInUse) {
		return q.showAccount(http.StatusConflict, other), err
	}
	return q.showAccount(http.StatusOK, a), err
}

func (s *Store) listOrders(ctx context.Context, q *request) (response, error) {
	if q.id != q.account.path() {
		return response{}, errOtherAccount
	}
	_, orders, err := s.List(ctx, q.account.Workload)
	urls := []string{}
	for _, o := range orders {
		if o.Account == q.account.ID && o.status(s.clock()) != statusInvalid {
			urls = append(urls, q.base+"order/"+o.ID)
		}
	}
	return response{status: http.StatusOK, body: object{"orders": urls}}, err
}

func orderedNames(_ context.Context, q *request) ([]string, error) {
	var payload struct {
		Identifiers []identifier `json:"identifiers"`
		NotBefore   string       `json:"notBefore"`
		NotAfter    string       `json:"notAfter"`
	}
	if err := q.message.decode(&payload); err != nil {
		return nil, err
	}
	if payload.NotBefore != "" || payload.NotAfter != "" {
		return nil, fmt.Errorf("%w: the profile sets the certificate's lifetime, so leave out notBefore and notAfter", errMalformed)
	}
	return parseNames(payload.Identifiers)
}

func (s *Store) newOrder(ctx context.Context, q *request) (response, error) {
	o, err := s.createOrder(ctx, q.account, q.profile, q.names)
	return q.describeOrder(http.StatusCreated, o, s.clock()), err
}

func (q *request) describeOrder(status int, o Order, now time.Time) response {
	var identifiers []identifier
	var authorizations []string
	for i, name := range o.Names {
		identifiers = append(identifiers, identifierOf(name))
		authorizations = append(authorizations, fmt.Sprintf("%sauthorization/%s.%d", q.base, o.ID, i))
	}
	body := object{
		"status": o.status(now), "expires": o.Expires.Format(time.RFC3339), "identifiers": identifiers, "authorizations": authorizations,
		"finalize": q.base + "finalize/" + o.ID,
	}
	if len(o.Chain) > 0 {
		body["certificate"] = q.base + "certificate/" + o.ID
	}
	return response{status: status, location: q.base + "order/" + o.ID, body: body}
}

func (s *Store) readOrder(ctx context.Context, a Account, id string) (Order, error) {
	if !isID(id) {
		return Order{}, errNoOrder
	}
	return kvread.View(ctx, s.db, func(tx *kv.Tx) (Order, error) { return getOrder(tx, a, id) })
}

func (s *Store) showOrder(ctx context.Context, q *request) (response, error) {
	o, err := s.readOrder(ctx, q.account, q.id)
	return q.describeOrder(http.StatusOK, o, s.clock()), err
}

// readAuthorization returns the order and the name that the ID of an authorization or of its challenge stands for.
func (s *Store) readAuthorization(ctx context.Context, q *request) (_ Order, name string, _ error) {
	id, number, _ := strings.Cut(q.id, ".")
	o, err := s.readOrder(ctx, q.account, id)
	if err != nil {
		return Order{}, "", err
	}
	index, err := strconv.ParseUint(number, 10, 8)
	if err != nil || int(index) >= len(o.Names) {
		return Order{}, "", errPath
	}
	return o, o.Names[index], nil
}

// describeChallenge returns the challenge that a valid authorization must list (sections 7.1.4 and 8). No client has to answer it.
func (q *request) describeChallenge(o Order, name string) object {
	kind := "http-01"
	if strings.HasPrefix(name, "*.") {
		kind = "dns-01"
	}
	return object{
		"type": kind, "url": q.base + "challenge/" + q.id, "status": statusValid, "validated": o.Created.Format(time.RFC3339),
		"token": base64.RawURLEncoding.EncodeToString([]byte(q.id)),
	}
}

func (s *Store) challenge(ctx context.Context, q *request) (response, error) {
	o, name, err := s.readAuthorization(ctx, q)
	return response{status: http.StatusOK, up: q.base + "authorization/" + q.id, body: q.describeChallenge(o, name)}, err
}

// authorization describes one name of an order. It is valid from the start, because the policies have permitted the name.
func (s *Store) authorization(ctx context.Context, q *request) (response, error) {
	o, name, err := s.readAuthorization(ctx, q)
	if err != nil {
		return response{}, err
	}
	var payload struct {
		Status string `json:"status"`
	}
	if len(q.message.payload) > 0 {
		if err := q.message.decode(&payload); err != nil {
			return response{}, err
		}
	}
	status := statusValid
	switch {
	case payload.Status == statusDeactivated:
		status = statusDeactivated
		_, err = s.changeOrder(ctx, q.account, o.ID, func(_ *kv.Tx, o *Order) error {
			o.Abandoned = true
			return nil
		})
	case o.Abandoned:
		status = statusDeactivated
	case s.clock().After(o.Expires):
		status = "expired"
	}
	challenges := []object{q.describeChallenge(o, name)}
	name, isWildcard := strings.CutPrefix(name, "*.")
	body := object{"status": status, "expires": o.Expires.Format(time.RFC3339), "identifier": identifierOf(name), "challenges": challenges}
	if isWildcard {
		body["wildcard"] = true
	}
	return response{status: http.StatusOK, body: body}, err
}

// namesToFinalize lets the policies decide again, because they may have changed since the order.
func (s *Store) namesToFinalize(ctx context.Context, q *request) ([]string, error) {
	o, err := s.readOrder(ctx, q.account, q.id)
	return o.Names, err
}

// finalize issues an order's certificate. A client that has lost the answer can repeat its request.
func (s *Store) finalize(ctx context.Context, q *request) (response, error) {
	var payload struct {
		CSR string `json:"csr"`
	}
	if err := q.message.decode(&payload); err != nil {
		return response{}, err
	}
	der, err := base64.RawURLEncoding.DecodeString(payload.CSR)
	if err != nil {
		return response{}, fmt.Errorf("%w: it is not in base64url", errCSR)
	}
	public, err := checkCSR(der, q.names, q.account.Key)
	if err != nil {
		return response{}, err
	}
	o, err := s.readOrder(ctx, q.account, q.id)
	if err == nil && o.status(s.clock()) == statusReady {
		o, err = s.issue(ctx, q, public)
	}
	if err == nil && !o.certifies(public) {
		err = errNotReady
	}
	return q.describeOrder(http.StatusOK, o, s.clock()), err
}

func (o Order) certifies(public crypto.PublicKey) bool {
	if len(o.Chain) == 0 {
		return false
	}
	leaf, err := x509.ParseCertificate(o.Chain[0])
	return err == nil && public.(interface{ Equal(crypto.PublicKey) bool }).Equal(leaf.PublicKey)
}

// issue signs a certificate, and writes an audit record for each of its names before the client can get it.
func (s *Store) issue(ctx context.Context, q *request, public crypto.PublicKey) (Order, error) {
	profile, err := kvread.View(ctx, s.db, func(tx *kv.Tx) (ca.Profile, error) {
		return ca.GetIssuingProfile(tx, q.profile.Namespace, q.profile.Name, s.clock())
	})
	if err != nil {
		return Order{}, err
	}
	issued, err := s.cas.IssueToServer(ctx, profile, q.account.Workload, q.names, public)
	if errors.Is(err, ca.ErrConstraint) {
		err = fmt.Errorf("%w: %w", errName, err)
	}
	if err != nil {
		return Order{}, err
	}
	if err := q.recordNames(ctx, q.names, issued.Serial); err != nil {
		return Order{}, err
	}
	return s.complete(ctx, q.account, q.id, profile.CA, issued)
}

// recordNames writes an audit record for each name of a certificate.
func (q *request) recordNames(ctx context.Context, names []string, serial string) error {
	for _, name := range names {
		step := access.Target{Resource: q.resource(), Context: hostname.Facts(name)}
		step.Context[verify.NoteSerial] = serial
		if err := q.grant.RecordStep(ctx, step); err != nil {
			return err
		}
	}
	return nil
}

func (s *Store) download(ctx context.Context, q *request) (response, error) {
	o, err := s.readOrder(ctx, q.account, q.id)
	if err == nil && len(o.Chain) == 0 {
		err = errPath
	}
	return response{status: http.StatusOK, chain: pki.EncodePEM(o.Chain...)}, err
}

// revocationReasons are those that a holder may state (RFC 5280, section 5.3.1). A hold is an operator's: it disables the workload.
var revocationReasons = []int{0, 1, 3, 4, 5, 9}

func (s *Store) revokeCertificate(ctx context.Context, q *request) (response, error) {
	r, err := kvread.View(ctx, s.db, func(tx *kv.Tx) (revocation, error) { return parseRevocation(tx, q) })
	switch {
	case err != nil:
		return response{}, err
	case r.Workload != q.caller.Principal:
		return response{}, errNotHolder
	case !slices.Contains(revocationReasons, r.reason):
		return response{}, fmt.Errorf("%w: use one of %v", errReason, revocationReasons)
	}
	o, err := s.revoke(ctx, r.certificate, ca.Reason(r.reason))
	if err != nil {
		return response{}, err
	}
	return response{status: http.StatusOK}, q.recordNames(ctx, o.Names, o.Issued.Serial)
}
