package console

import (
	"context"
	"errors"
	"fmt"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/cli/internal/failure"
	"warder/cli/internal/output"
	"warder/cli/internal/secretfile"
	"warder/internal/usertext"
)

// This file has all calls that carry a secret's value. JSON has the values in base64, so any bytes survive.

const secretProfile = "static"

type namedSecret struct{ Namespace, Name string }

type revealRequest struct {
	namedSecret
	Field string
}

// revealField returns one value of the active version. The browser does not get the others.
func (c *cluster) revealField(ctx context.Context, r revealRequest) (any, error) {
	ctx = client.Linearizable(ctx)
	if err := c.checkIsSecret(ctx, r.namedSecret); err != nil {
		return nil, err
	}
	reply, err := c.client().Credentials.RevealCredential(ctx, &warderv1.RevealCredentialRequest{Namespace: r.Namespace, Name: r.Name})
	if err != nil {
		return nil, err
	}
	for _, field := range reply.GetFields() {
		if field.GetName() == r.Field {
			return map[string]any{"field": output.MessageJSON(field), "version": reply.GetVersion()}, nil
		}
	}
	return nil, failure.New("somebody may have removed it; see the history", "version %d has no field %q", reply.GetVersion(), r.Field)
}

// checkIsSecret refuses an exchange's key. It passes a name that the operator may not look up, because a writer need not be a reader.
func (c *cluster) checkIsSecret(ctx context.Context, n namedSecret) error {
	reply, err := c.client().Credentials.GetCredential(ctx, &warderv1.GetCredentialRequest{Namespace: n.Namespace, Name: n.Name})
	if isPolicyRefusal(err) {
		return nil
	}
	if err != nil {
		return err
	}
	if profile := reply.GetCredential().GetProfile(); profile != secretProfile {
		return failure.New("see warder credential --help", "%s is a key of the exchange %s", output.FullName(n.Namespace, n.Name), profile)
	}
	return nil
}

type createRequest struct {
	namedSecret
	Fields []*warderv1.SecretField
}

// createSecret fails if the name is in use.
func (c *cluster) createSecret(ctx context.Context, r createRequest) (any, error) {
	reply, err := c.client().Credentials.PutCredential(ctx, &warderv1.PutCredentialRequest{
		Namespace: r.Namespace, Name: r.Name, Profile: secretProfile, Fields: r.Fields,
	})
	return output.MessageJSON(reply), err
}

type updateRequest struct {
	namedSecret
	Fields []*warderv1.SecretField
	Remove []string
	// Revision is the one that the editor has shown. It is nil if the operator may not look the secret up.
	Revision *uint64 `json:",string"`
}

// updateSecret stores one version. The node copies the fields that the request does not name, so they never reach the browser.
func (c *cluster) updateSecret(ctx context.Context, r updateRequest) (any, error) {
	if err := c.checkIsSecret(client.Linearizable(ctx), r.namedSecret); err != nil {
		return nil, err
	}
	request := &warderv1.RotateCredentialRequest{
		Namespace: r.Namespace, Name: r.Name, Fields: r.Fields, KeepOtherFields: true, RemoveFields: r.Remove, IfRevision: r.Revision,
		CheckKey: true, // in case checkIsSecret has passed an exchange's key
	}
	if err := c.client().CheckUsersGoOnWith(ctx, request, fmt.Sprintf(stopsHint, "update")); err != nil {
		return nil, err
	}
	reply, err := c.client().Credentials.RotateCredential(ctx, request)
	return output.MessageJSON(reply), err
}

const stopsHint = "move or stop its users first; if you mean to stop them, run warder secret %s with --stop-programs"

// restoreSecret refuses an earlier value that would stop running programs.
func (c *cluster) restoreSecret(ctx context.Context, request *warderv1.RestoreSecretRequest) (*warderv1.RestoreSecretResponse, error) {
	current := c.client()
	if err := current.CheckUsersGoOnWith(ctx, request, fmt.Sprintf(stopsHint, "restore")); err != nil {
		return nil, err
	}
	return client.Service(current.Client, warderv1connect.NewSecretServiceClient).RestoreSecret(ctx, request)
}

type deleteRequest struct {
	namedSecret
	Revision uint64 `json:",string"` // the one that the dialog has shown
}

// deleteSecret refuses an exchange's key, which cannot be restored, and a deletion that would stop running programs.
func (c *cluster) deleteSecret(ctx context.Context, r deleteRequest) (any, error) {
	if err := c.checkIsSecret(client.Linearizable(ctx), r.namedSecret); err != nil {
		return nil, err
	}
	request := &warderv1.DeleteCredentialRequest{Namespace: r.Namespace, Name: r.Name, IfRevision: &r.Revision}
	if err := c.client().CheckUsersGoOnWith(ctx, request, fmt.Sprintf(stopsHint, "delete")); err != nil {
		return nil, err
	}
	reply, err := c.client().Credentials.DeleteCredential(ctx, request)
	return output.MessageJSON(reply), err
}

// parseEnv returns the fields of a pasted .env text, and stores nothing.
func parseEnv(_ context.Context, r struct{ Text string }) (any, error) {
	entries, err := readEnv(r.Text)
	if err != nil {
		return nil, failure.New("correct the text", "%w", err)
	}
	var fields []*warderv1.SecretField
	lines := map[string]int{}
	for _, entry := range entries {
		name := entry.Path[0]
		if earlier, isRepeated := lines[name]; isRepeated {
			return nil, failure.New("remove one of them", "lines %d and %d both set %s", earlier, entry.Line, name)
		}
		lines[name] = entry.Line
		fields = append(fields, &warderv1.SecretField{Name: name, Value: []byte(entry.Value)})
	}
	return map[string]any{"fields": output.MessageListJSON(fields)}, nil
}

// readEnv accepts what "warder secret import" accepts as a .env file.
func readEnv(text string) ([]secretfile.Entry, error) {
	entries, err := secretfile.Parse(secretfile.Env, usertext.Normalize([]byte(text)))
	if err != nil {
		return nil, err
	}
	if len(entries) == 0 {
		return nil, errors.New("the text has no value")
	}
	file, err := secretfile.Unwrap(entries)
	return file.Entries, err
}
