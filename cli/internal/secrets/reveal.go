package secrets

import (
	"errors"
	"fmt"
	"time"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/input"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
	"warder/internal/vaultorigin"
)

// This file reads secrets for the commands that name two. Each read includes all acknowledged changes.

type secretName struct{ namespace, name string }

func parseSecretName(c *session.Client, text string) secretName {
	namespace, name := input.SplitName(text, c.Settings.Namespace)
	return secretName{namespace, name}
}

func (n secretName) String() string { return output.FullName(n.namespace, n.name) }

// revealedSecret is the active version of a secret.
type revealedSecret struct {
	name    secretName
	version uint32
	values  map[string]string // by field, without the field that records a path in Vault
	origin  vaultorigin.Origin
	source  *warderv1.CopySource // set only by [revealForCopy]
}

func reveal(c *session.Client, name secretName) (revealedSecret, error) {
	secret, err := c.ReadCredential(client.Linearizable(c.Context()), name.String())
	if err != nil {
		return revealedSecret{}, fmt.Errorf("read %s: %w", name, err)
	}
	values := vaultorigin.Values(secret.Fields)
	return revealedSecret{name, secret.Version, values, vaultorigin.Of(secret.Fields), nil}, nil
}

// revealForCopy is [reveal] with the proof that lets the node follow the values into their copy.
func revealForCopy(c *session.Client, name secretName) (revealedSecret, error) {
	request := &warderv1.RevealCredentialRequest{Namespace: name.namespace, Name: name.name, ForCopy: true}
	reply, err := c.Reveal(client.Linearizable(c.Context()), request)
	if err != nil {
		return revealedSecret{}, fmt.Errorf("read %s: %w", name, err)
	}
	fields := map[string]string{}
	for _, field := range reply.GetFields() {
		fields[field.GetName()] = string(field.GetValue())
	}
	values, source := vaultorigin.Values(fields), &warderv1.CopySource{Secret: name.String(), Tag: reply.GetTag()}
	return revealedSecret{name, reply.GetVersion(), values, vaultorigin.Of(fields), source}, nil
}

// getCredential returns a credential without its values.
func getCredential(issuer *session.Client, name secretName) (*warderv1.Credential, error) {
	c, err := issuer.DialWithGrant(session.NewGrant("credential.read", "credential", name.namespace, name.name), time.Minute)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	request := &warderv1.GetCredentialRequest{Namespace: name.namespace, Name: name.name}
	reply, err := c.Credentials.GetCredential(client.Linearizable(c.Context()), request)
	return reply.GetCredential(), err
}

// getIfPermitted is like [getCredential], but returns nil if the caller may not read the credential.
func getIfPermitted(c *session.Client, name secretName) (*warderv1.Credential, error) {
	stored, err := getCredential(c, name)
	if err != nil && !isNotPermitted(err) {
		return nil, fmt.Errorf("read %s: %w", name, err)
	}
	return stored, nil
}

// isNotPermitted reports whether a request lacks a permit, or a grant in its token.
func isNotPermitted(err error) bool {
	reason := client.Reason(err)
	return errors.Is(err, client.ErrPermissionDenied) || reason == warderv1.Reason_REASON_NAMESPACE_FOREIGN ||
		reason == warderv1.Reason_REASON_TOKEN_SCOPE
}
