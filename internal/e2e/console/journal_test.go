//go:build e2e

package console_test

import (
	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
)

// firstEquity returns the oldest point of the bots' account. There must be a later one, because a node adds the last reading to those that are stored.
func (s scene) firstEquity() string {
	results, err := client.Service(s.Client, warderv1connect.NewJournalServiceClient).GetResults(client.Linearizable(s.t.Context()),
		&warderv1.GetResultsRequest{Namespace: "trading", Name: "grid"})
	if err != nil || len(results.GetEquity()) < 2 {
		s.t.Fatalf("the results are %v: %v", results, err)
	}
	return results.GetEquity()[0].String()
}

// seeJournal fails unless the console shows the first fill, and the cluster still has the first equity.
func (s scene) seeJournal(firstEquity string) {
	s.browser("seeFills", "trading/grid", "buy", "0.012", "50,000")
	s.browser("seeResults", "trading/grid")
	if got := s.firstEquity(); got != firstEquity {
		s.t.Fatalf("the first point is %s, and was %s", got, firstEquity)
	}
}
