package secrets

import (
	"context"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/feature"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/secrets/consumer"
	"warder/daemon/secrets/probe"
	"warder/keystore/kv"
)

type probeService struct{ db *kv.DB }

// probeParts lets rotations ask consumers whether their programs work.
func probeParts(n *feature.Node) feature.Parts {
	own := access.Operation{
		Callers: access.Registered, Open: true, Limit: ratelimit.Write, Resolve: rpc.TargetByCaller(policy.Identity),
	}
	service := rpc.NewService[warderv1connect.ProbeServiceHandler](warderv1connect.RegisterProbeServiceHandler, probeService{n.DB},
		rpc.Rows{"OfferProbe": own, "ReportProbe": own})
	sweep := func(ctx context.Context) error { return probe.Sweep(ctx, n.DB) }
	return feature.Parts{
		Name: "probes", Services: []*rpc.Service{service},
		Jobs: []feature.Job{{Every: 10 * time.Minute, When: n.Leads, Slow: true, Run: sweep}},
	}
}

func (s probeService) OfferProbe(ctx context.Context, request *warderv1.OfferProbeRequest) (*warderv1.OfferProbeResponse, error) {
	caller := consumer.Key{Identity: rpc.CallerOf(ctx).Principal, ID: request.GetConsumer()}
	return &warderv1.OfferProbeResponse{}, s.db.Update(ctx, func(tx *kv.Tx) error { return probe.Offer(tx, caller) })
}

func (s probeService) ReportProbe(ctx context.Context, request *warderv1.ReportProbeRequest) (*warderv1.ReportProbeResponse, error) {
	caller, answer := consumer.Key{Identity: rpc.CallerOf(ctx).Principal, ID: request.GetConsumer()}, probe.Failed
	if request.GetPassed() {
		answer = probe.Passed
	}
	err := s.db.Update(ctx, func(tx *kv.Tx) error { return probe.Report(tx, caller, request.GetQuestion(), answer) })
	return &warderv1.ReportProbeResponse{}, err
}

// addQuestion tells a waiting consumer of a question that it has not got yet, or that the cluster knows of no probe.
func (p *longPoll) addQuestion(ctx context.Context, response *warderv1.WaitForSecretsResponse) error {
	return p.node.DB.View(ctx, func(tx *kv.Tx) error {
		r, found, err := probe.Find(tx, p.consumer)
		if err != nil {
			return err
		}
		if !found {
			response.LacksProbe = true
			return nil
		}
		if q := r.Question; q.ID != "" && q.ID != p.request.GetLastQuestion() && r.Answer == probe.None {
			response.Question = &warderv1.ProbeQuestion{Id: q.ID, Timeout: durationpb.New(q.Timeout), Patience: durationpb.New(q.Patience)}
		}
		return nil
	})
}
