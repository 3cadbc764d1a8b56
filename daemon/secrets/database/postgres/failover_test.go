package postgres_test

import (
	"slices"
	"strings"
	"testing"

	"warder/daemon/secrets/database/engine"
	"warder/daemon/secrets/database/postgres"
	"warder/internal/testkit/memnet"
)

func TestFailoverFollowsOnlyThePromotedStandby(t *testing.T) {
	const otherData = "is not known to have the data"
	known := engine.History{System: "71", Timeline: 9}
	down, standby, promoted := stubServer{isDown: true}, stubServer{isStandby: true}, stubServer{system: "71", timeline: "0000000A"}
	for name, c := range map[string]struct {
		last                   engine.History
		primary, first, second stubServer
		refusal                string // without one, the second standby must become the primary
	}{
		"the primary is down":         {known, down, standby, promoted, ""},
		"the primary is a standby":    {known, standby, down, promoted, ""},
		"the primary shuts down":      {known, stubServer{loginError: "57P03"}, standby, promoted, ""},
		"the primary is full":         {known, stubServer{loginError: "53300"}, standby, promoted, "53300"},
		"the primary refuses a login": {known, stubServer{loginError: "28P01"}, standby, promoted, "28P01"},
		"no promotion":                {known, down, standby, standby, "connection refused"},
		"two promotions":              {known, down, promoted, promoted, "both accept writes"},
		"another system identifier":   {known, down, standby, stubServer{system: "72", timeline: "0000000A"}, otherData},
		"the same timeline":           {known, down, standby, stubServer{system: "71", timeline: "00000009"}, otherData},
		"an earlier timeline":         {known, down, standby, stubServer{system: "71", timeline: "00000008"}, otherData},
		"a hidden history":            {known, down, standby, stubServer{}, otherData},
		"no earlier history":          {engine.History{}, down, standby, promoted, otherData},
	} {
		t.Run(name, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				server, first, second := c.primary.start(t), c.first.start(t).Address, c.second.start(t).Address
				server.Standbys = []string{first, second}
				conn, err := postgres.Engine{}.ConnectToWriter(t.Context(), server, loopback(t), c.last, "password")
				if (err == nil) != (c.refusal == "") || err != nil && !strings.Contains(err.Error(), c.refusal) {
					t.Fatalf("got %v, want %q", err, c.refusal)
				}
				if err != nil {
					return
				}
				defer conn.Close()
				if got := conn.Server(); got.Address != second || !slices.Equal(got.Standbys, []string{first, server.Address}) {
					t.Errorf("the settings were %+v, and are %+v", server, got)
				}
				if conn.History() != (engine.History{System: "71", Timeline: 10}) {
					t.Errorf("the history is %+v", conn.History())
				}
			})
		})
	}
}

func TestWorkingPrimaryIsKeptBesideAPromotedStandby(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		server := stubServer{system: "71", timeline: "00000001"}.start(t)
		server.Standbys = []string{stubServer{system: "71", timeline: "00000002"}.start(t).Address}
		conn, err := postgres.Engine{}.ConnectToWriter(t.Context(), server, loopback(t), engine.History{System: "71", Timeline: 1}, "password")
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		if rivals := conn.Rivals(t.Context()); conn.Server().Address != server.Address || len(rivals) != 1 {
			t.Errorf("connected to %s with %d rivals, want %s with one", conn.Server().Address, len(rivals), server.Address)
		}
	})
}

func TestTwoNamesOfOneServerAreOne(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		one := stubServer{system: "71", timeline: "00000002", started: "1700000000.000001"}
		sibling, hosted := one, stubServer{started: one.started}
		sibling.started = "1700000000.000002"
		for name, c := range map[string]struct {
			primary, first, second stubServer
			rivals                 int
		}{
			"the primary's name has moved":     {one, one, stubServer{isStandby: true}, 0},
			"its history is hidden":            {hosted, hosted, hosted, 0},
			"a promoted standby has two names": {stubServer{isDown: true}, one, one, 0},
			"a rival has two names":            {one, sibling, sibling, 1},
			"the servers hide all":             {rivals: 2},
		} {
			server := c.primary.start(t)
			server.Standbys = []string{c.first.start(t).Address, c.second.start(t).Address}
			conn, err := postgres.Engine{}.ConnectToWriter(t.Context(), server, loopback(t), engine.History{System: "71", Timeline: 1}, "password")
			if err != nil {
				t.Errorf("%s: %v", name, err)
				continue
			}
			if got := len(conn.Rivals(t.Context())); got != c.rivals {
				t.Errorf("%s: %d rivals, want %d", name, got, c.rivals)
			}
			conn.Close()
		}
	})
}
