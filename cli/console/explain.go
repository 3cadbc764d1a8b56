package console

import (
	"context"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/access"
	"warder/cli/internal/audit"
	"warder/cli/internal/failure"
	"warder/cli/internal/output"
)

// deniedRequest names the audit record of a request that the policies have denied.
type deniedRequest struct {
	Request string
	Time    time.Time
}

// explainDenial tests a denied request against the present policies, like "warder policy explain".
func (c *cluster) explainDenial(ctx context.Context, r deniedRequest) (any, error) {
	var denied *warderv1.AuditRecord
	query := &warderv1.SearchAuditRequest{
		RequestId: r.Request, Since: timestamppb.New(r.Time), Until: timestamppb.New(r.Time.Add(time.Second)),
	}
	err := audit.SearchNodes(ctx, c.client(), query, func(entry *warderv1.TailAuditResponse) error {
		if denied == nil { // later records continue the first one
			denied = entry.GetRecord()
		}
		return nil
	})
	if denied == nil && err != nil { // an error of another node does not matter
		return nil, err
	}
	if denied == nil {
		return nil, failure.New("search again", "no node has a record of the request %s", r.Request)
	}
	explanation, err := access.RetestRequest(ctx, c.client(), denied)
	return output.MessageJSON(explanation), err
}
