package broker

import (
	"fmt"
	"slices"
	"strings"

	"warder/daemon/core/base/problem"
	"warder/daemon/exchange/syntax"
	"warder/daemon/exchange/wire"
)

// ErrEnvironment means that a broker has no such environment, or that a request belongs to another environment than its credential.
var ErrEnvironment = problem.Public(problem.InvalidArgument, "wrong environment")

// DefaultEnvironment returns the broker's first environment, or nil if the profile has no hosts.
func (p *Profile) DefaultEnvironment() *wire.Environment {
	if len(p.Environments) == 0 {
		return nil
	}
	return &p.Environments[0]
}

// EnvironmentNames returns the names of the broker's environments. The first is the default.
func (p *Profile) EnvironmentNames() []string {
	names := make([]string, len(p.Environments))
	for i := range p.Environments {
		names[i] = p.Environments[i].Name
	}
	return names
}

// Environment returns the environment with a name, or [ErrEnvironment] with the names that exist.
func (p *Profile) Environment(name string) (*wire.Environment, error) {
	names := p.EnvironmentNames()
	if i := slices.Index(names, name); i >= 0 {
		return &p.Environments[i], nil
	}
	if len(names) == 0 {
		return nil, fmt.Errorf("%w: the profile %s has no environments", ErrEnvironment, p.Name)
	}
	return nil, fmt.Errorf("%w: %s has no environment %q; use one of: %s", ErrEnvironment, p.Title, name, strings.Join(names, ", "))
}

// IsIn reports whether the request goes to an environment. Some hosts, such as those for market data, belong to several.
func (c *Call) IsIn(e *wire.Environment) bool {
	if !slices.Contains(e.Hosts, c.Host()) {
		return false
	}
	if len(e.Headers) > 0 {
		return c.hasHeadersOf(e)
	}
	for i := range c.profile.Environments {
		if other := &c.profile.Environments[i]; len(other.Headers) > 0 && slices.Contains(other.Hosts, c.Host()) && c.hasHeadersOf(other) {
			return false
		}
	}
	return true
}

func (c *Call) hasHeadersOf(e *wire.Environment) bool {
	for name, value := range e.Headers {
		if c.request.Header.Get(name) != value {
			return false
		}
	}
	return true
}

// Environments returns the environments that the request can go to.
func (c *Call) Environments() (reached []*wire.Environment) {
	for i := range c.profile.Environments {
		if e := &c.profile.Environments[i]; c.IsIn(e) {
			reached = append(reached, e)
		}
	}
	return reached
}

// compileEnvironments checks the environments. A profile that lists none gets one with all its hosts.
func (p *Profile) compileEnvironments() error {
	if len(p.Environments) == 0 {
		p.Environments = []wire.Environment{{Name: "production", Hosts: p.Hosts}}
	}
	var hosts []string
	for i, e := range p.Environments {
		if !syntax.Name().MatchString(e.Name) || slices.Index(p.EnvironmentNames(), e.Name) != i || len(e.Hosts) == 0 {
			return fmt.Errorf("entry %d needs hosts, and a unique name of a-z, 0-9 and single hyphens", i+1)
		}
		if err := (&Match{Hosts: e.Hosts}).check(p); err != nil {
			return fmt.Errorf("%s: %w", e.Name, err)
		}
		for from, to := range e.Replace {
			if !slices.Contains(p.Environments[0].Hosts, from) || !slices.Contains(e.Hosts, to) {
				return fmt.Errorf("%s: replace must map a host of the first environment to one of its own, not %s to %s", e.Name, from, to)
			}
		}
		hosts = append(hosts, e.Hosts...)
	}
	for _, host := range p.Hosts {
		if !slices.Contains(hosts, host) {
			return fmt.Errorf("the host %s belongs to no environment", host)
		}
	}
	return nil
}
