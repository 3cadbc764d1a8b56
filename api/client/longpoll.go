package client

import (
	"context"
	"time"

	"connectrpc.com/connect/v2"

	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
)

// longPoll has what the attempts of a waiting request need.
type longPoll struct {
	// prepare updates the request before each attempt, and returns how long the node may let it wait.
	prepare func() time.Duration
	// answered gets the header of the response.
	answered func(*connect.Header)
}

// longPoller sends waiting requests. [Client] implements it.
type longPoller interface {
	waitForSecrets(context.Context, *warderv1.WaitForSecretsRequest, *longPoll) (*warderv1.WaitForSecretsResponse, error)
}

func (c *Client) waitForSecrets(
	ctx context.Context, request *warderv1.WaitForSecretsRequest, poll *longPoll,
) (*warderv1.WaitForSecretsResponse, error) {
	return warderv1connect.NewConsumerServiceClient(c.newRPCs(poll)).WaitForSecrets(ctx, request)
}
