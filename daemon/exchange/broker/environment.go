package broker

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"warder/daemon/core/problem"
)

// ErrEnvironment means that a broker has no such environment, or that a request belongs to another environment than its credential.
var ErrEnvironment = problem.Public(problem.InvalidArgument, "wrong environment")

// Environment is an installation of a broker with its own accounts and keys, such as a regional site or a demo.
type Environment struct {
	Name  string   `yaml:"name"`
	Hosts []string `yaml:"hosts"`
	// Replace maps hosts of the default environment to those that serve the same requests here.
	Replace map[string]string `yaml:"replace"`
	// Headers select the environment at a host that serves several.
	Headers map[string]string `yaml:"headers"`
	// WithoutPaths lists the paths of Warder's own requests that do not exist here.
	WithoutPaths []pathPattern `yaml:"without_paths"`
}

// DefaultEnvironment returns the broker's first environment, or nil if the profile has no hosts.
func (p *Profile) DefaultEnvironment() *Environment {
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
func (p *Profile) Environment(name string) (*Environment, error) {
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
func (c *Call) IsIn(e *Environment) bool {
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

func (c *Call) hasHeadersOf(e *Environment) bool {
	for name, value := range e.Headers {
		if c.request.header.Get(name) != value {
			return false
		}
	}
	return true
}

// Environments returns the environments that the request can go to.
func (c *Call) Environments() (reached []*Environment) {
	for i := range c.profile.Environments {
		if e := &c.profile.Environments[i]; c.IsIn(e) {
			reached = append(reached, e)
		}
	}
	return reached
}

// Address says in words how a client reaches the environment.
func (e *Environment) Address() string {
	const maxHosts = 3
	address := strings.Join(e.Hosts[:min(len(e.Hosts), maxHosts)], ", ")
	if len(e.Hosts) > maxHosts {
		address += " or another of its hosts"
	}
	for _, line := range e.HeaderLines() {
		address += " with the header " + line
	}
	return address
}

// HeaderLines returns the environment's headers as "name: value", sorted.
func (e *Environment) HeaderLines() (lines []string) {
	for _, name := range slices.Sorted(maps.Keys(e.Headers)) {
		lines = append(lines, name+": "+e.Headers[name])
	}
	return lines
}

// hostFor returns the host that serves a request of the default environment here, or "" if the request does not exist here.
func (e *Environment) hostFor(host, path string) string {
	segments := strings.Split(strings.TrimPrefix(path, "/"), "/")
	if slices.ContainsFunc(e.WithoutPaths, func(pattern pathPattern) bool { return pattern.matches(segments) }) {
		return ""
	}
	if replaced := e.Replace[host]; replaced != "" || !slices.Contains(e.Hosts, host) {
		return replaced
	}
	return host
}

// compileEnvironments checks the environments. A profile that lists none gets one with all its hosts.
func (p *Profile) compileEnvironments() error {
	if len(p.Environments) == 0 {
		p.Environments = []Environment{{Name: "production", Hosts: p.Hosts}}
	}
	var hosts []string
	for i, e := range p.Environments {
		if !profileName.MatchString(e.Name) || slices.Index(p.EnvironmentNames(), e.Name) != i || len(e.Hosts) == 0 {
			return fmt.Errorf("entry %d needs hosts, and a unique name of a-z, 0-9 and single hyphens", i+1)
		}
		if err := (&match{Hosts: e.Hosts}).check(p); err != nil {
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
