package client

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"connectrpc.com/connect/v2"
	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/reason"
	warderv1 "warder/api/warder/v1"
)

// maxGrants is the most resources that one token can name.
const maxGrants = 16

// refresh reads some of the store's names once, and returns the errors in their order.
func (s *SecretStore) refresh(ctx context.Context, names []string) (failures []error) {
	for batch := range slices.Chunk(names, maxGrants) {
		shared := s.client.shareToken(ctx, slices.DeleteFunc(slices.Clone(batch), IsDatabaseUser))
		results := make([]error, len(batch))
		var readers sync.WaitGroup
		for i, name := range batch {
			readers.Go(func() { results[i] = s.refreshOne(ctx, name, shared) })
		}
		readers.Wait()
		failures = append(failures, results...)
	}
	return slices.DeleteFunc(failures, func(err error) bool { return err == nil })
}

// refreshOne reads linearizably, because a follower could return a value that the store has already replaced or dropped. Only the first
// read falls back to a follower, so that a program can start during an election.
func (s *SecretStore) refreshOne(ctx context.Context, name string, shared sharedToken) error {
	s.mu.RLock()
	entry, isKnown := s.entries[name]
	s.mu.RUnlock()
	began := time.Now()
	ctx, endRead := s.usage.beginRead(ctx, name)
	entry, err := s.read(Linearizable(ctx), name, entry, shared)
	if !isKnown && errors.Is(err, ErrNoLeader) {
		entry, err = s.read(ctx, name, entry, shared)
	}
	entry.err = err
	if err == nil || errors.Is(err, errRestored) {
		entry.confirmedAt = began
	} else if isRevocation(err) {
		entry = secretEntry{secret: Secret{Version: entry.secret.Version}, err: err}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.entries[name] = entry
	endRead(entry.tag)
	return entry.err
}

// read returns an entry with its current value. With an error, the entry keeps its old one.
func (s *SecretStore) read(ctx context.Context, name string, entry secretEntry, shared sharedToken) (secretEntry, error) {
	if IsDatabaseUser(name) {
		entry, err := s.keepDatabaseUser(ctx, name, entry)
		if err != nil && isRevocation(err) {
			err = fmt.Errorf("read %s: %w", name, err)
		} else if err != nil {
			err = fmt.Errorf("read %s%s: %w", name, entry.describeUser(), err)
		}
		return entry, err
	}
	response, err := s.client.reveal(ctx, name, &warderv1.RevealCredentialRequest{}, shared)
	if err != nil {
		return entry, fmt.Errorf("read credential %s: %w", name, err)
	}
	next := secretEntry{secret: SecretOf(response), tag: response.GetTag(), storedAt: response.GetCreatedAt().AsTime()}
	if response.GetCreatedAt() == nil || !next.storedAt.Before(entry.storedAt) || maps.Equal(next.secret.Fields, entry.secret.Fields) {
		return next, nil
	}
	asked := []*warderv1.TriedSecret{{Name: name, Tag: next.tag, PreviousTag: entry.tag}}
	trials, err := s.ReportTrial(ctx, &warderv1.ReportTrialRequest{Secrets: asked})
	switch {
	case err != nil && !isRevocation(err):
		return entry, fmt.Errorf("read credential %s: %w", name, err)
	case err != nil, slices.ContainsFunc(trials, (*warderv1.Trial).GetRestored): // a restored cluster may not know the tag
		return entry, fmt.Errorf("credential %s: %w", name, errRestored)
	}
	return next, nil // an operator has accepted it, or the clocks of two nodes differ
}

var errRestored = errors.New("the cluster has an older version from a backup; the program keeps its own until you store one, or restart it")

// isRevocation reports whether the cluster has said that the caller may not have a credential, or that it is gone.
func isRevocation(err error) bool {
	why := Reason(err)
	switch why {
	case warderv1.Reason_REASON_UNSPECIFIED, warderv1.Reason_REASON_INTERNAL, warderv1.Reason_REASON_CANCELED,
		warderv1.Reason_REASON_METHOD_UNKNOWN, warderv1.Reason_REASON_TOO_LARGE, // may come from a proxy
		warderv1.Reason_REASON_LIMIT_REACHED, warderv1.Reason_REASON_CONFLICT, // no new database user at the moment
		warderv1.Reason_REASON_TOKEN_NOT_BOUND, warderv1.Reason_REASON_TOKEN_EXPIRED, // after a renewal or a pause between the two requests
		warderv1.Reason_REASON_CERTIFICATE_EXPIRED, warderv1.Reason_REASON_CERTIFICATE_NOT_YET_VALID:
		return false
	}
	return reason.Lookup(why).Retry == reason.Never
}

// ReadCredential returns the active version of the credential namespace/name. For a workload or a device without [Config].Token, it
// requests a new token each time. So a refusal is never about an old token. Without [Config].WaitForApproval,
// the token and the read are one request.
func (c *Client) ReadCredential(ctx context.Context, fullName string) (Secret, error) {
	return c.ReadCredentialAt(ctx, fullName, "")
}

// ReadCredentialAt is like [Client.ReadCredential]. Unless vaultPath is empty, a credential with another path in Vault gives [ErrNotFound].
func (c *Client) ReadCredentialAt(ctx context.Context, fullName, vaultPath string) (Secret, error) {
	response, err := c.reveal(ctx, fullName, &warderv1.RevealCredentialRequest{VaultPath: vaultPath}, nil)
	if err != nil {
		return Secret{}, err
	}
	return SecretOf(response), nil
}

// SecretOf returns the version that a response of RevealCredential has.
func SecretOf(response *warderv1.RevealCredentialResponse) Secret {
	secret := Secret{response.GetVersion(), map[string]string{}}
	for _, field := range response.GetFields() {
		secret.Fields[field.GetName()] = string(field.GetValue())
	}
	return secret
}

func (c *Client) reveal(
	ctx context.Context, fullName string, request *warderv1.RevealCredentialRequest, shared sharedToken,
) (*warderv1.RevealCredentialResponse, error) {
	request.Namespace, request.Name, _ = strings.Cut(fullName, "/")
	if shared != nil {
		token, err := shared()
		if err == nil {
			return c.Credentials.RevealCredential(context.WithValue(ctx, tokenKey{}, token), request)
		}
		if !mayWorkAlone(err) {
			return nil, err
		}
	}
	return c.Reveal(ctx, request)
}

// Reveal is like [Client.ReadCredential], for any request of RevealCredential, such as one for an earlier version.
func (c *Client) Reveal(ctx context.Context, request *warderv1.RevealCredentialRequest) (*warderv1.RevealCredentialResponse, error) {
	if c.needsOwnToken(ctx) {
		return c.revealWithNewToken(ctx, request)
	}
	return c.Credentials.RevealCredential(ctx, request)
}

// mayWorkAlone reports whether a token for one name, or one from a follower, may work although a shared token was refused.
func mayWorkAlone(refusal error) bool {
	if reason.Lookup(Reason(refusal)).Code == connect.CodeUnauthenticated { // it is about the caller, and not about a name
		return false
	}
	return isRevocation(refusal) || errors.Is(refusal, ErrNoLeader)
}

// needsOwnToken reports whether the caller needs a token to use a credential, and has none.
func (c *Client) needsOwnToken(ctx context.Context) bool {
	return c.config.Token == nil && c.isWorkloadOrDevice(ctx)
}

// sharedToken returns one token for several reads, which it requests at the first call. It is nil if the reads share none.
type sharedToken func() (requestToken, error)

// shareToken returns the token for the reads of some credentials, if they are several and need any.
func (c *Client) shareToken(ctx context.Context, fullNames []string) sharedToken {
	if len(fullNames) < 2 || !c.needsOwnToken(ctx) {
		return nil
	}
	return sync.OnceValues(func() (requestToken, error) {
		return c.issueToken(Linearizable(ctx), "credential.reveal", "credential", fullNames...)
	})
}

func (c *Client) issueToken(ctx context.Context, action, resourceType string, fullNames ...string) (requestToken, error) {
	request := &warderv1.IssueTokenRequest{Ttl: durationpb.New(time.Minute)}
	for _, fullName := range fullNames {
		namespace, name, _ := strings.Cut(fullName, "/")
		request.Grants = append(request.Grants, &warderv1.Grant{
			Actions: []string{action}, Resource: &warderv1.Resource{Type: resourceType, Namespace: namespace, Name: name},
		})
	}
	issue := func(ctx context.Context) (string, error) {
		issued, err := c.Tokens.IssueToken(WithoutToken(ctx), request)
		return issued.GetToken(), err
	}
	text, err := issue(ctx)
	return requestToken{text, issue}, err
}

// isWorkloadOrDevice reports whether the SPIFFE ID of the client's certificate, /ns/<namespace>/<kind>/<name>, has one of these kinds.
func (c *Client) isWorkloadOrDevice(ctx context.Context) bool {
	if c.config.Certificate == nil {
		return false
	}
	if known := c.needsTokens.Load(); known != nil {
		return *known
	}
	pair, err := c.config.Certificate(ctx)
	if err != nil || pair == nil || len(pair.Certificate) == 0 {
		return false // the first request reports the error
	}
	leaf := pair.Leaf
	if leaf == nil {
		leaf, err = x509.ParseCertificate(pair.Certificate[0])
	}
	if err != nil || len(leaf.URIs) != 1 {
		return false
	}
	parts := strings.Split(leaf.URIs[0].Path, "/")
	isEither := len(parts) == 5 && (parts[3] == "workload" || parts[3] == "device")
	c.needsTokens.Store(&isEither)
	return isEither
}
