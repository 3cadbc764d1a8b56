package console

import (
	"context"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/cli/internal/output"
)

type secretsRequest struct {
	Namespace, PageToken string
	PageSize             uint32
	Expiring, Deleted    bool
}

// listSecrets returns a page of the credentials of all profiles. The only message that it passes on is ListedSecret, which has no value.
func (c *cluster) listSecrets(ctx context.Context, r secretsRequest) (any, error) {
	service := client.Service(c.current.Load().scanner.Client, warderv1connect.NewSecretServiceClient)
	page, err := service.ListSecrets(ctx, &warderv1.ListSecretsRequest{
		Namespace: r.Namespace, PageToken: r.PageToken, PageSize: r.PageSize, Expiring: r.Expiring, Deleted: r.Deleted, AllProfiles: true,
	})
	return map[string]any{
		"secrets": output.MessageListJSON(page.GetSecrets()), "nextPageToken": page.GetNextPageToken(),
		"total": page.GetTotal(), "needsFurtherSteps": page.GetNeedsFurtherSteps(),
	}, err
}
