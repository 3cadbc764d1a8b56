package console

import (
	"cmp"
	"context"
	"crypto/x509"
	"encoding/json"
	"time"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"warder/api/challenge"
	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/cli/internal/certfile"
	"warder/cli/internal/failure"
	"warder/cli/internal/output"
	"warder/cli/internal/review"
	"warder/cli/internal/session"
)

// rpcs lists the RPCs that the page may call. None of them may return a secret: see values.go for that.
func rpcs(c *client.Client) map[string]call {
	fleet, authorities := client.Service(c, warderv1connect.NewFleetServiceClient), client.Service(c, warderv1connect.NewDeviceCAServiceClient)
	alerts, rotation := client.Service(c, warderv1connect.NewAlertServiceClient), client.Service(c, warderv1connect.NewRotationServiceClient)
	journal, closer := client.Service(c, warderv1connect.NewJournalServiceClient), client.Service(c, warderv1connect.NewCloseServiceClient)
	secrets := client.Service(c, warderv1connect.NewSecretServiceClient)
	return map[string]call{
		"AcknowledgeAlert":  forward(alerts.AcknowledgeAlert),
		"AnnotateSecret":    forward(secrets.AnnotateSecret),
		"Approve":           forward(c.Approvals.Approve),
		"AssignCoins":       forward(c.Risk.AssignCoins),
		"ClosePositions":    toTheEnd(forward(closer.ClosePositions)),
		"DeleteLimit":       forward(c.Risk.DeleteLimit),
		"GetAccount":        forward(c.Risk.GetAccount),
		"GetAlert":          forward(alerts.GetAlert),
		"GetBackupStatus":   forward(c.Backups.GetBackupStatus),
		"GetKey":            forward(c.Keys.GetKey),
		"GetLimit":          forward(c.Risk.GetLimit),
		"GetRecoveryWindow": forward(secrets.GetRecoveryWindow),
		"GetResults":        forward(journal.GetResults),
		"GetRotationStatus": forward(rotation.GetRotationStatus),
		"GetSecretHistory":  forward(secrets.GetSecretHistory),
		"GetSource":         forward(c.Sources.GetSource),
		"HaltTrading":       forward(c.Risk.HaltTrading),
		"ListAlerts":        forward(alerts.ListAlerts),
		"ListApprovals":     forward(c.Approvals.ListApprovals),
		"ListBots":          forward(c.Bots.ListBots),
		"ListBotStatuses":   forward(client.Service(c, warderv1connect.NewBotStatusServiceClient).ListBotStatuses),
		"ListConsumers":     forward(c.Consumers.ListConsumers),
		"ListCredentials":   forward(c.Credentials.ListCredentials),
		"ListDeviceCAs":     forward(authorities.ListDeviceCAs),
		"ListDevices":       forward(fleet.ListDevices),
		"ListFills":         forward(journal.ListFills),
		"ListHalts":         forward(c.Risk.ListHalts),
		"ListIdentities":    forward(c.Identities.ListIdentities),
		"ListKeys":          forward(c.Keys.ListKeys),
		"ListLimits":        forward(c.Risk.ListLimits),
		"ListOwnActions":    forward(c.Policies.ListOwnActions),
		"ListSecretReaders": forward(secrets.ListSecretReaders),
		"ListSigners":       forward(c.Signers.ListSigners),
		"ProveFactor":       forward(c.Factors.ProveFactor),
		"Reject":            forward(c.Approvals.Reject),
		"ResumeTrading":     forward(c.Risk.ResumeTrading),
		"RevokeLease":       forward(c.Leases.RevokeLease),
		"RotateKey":         forward(c.Keys.RotateKey),
		"SetDeviceState":    forward(fleet.SetDeviceState),
		"SetLimit":          forward(c.Risk.SetLimit),
	}
}

// calls returns all that the page may ask for. Names in lower case combine RPCs, pass on parts of one, or need none.
func calls(nodes *cluster) map[string]call {
	all := map[string]call{
		"operator": handle(func(ctx context.Context, _ struct{}) (any, error) { return describeOperator(ctx, nodes.client()) }),
		"factors": handle(func(ctx context.Context, r factorsRequest) (any, error) {
			return offerFactors(ctx, nodes.client(), r.Changes)
		}),
		"secrets":       handle(nodes.listSecrets),
		"revealField":   handle(nodes.revealField),
		"createSecret":  handle(nodes.createSecret),
		"updateSecret":  handle(nodes.updateSecret),
		"RestoreSecret": forward(nodes.restoreSecret),
		"deleteSecret":  handle(nodes.deleteSecret),
		"parseEnv":      handle(parseEnv),
		"trading":       handle(nodes.tradingUse),
		"nodes":         handle(nodes.statuses),
		"orders":        handle(newOrderFeed(nodes).read),
		"searchAudit":   handle(nodes.searchAudit),
		"exportAudit":   handle(nodes.exportAudit),
		"explainDenial": handle(nodes.explainDenial),
		"chart":         handle(drawChart),
		"review": handle(func(ctx context.Context, q review.Query) (_ any, err error) {
			if q.Resource, err = resourceForSearch(q.Resource); err != nil {
				return nil, err
			}
			q.Namespace = cmp.Or(q.Namespace, nodes.client().Settings.Namespace)
			return review.Ask(ctx, nodes.client(), q)
		}),
		"approval": handle(func(ctx context.Context, r struct{ Hash string }) (any, error) {
			reply, err := nodes.client().Approvals.GetApproval(ctx, &warderv1.GetApprovalRequest{Hash: r.Hash})
			if err == nil {
				reply.Approval.Content = unquoteNonASCII(reply.GetApproval().GetContent())
			}
			return output.MessageJSON(reply), err
		}),
		"replay": handle(func(ctx context.Context, r struct{ Hash string }) (any, error) {
			reply, err := nodes.client().Approvals.GetApproval(ctx, &warderv1.GetApprovalRequest{Hash: r.Hash})
			return map[string]any{"lines": review.Summary(ctx, nodes.client(), "--approval "+r.Hash, reply.GetPolicyChanges()...)}, err
		}),
	}
	for name := range rpcs(nodes.client().Client) {
		all[name] = func(ctx context.Context, request []byte) (any, error) {
			current := nodes.current.Load() // the clients change with the cluster's members
			if name == "ListDevices" {
				return rpcs(current.scanner.Client)[name](ctx, request)
			}
			return rpcs(current.client.Client)[name](ctx, request)
		}
	}
	return all
}

func forward[Request, Response proto.Message](rpc func(context.Context, Request) (Response, error)) call {
	return func(ctx context.Context, body []byte) (any, error) {
		var none Request
		request := none.ProtoReflect().Type().New().Interface().(Request)
		if err := protojson.Unmarshal(body, request); err != nil {
			return nil, failure.New("check what you have entered", "invalid request: %w", err)
		}
		response, err := rpc(ctx, request)
		if err != nil {
			return nil, err
		}
		return output.MessageJSON(response), nil // with empty lists and texts, so that the page need not check for them
	}
}

// closeTimeout exceeds the node's own time for closing, so that the operator learns what remains.
const closeTimeout = 90 * time.Second

// toTheEnd lets a call go on if the page is closed. Otherwise a position could stay open after its stop was cancelled.
func toTheEnd(do call) call {
	return func(ctx context.Context, body []byte) (any, error) {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), closeTimeout)
		defer cancel()
		return do(ctx, body)
	}
}

func handle[Request any](do func(context.Context, Request) (any, error)) call {
	return func(ctx context.Context, body []byte) (any, error) {
		var request Request
		if err := json.Unmarshal(body, &request); err != nil {
			return nil, failure.New("check what you have entered", "invalid request: %w", err)
		}
		return do(ctx, request)
	}
}

func ownCertificate(ctx context.Context, c *session.Client) (*x509.Certificate, error) {
	pair, err := c.Config.Certificate(ctx)
	if err != nil {
		return nil, failure.New("check certificate and key in the context file", "read your certificate: %w", err)
	}
	return x509.ParseCertificate(pair.Certificate[0])
}

func describeOperator(ctx context.Context, c *session.Client) (any, error) {
	own, err := ownCertificate(ctx, c)
	if err != nil {
		return nil, err
	}
	return map[string]string{
		"identity": certfile.Principal(own), "notAfter": own.NotAfter.Format(time.RFC3339),
		"namespace": c.Settings.Namespace, "cluster": session.ClusterLabel(c.Settings),
	}, nil
}

type factorsRequest struct {
	Changes []string `json:"changes"` // as in ProveFactorRequest
}

// offerFactors returns what the page needs for ProveFactor.
func offerFactors(ctx context.Context, c *session.Client, changes []string) (any, error) {
	own, err := ownCertificate(ctx, c)
	if err != nil {
		return nil, err
	}
	listed, err := c.Factors.ListOwnFactors(client.Linearizable(ctx), &warderv1.ListOwnFactorsRequest{})
	if err != nil {
		return nil, err
	}
	if len(listed.GetFactors()) == 0 {
		return nil, failure.New("see warder factor invite --help; for your identity provider's second factor, run warder login --fresh and restart the console",
			"a policy demands a second factor, and you have no security key or authenticator app in Warder")
	}
	var hasKey, hasApp bool
	for _, factor := range listed.GetFactors() {
		isKey := factor.GetKind() == warderv1.FactorKind_FACTOR_KIND_SECURITY_KEY
		hasKey, hasApp = hasKey || isKey, hasApp || !isKey
	}
	return map[string]any{
		"hasKey": hasKey, "hasApp": hasApp, "nonce": listed.GetNonce(),
		"challenge": challenge.Change(own.RawSubjectPublicKeyInfo, changes).Challenge(listed.GetNonce()),
	}, nil
}
