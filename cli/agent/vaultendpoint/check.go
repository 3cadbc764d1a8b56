package vaultendpoint

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"warder/cli/agent/vaultaudit"
	"warder/cli/internal/failure"
)

// This file says what would become of the requests in Vault's audit log. It sends each to an endpoint that does not listen, and
// whose calls to the cluster are only authorized: see checkreplay.go and checknode.go.

// These bound the memory of a check.
const (
	maxCheckedRoles = 10_000
	maxFailures     = 10_000 // that a report names
	maxVerdicts     = 50_000
)

// Outcome is what becomes of a request at the endpoint.
type Outcome string

// The outcomes.
const (
	Works   Outcome = "works"
	Denied  Outcome = "denied"
	Missing Outcome = "missing" // Warder lacks the secret, key or role
	NoRoute Outcome = "no route"
)

// verdict is an outcome, with the cause of a failure and the step that mends it.
type verdict struct {
	Outcome Outcome `json:"outcome"`
	Cause   string  `json:"cause"`
	Step    string  `json:"step"`
}

// Report is the result of [Check].
type Report struct {
	Roles   []*RoleReport      `json:"roles"`
	Skipped vaultaudit.Skipped `json:"skipped"`
	// Unnamed counts the failing requests for which the roles' lists had no room.
	Unnamed int `json:"unnamed"`
}

// RoleReport is about the requests of one role.
type RoleReport struct {
	Role     string          `json:"role"` // MOUNT/NAME
	Requests map[Outcome]int `json:"requests"`
	Failures []*Failure      `json:"failures"`

	failures map[Failure]*Failure // by their values without a count
}

// Failure counts the requests with one operation and path that would fail.
type Failure struct {
	verdict
	Operation string `json:"operation"`
	Path      string `json:"path"`
	Count     int    `json:"count"`
}

type checker struct {
	*replayer
	report   Report
	roles    map[string]*RoleReport
	failures int
	verdicts *vaultaudit.Recent[verdict]
	// written has the secrets that the log's roles have stored. A replay stores nothing, so it does not find them.
	written *vaultaudit.Recent[bool]
}

// Check judges the requests that Vault has served for roles, by their paths and operations. It changes nothing.
// config.Cluster has the identity of an operator.
func Check(ctx context.Context, config Config, log io.Reader) (*Report, error) {
	replays, err := newReplayer(ctx, config)
	if err != nil {
		return nil, err
	}
	defer replays.endpoint.auth.cluster.Close()
	c := &checker{
		replayer: replays, roles: map[string]*RoleReport{},
		verdicts: vaultaudit.NewRecent[verdict](maxVerdicts), written: vaultaudit.NewRecent[bool](maxVerdicts),
	}
	mounts := slices.Collect(maps.Keys(config.Logins))
	c.report.Skipped, err = vaultaudit.Read(log, mounts, func(request vaultaudit.Request) error { return c.add(ctx, request) })
	c.report.Roles = slices.SortedFunc(maps.Values(c.roles), func(a, b *RoleReport) int { return cmp.Compare(a.Role, b.Role) })
	for _, role := range c.report.Roles {
		slices.SortFunc(role.Failures, func(a, b *Failure) int {
			return slices.Compare([]string{a.Step, a.Cause, a.Path, a.Operation}, []string{b.Step, b.Cause, b.Path, b.Operation})
		})
	}
	return &c.report, err
}

func (c *checker) add(ctx context.Context, request vaultaudit.Request) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	name := request.Role.Mount + "/" + request.Role.Name
	if c.roles[name] == nil {
		if len(c.roles) == maxCheckedRoles {
			return failure.New("split the log", "the log has more than %d roles", maxCheckedRoles)
		}
		c.roles[name] = &RoleReport{
			Role: name, Requests: map[Outcome]int{Works: 0, Denied: 0, Missing: 0, NoRoute: 0},
			Failures: []*Failure{}, failures: map[Failure]*Failure{},
		}
		if !request.IsLogin { // the token's login is older than the log, and its program will need a new one
			login := vaultaudit.Request{
				Role: request.Role, Namespace: request.Namespace, Operation: "update", Path: "auth/" + request.Role.Mount + "/login", IsLogin: true,
			}
			found, err := c.judge(ctx, login)
			if err != nil {
				return err
			}
			if found.Outcome != Works {
				c.count(c.roles[name], login, found)
			}
		}
	}
	found, err := c.judge(ctx, request)
	if err == nil {
		c.count(c.roles[name], request, found)
	}
	return err
}

func (c *checker) judge(ctx context.Context, request vaultaudit.Request) (found verdict, err error) {
	request = withoutLeaseInPath(request)
	secret := request.Namespace + secretIn(request.Path)
	_, isWritten := c.written.Get(secret)
	key := fmt.Sprintln(request.Role, request.Operation, request.Namespace, request.Path, leasePath(request),
		request.IsWrapped, request.IsFound, isWritten, request.IsByChild, request.Options, request.Version, request.Fields)
	found, isKnown := c.verdicts.Get(key)
	if !isKnown {
		if found, err = c.replay(ctx, request, isWritten); err != nil {
			return verdict{}, err
		}
		c.verdicts.Put(key, found)
	}
	if request.Engine == "kv" && request.Operation == "create" && found.Outcome == Works {
		c.written.Put(secret, true)
	}
	return found, nil
}

// secretIn returns the same text for the paths of a secret's data and its metadata.
func secretIn(path string) string {
	return strings.NewReplacer("/data/", "/", "/metadata/", "/", "/subkeys/", "/").Replace(path)
}

func (c *checker) count(role *RoleReport, request vaultaudit.Request, found verdict) {
	role.Requests[found.Outcome]++
	if found.Outcome == Works {
		return
	}
	key := Failure{verdict: found, Operation: request.Operation, Path: request.Namespace + withoutLeaseInPath(request).Path}
	if role.failures[key] == nil {
		if c.failures == maxFailures {
			c.report.Unnamed++
			return
		}
		c.failures++
		role.failures[key] = new(key)
		role.Failures = append(role.Failures, role.failures[key])
	}
	role.failures[key].Count++
}
