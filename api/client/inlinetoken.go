package client

import (
	"context"

	warderv1 "warder/api/warder/v1"
)

// revealWithNewToken reads with a token for that read alone.
func (c *Client) revealWithNewToken(
	ctx context.Context, request *warderv1.RevealCredentialRequest,
) (*warderv1.RevealCredentialResponse, error) {
	if c.config.WaitForApproval == nil { // repeating an approved read would need a new token, and a new approval for that
		return c.Credentials.RevealCredential(WithInlineToken(ctx), request)
	}
	token, err := c.issueToken(ctx, "credential.reveal", "credential", request.GetNamespace()+"/"+request.GetName())
	if err != nil {
		return nil, err
	}
	return c.Credentials.RevealCredential(context.WithValue(ctx, tokenKey{}, token), request)
}
