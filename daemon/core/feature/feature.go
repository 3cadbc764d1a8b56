// Package feature defines how a capability plugs into a node. A product's constructor gets the node's shared state as a [Node], and
// returns the [Parts] of each of its features. docs/develop/adding-a-feature.md has the steps.
package feature

import (
	"context"
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/attention"
	"warder/daemon/core/custody/backup"
	"warder/daemon/core/lifecycle/diagnose"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/review"
	"warder/daemon/core/requests/rpc"
	"warder/keystore/kv"
)

// Restores lists, by the name of a feature, what finds the changes that a restore of an older backup would undo, such as revocations.
// They are not among the [Parts], because a node restores before it has any. A member does not start if one of its features is missing.
type Restores map[string][]backup.RevocationFinder

// NothingToList is the part in a restore of a feature whose older records cannot bring back a right or a key.
func NothingToList(_, _ *kv.Tx, _ func(object, change string)) error { return nil }

// Parts is what a feature adds to a node. Only Name is required. Creating the parts starts nothing: the node may be sealed, and it
// creates them again each time that it reopens its storage.
type Parts struct {
	Name           string
	Services       []*rpc.Service
	Routes         []Route
	Authenticators []access.Authenticator
	// Judges adds effects to the changes of an earlier product's RPCs, by their paths. Their rows must have a Judge.
	Judges map[string]access.Judge
	// Announce tells people about the changes that loosen. One feature has it.
	Announce rpc.Announcer
	// Loops run until the node stops. An error stops the node. Those of a product begin once the node has found the cluster migrated.
	Loops []func(context.Context) error
	// LocalLoops are like Loops, but begin at once. They must write no record until the node is ready.
	LocalLoops []func(context.Context) error
	Jobs       []Job
	Metrics    []prometheus.Collector // labels must not contain names
	// Ready returns why the node must not get requests, or nil.
	Ready func() error
	// Attention finds what needs a person.
	Attention attention.Sources
	// Status and Diagnose add other facts to "warder status" and "warder diagnose". ctx is a handler's context: see [rpc.Permits].
	Status   func(ctx context.Context, status *warderv1.GetStatusResponse)
	Diagnose func(ctx context.Context) diagnose.Findings
	// Review tells "warder policy review" about the feature's secrets.
	Review review.Source
	// HeldSecrets returns the secrets that running programs hold, so that a change can say which of them it would stop.
	HeldSecrets func(ctx context.Context) ([]HeldSecret, error)
	// HandleQuery responds to another member's [Node.Query].
	HandleQuery func(ctx context.Context, request []byte) ([]byte, error)
	// Resources lists the feature's resources, so that a policy that names a missing one gets a warning.
	Resources Resources
	// Seal removes secrets from memory when an operator seals the node.
	Seal func()
	// Close releases resources after the loops have ended.
	Close func()
}

// Resources has, for each type, the function that returns "namespace/name" of all resources.
type Resources map[policy.ResourceType]func(*kv.Tx) ([]string, error)

// Route is an HTTP endpoint on the API's address, with the time limit of requests. Its handler must get a grant from [Node.Access] before it acts.
type Route struct {
	Path    string // if it ends with a slash, the route also serves every path below it
	Handler http.Handler
}

// Routes returns a route to handler for each path.
func Routes(handler http.Handler, paths ...string) []Route {
	return rpc.ConvertAll(paths, func(path string) Route { return Route{Path: path, Handler: handler} })
}

// Job is periodic work. The jobs of all features run one after another. After an error, the job runs again at its next time.
type Job struct {
	Every time.Duration // by the node's wall clock
	When  func() bool   // such as [Node.Leads]; if it is nil, the job always runs
	Run   func(context.Context) error
	Slow  bool // it waits for HSMs or exchanges, so it runs beside the other jobs
	// AwaitWork is optional, and for slow jobs. After each run, the job rests until AwaitWork returns.
	AwaitWork func(context.Context)
}

// Slowly returns the job with Slow set.
func (j Job) Slowly() Job {
	j.Slow = true
	return j
}

// Gauge returns a metric that calls value at each scrape.
func Gauge(name, help string, value func() float64) prometheus.Collector {
	return prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: name, Help: help}, value)
}

// OneIf converts a condition to a gauge's value.
func OneIf(condition bool) float64 {
	if condition {
		return 1
	}
	return 0
}

// DownTime is how long a node may serve no requests before that is worth a message. A restart or an election takes less.
const DownTime = 45 * time.Second
