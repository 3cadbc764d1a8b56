package client

import (
	"context"
	"sync/atomic"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/internal/wait"
)

// prober gets what the waiting request learns about probes.
type prober struct {
	question  atomic.Pointer[warderv1.ProbeQuestion] // the latest one, until an attempt begins
	mustOffer atomic.Bool
	changed   chan struct{}
}

// RunProbes lets the cluster ask whether the program works, until ctx ends. Call it once, beside [SecretStore.Run].
//
// Before a rotation revokes a database's old login, it locks that login for some seconds, and asks. If the program fails only then,
// the rotation keeps the login. So probe should query the database as the program does. It must return when its context ends.
// RunProbes sends one request at its start, and further ones only when it is asked.
func (s *SecretStore) RunProbes(ctx context.Context, probe func(context.Context) error) {
	p := &prober{changed: make(chan struct{}, 1)}
	p.mustOffer.Store(s.usage.hasTags.Load())
	wait.Wake(p.changed)
	s.prober.Store(p)
	service := Service(s.client, warderv1connect.NewProbeServiceClient)
	calls := s.usage.patiently(WithoutToken(ctx))
	wait.OnEach(ctx, p.changed, func() {
		if p.mustOffer.Swap(false) {
			// The cluster takes offers only from consumers that it knows. After a failure, it says that it lacks the offer.
			s.usage.report(ctx)
			_, _ = service.OfferProbe(calls, &warderv1.OfferProbeRequest{Consumer: s.usage.id})
		}
		if question := p.question.Swap(nil); question != nil {
			answer := &warderv1.ReportProbeRequest{Consumer: s.usage.id, Question: question.GetId()}
			answer.Passed = p.passes(ctx, question, probe)
			_, _ = service.ReportProbe(calls, answer) // without an answer, the rotation asks again later
		}
	})
}

// passes repeats the probe as long as the question allows, or until the next question has come.
func (p *prober) passes(ctx context.Context, question *warderv1.ProbeQuestion, probe func(context.Context) error) bool {
	end := time.Now().Add(question.GetPatience().AsDuration())
	for {
		attempt, cancel := context.WithTimeout(ctx, question.GetTimeout().AsDuration())
		err := probe(attempt)
		cancel()
		if err == nil {
			return true
		}
		if !time.Now().Before(end) || p.question.Load() != nil || wait.Sleep(ctx, time.Second) != nil {
			return false
		}
	}
}

// passToProber hands on a response's news about probes. response may be nil.
func (r *refresher) passToProber(response *warderv1.WaitForSecretsResponse) {
	question, p := response.GetQuestion(), r.prober.Load()
	if question != nil {
		r.lastQuestion = question.GetId()
	}
	if p == nil {
		return
	}
	if question != nil {
		p.question.Store(question)
	}
	if response.GetLacksProbe() {
		p.mustOffer.Store(true)
	}
	wait.Wake(p.changed)
}
