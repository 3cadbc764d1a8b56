package agent

import (
	"context"
	"testing"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/cli/internal/session"
)

// nodeWithoutPaths is a node of 0.3.0. It refuses the fields that it does not know.
type nodeWithoutPaths struct {
	warderv1connect.CredentialServiceClient
}

func (nodeWithoutPaths) RevealCredential(_ context.Context, request *warderv1.RevealCredentialRequest) (*warderv1.RevealCredentialResponse, error) {
	if request.GetVaultPath() != "" {
		return nil, &client.Error{Reason: warderv1.Reason_REASON_UNKNOWN_FIELD}
	}
	return &warderv1.RevealCredentialResponse{Version: 7}, nil
}

func TestVaultsClientsReadFromAnOlderNode(t *testing.T) {
	credentials := kvCredentials{cluster: &session.Client{Client: &client.Client{Credentials: nodeWithoutPaths{}}}}
	if secret, err := credentials.RevealAt(t.Context(), "shop/db", "secret/db"); err != nil || secret.Version != 7 {
		t.Errorf("got version %d, %v", secret.Version, err)
	}
}
