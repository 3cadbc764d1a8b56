package broker

import (
	"errors"
	"slices"
	"strings"

	"warder/internal/usertext"
)

// loginSpec says how a broker answers a login with a session, which can end at any time.
type loginSpec struct {
	// Accepted and Refused read the frames that follow a connection's first login.
	Accepted expression `yaml:"accepted"`
	Refused  expression `yaml:"refused"`
	// RefusedByClosing says that the broker can also refuse that login by closing the connection.
	RefusedByClosing bool `yaml:"refused_by_closing"`
	// RefusedStatus lists the statuses with which the broker refuses a login in the opening request.
	RefusedStatus []int `yaml:"refused_status"`
}

// LoginAnswer is what a broker says about a session.
type LoginAnswer uint8

// The answers to a login.
const (
	LoginUnanswered LoginAnswer = iota
	LoginAccepted
	LoginRefused
)

func readLogin(s *loginSpec, r *rowReader) LoginAnswer {
	switch {
	case r.isTrue(&s.Refused):
		return LoginRefused
	case r.isTrue(&s.Accepted):
		return LoginAccepted
	}
	return LoginUnanswered
}

// LoginAtOpening returns what the answer to an opening request with a login says. status counts only if the connection is not open.
func (s *Stream) LoginAtOpening(isOpen bool, status int) LoginAnswer {
	switch refusals := s.socket.Incoming.Login.RefusedStatus; {
	case isOpen && len(refusals) > 0:
		return LoginAccepted
	case slices.Contains(refusals, status):
		return LoginRefused
	}
	return LoginUnanswered
}

// RefusesLoginByClosing reports whether the broker closes the connection if the session has ended.
func (s *Stream) RefusesLoginByClosing() bool { return s.socket.Incoming.Login.RefusedByClosing }

// NeedsReadyFrame reports whether the broker takes messages only after a frame with [Incoming.IsReady].
func (s *Stream) NeedsReadyFrame() bool { return s.socket.Incoming.Ready.source != "" }

// logsIn reports whether the scheme writes something that the bot has to prove with its lease.
func (s *scheme) logsIn() bool {
	return s.WalletAction != nil || slices.ContainsFunc(s.Place, func(a assignment) bool { return !a.ForCredential })
}

// hasQuotesInKey reports whether the API key is a record with quotes, as the session of Pocket Option is.
func (p *Profile) hasQuotesInKey() bool { return strings.Contains(p.LeaseKey, `"`) }

// extractSession is extractKey for a session that a person has copied from a browser.
func extractSession(text []byte) ([]byte, error) {
	if err := usertext.Check(text); err != nil {
		return nil, err
	}
	value := usertext.Trim(text)
	if last := len(value) - 1; last > 0 && value[0] == value[last] && (value[0] == '"' || value[0] == '\'') {
		value = value[1:last]
	}
	session, ok := sessionInLogin(value)
	if !ok {
		return nil, errors.New(`the value has no readable session; copy the whole message that begins with 42["auth",{"session":`)
	}
	return session, nil
}
