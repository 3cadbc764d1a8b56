package botagent

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/agent/child"
	"warder/cli/internal/failure"
	"warder/cli/internal/input"
	"warder/cli/internal/settings"
	"warder/internal/lazy"
)

// This file has the flag --env of "warder agent run".

var placeholder = lazy.Regexp(`\{[a-z0-9_]+\}`)

const agentPlaceholder = "{agent}"

// CheckVariables checks the form of the variables.
func (b Bot) CheckVariables() error {
	for _, variable := range b.Variables {
		name, _, hasText := strings.Cut(variable, "=")
		if !hasText || !child.IsVariableName(name) {
			return failure.New("write NAME=TEXT, for example --env 'KEY={api_key}'", "--env needs the name of a variable, and a text")
		}
	}
	return nil
}

// needsLease reports whether a variable names a field of a lease.
func (b Bot) needsLease() bool {
	return slices.ContainsFunc(b.Variables, func(variable string) bool {
		return placeholder().MatchString(strings.ReplaceAll(variable, agentPlaceholder, ""))
	})
}

// createLease returns the fields of a new lease for a bot's credential.
func createLease(ctx context.Context, c *client.Client, bot settings.BotFile, ttl time.Duration) (map[string]string, error) {
	if bot.Credential == "" {
		return nil, failure.New(`use a context that "warder bot add" has written`,
			"--env needs a lease, but no %s beside the context names its credential", settings.BotFileName)
	}
	request := &warderv1.CreateLeaseRequest{Ttl: durationpb.New(ttl), KeyType: bot.KeyType}
	request.Namespace, request.Name = input.SplitName(bot.Credential, "")
	lease, err := c.Leases.CreateLease(ctx, request)
	if err != nil {
		return nil, fmt.Errorf("create a lease for %s: %w", bot.Credential, err)
	}
	fields := map[string]string{}
	for _, field := range lease.GetFields() {
		fields[field.GetName()] = string(field.GetValue())
	}
	return fields, nil
}

// fillTemplates returns the variables without placeholders.
func fillTemplates(variables []string, agent string, lease map[string]string) (filled []string, err error) {
	values := map[string]string{agentPlaceholder: agent}
	for name, value := range lease {
		values["{"+name+"}"] = value
	}
	for _, variable := range variables {
		for _, name := range placeholder().FindAllString(variable, -1) {
			if _, isKnown := values[name]; !isKnown {
				return nil, failure.New("use "+strings.Join(slices.Sorted(maps.Keys(values)), ", "), "--env: the lease has no field %s", name)
			}
		}
		filled = append(filled, placeholder().ReplaceAllStringFunc(variable, func(name string) string { return values[name] }))
	}
	return filled, nil
}
