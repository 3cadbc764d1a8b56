// Package clustersetup is "warder setup --cluster", which turns running nodes into a cluster with recovery and backups.
// Each step first asks the nodes what exists, so a run continues where an interrupted one has stopped.
package clustersetup

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/backup"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
)

const (
	// defaultTimeout limits each request and each wait. An HSM may need minutes for a node's keys.
	defaultTimeout = 10 * time.Minute
	pollInterval   = 500 * time.Millisecond
	reportInterval = 10 * time.Second
	runAgain       = "correct this, and run the same command again"
	// globalFlags apply only with --cluster.
	callerFlags = "context endpoint ca certificate key-file token sign-in proof"
	globalFlags = callerFlags + " timeout linearizable wait-for-approval"
)

const help = `

With --cluster, the command runs on your own machine, and turns the running nodes NODE… into one cluster. It reaches each of
them with the prefix --via, which must run a command there as root or as the daemon's user. It creates the cluster, joins the
other nodes, sets up recovery, and makes and schedules backups. Your key and the shares are made on your machine, and stay there.

Repeat it after an interruption, or with a further node: it adds only what is missing. It creates no cluster if a node does not respond,
or if a node, your context or the backup destination already belongs to one. --endpoint sets the addresses in a new context. The default
of --timeout is 10m.`

// setup is one run of the command.
type setup struct {
	*session.Session
	via, socket, clusterName, operator string
	replace                            []string
	acceptWeakerKey                    bool
	recovery                           backup.RecoverySetup

	contextFile string
	nodes       []*node
	gateway     *node           // the member that gets the requests for the whole cluster
	api         *session.Client // calls the gateway with the operator's certificate
}

// result is what the command prints.
type result struct {
	ClusterID     string   `json:"clusterId"`
	Members       []string `json:"members"`
	Context       string   `json:"context"`
	RecoveryKeyID string   `json:"recoveryKeyId"`
	Shares        string   `json:"shares,omitempty"` // only if this run has put them there
	Backups       string   `json:"backups"`
	Verified      string   `json:"verifiedBackup"`
}

// AddTo adds --cluster and its flags to "warder setup".
func AddTo(sess *session.Session, cmd *cobra.Command) *cobra.Command {
	s := &setup{Session: sess}
	f := pflag.NewFlagSet("", pflag.ContinueOnError)
	f.StringVar(&s.via, "via", "", "`prefix` that runs a command on {node}; it is split into words, and no shell reads it")
	f.StringVar(&s.socket, "node-socket", command.DefaultSocket, "path of the local socket on each node; may contain {node}")
	f.StringVar(&s.clusterName, "cluster-name", "warder", "name of a new cluster")
	f.StringVar(&s.operator, "operator", "admin", "your name as its first operator")
	f.StringSliceVar(&s.replace, "replace", nil, "remove the member `NODE` if it has lost its data, and let it join again")
	f.BoolVar(&s.acceptWeakerKey, "accept-weaker-key", false, "admit nodes whose root key is shorter than those of all members")
	f.StringArrayVar(&s.recovery.Holders, "holder", nil, "holder of a share, as `NAME[=RECIPIENT]`; repeat it (default: three unencrypted shares)")
	f.IntVar(&s.recovery.Threshold, "threshold", 2, "number of shares that a recovery needs")
	f.BoolVar(&s.recovery.ExcludeHSMKeys, "exclude-hsm-keys", false, "do not make device keys with custody hsm recoverable")
	f.VisitAll(func(flag *pflag.Flag) { flag.Usage = "with --cluster: " + flag.Usage })
	cmd.Flags().AddFlagSet(f)
	isCluster := cmd.Flags().Bool("cluster", false, "set up the running nodes NODE… as one cluster, from your own machine; needs --via")

	cmd.Use += " [NODE…]"
	cmd.Short = "Set up this machine, or several running nodes, as a cluster with recovery and backups"
	cmd.Long += help
	cmd.Example += "\n  warder setup --cluster --via 'ssh {node} sudo' a.example.org b.example.org c.example.org" +
		"\n  warder setup --cluster --via 'kubectl exec -i {node} --' warder-0 warder-1 warder-2"
	oneMachine := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if err := checkMode(cmd, f, *isCluster); err != nil {
			return err
		}
		without, _ := cmd.Flags().GetStringSlice("without") // the flag exists
		if at := slices.IndexFunc(without, func(name string) bool { return name != "trading" && name != "devices" }); at >= 0 {
			return failure.New("name trading or devices", "--without: unknown product %q", without[at])
		}
		if !*isCluster {
			if name := s.FirstGiven(strings.Fields(callerFlags)...); name != "" {
				return failure.New("leave it out", "--%s needs --cluster", name)
			}
			return oneMachine(cmd, args)
		}
		return s.explain(s.run())
	}
	return command.Uses("format "+globalFlags, cmd)
}

// checkMode refuses the arguments and flags that belong to the other form of the command.
func checkMode(cmd *cobra.Command, clusterFlags *pflag.FlagSet, isCluster bool) (err error) {
	const usage = "for several nodes, write: warder setup --cluster --via 'ssh {node} sudo' NODE NODE NODE"
	if hasNodes := cmd.Flags().NArg() > 0; hasNodes != isCluster {
		err = failure.New(usage, "give both --cluster and the nodes, or neither")
	}
	cmd.LocalFlags().VisitAll(func(flag *pflag.Flag) {
		switch isClusterFlag := clusterFlags.Lookup(flag.Name) != nil; {
		case !flag.Changed, slices.Contains([]string{"cluster", "shares", "trust-domain", "without"}, flag.Name), isClusterFlag == isCluster:
		case isCluster:
			err = failure.New("leave it out; each node has its own configuration", "--%s does not apply to --cluster", flag.Name)
		default:
			err = failure.New(usage, "--%s needs --cluster", flag.Name)
		}
	})
	return err
}

func (s *setup) applyFlags() (err error) {
	if !s.Cmd.Flags().Changed("timeout") || s.Flags.Timeout <= 0 {
		s.Flags.Timeout = defaultTimeout
	}
	for _, name := range s.replace {
		if !slices.Contains(s.Args, name) {
			return failure.New("write it as in the list of nodes", "--replace names %.64q, which is not one of the nodes", name)
		}
	}
	for _, endpoint := range s.Flags.Endpoints {
		if !strings.HasPrefix(endpoint, "https://") {
			return failure.New("write https://HOST:PORT", "--endpoint is not an https address")
		}
	}
	shares := s.Cmd.Flag("shares")
	if shares.Changed && slices.Contains([]string{"", "-"}, shares.Value.String()) {
		return failure.New("name a directory, or leave the flag out", "--shares is empty or -")
	}
	if len(s.recovery.Holders) == 0 {
		s.recovery.Holders = []string{"share-1", "share-2", "share-3"}
	}
	s.contextFile, _ = s.ContextPath()
	s.recovery.Dir, err = filepath.Abs(cmp.Or(shares.Value.String(), filepath.Join(s.Home(), "warder-recovery")))
	return err
}

func (s *setup) run() error {
	defer s.closeConnections()
	if err := s.applyFlags(); err != nil {
		return err
	}
	if err := s.createClients(); err != nil {
		return err
	}
	unlock, err := s.lockContext()
	if err != nil {
		return err
	}
	defer unlock()
	steps := []func() error{s.askNodes, s.createCluster, s.connect, s.checkSettings, s.checkNewNodes, s.removeReplaced, s.joinNodes}
	for _, step := range steps {
		if err := step(); err != nil {
			return err
		}
	}
	members, err := s.awaitMembers()
	if err != nil {
		return err
	}
	if err := session.AddEndpoints(s.contextFile, session.NamesOf(members, (*warderv1.Member).GetApiAddress)); err != nil {
		return failure.New(runAgain, "add the nodes' addresses to %s: %w", s.contextFile, err)
	}
	r := result{ClusterID: s.gateway.status.GetClusterId(), Members: session.NamesOf(members, (*warderv1.Member).GetId), Context: s.contextFile}
	if r.RecoveryKeyID, r.Shares, err = backup.EnsureRecovery(s.gateway.local, s.gateway.status, s.recovery); err != nil {
		return err
	}
	if r.Backups, r.Verified, err = s.setUpBackups(r.Members); err != nil {
		return err
	}
	return s.Show(r, func(t *output.Table) {
		t.Row("cluster", r.ClusterID)
		t.Row("members", strings.Join(r.Members, " "))
		t.Row("your context", r.Context)
		t.Row("recovery key", r.RecoveryKeyID)
		t.Row("backups", r.Backups)
		t.Row("verified backup", r.Verified)
		if flags, isOurs := s.drillFlags(r); isOurs {
			t.AppendText("\nRecovery shares are in " + output.Safe(s.recovery.Dir) + ". Check them with:\n  warder recovery drill" +
				output.Escape(flags) + "\nThen move them to separate places, and delete them here.\n")
		}
	})
}

// drillFlags returns the flags of a drill with the shares in --shares, and whether those are known to belong to the cluster's key.
func (s *setup) drillFlags(r result) (flags string, isOurs bool) {
	if s.Flags.Context != "" {
		flags = " --context " + output.ShellQuote(s.contextFile)
	}
	files, _ := os.ReadDir(s.recovery.Dir) // the shares may have been moved away
	for _, file := range files {
		path := filepath.Join(s.recovery.Dir, file.Name())
		switch filepath.Ext(path) {
		case ".age":
			flags += " --share " + output.ShellQuote(path) + " --identity FILE"
		case ".txt":
			if text, _ := os.ReadFile(path); strings.Contains(string(text), "key ID: "+r.RecoveryKeyID) {
				flags, isOurs = flags+" --share "+output.ShellQuote(path), true
			}
		}
	}
	return flags, isOurs || r.Shares != ""
}

// explain replaces the advice of errors that assume a direct connection to a node.
func (s *setup) explain(err error) error {
	if err != nil && s.Context().Err() != nil {
		return failure.New("run the same command again: it continues", "the set-up was interrupted")
	}
	remote, ok := errors.AsType[*client.Error](err)
	if !ok || remote.Incident != "" {
		return err
	}
	for _, n := range s.nodes {
		if cause := n.dialer.Err(); cause != nil {
			return failure.New("check that the node runs, that --via reaches it as root or as the daemon's user, and --node-socket",
				"cannot reach %s: %w", n.name, cause)
		}
	}
	if client.Reason(err) == warderv1.Reason_REASON_UNSPECIFIED || errors.Is(err, client.ErrUnreachable) || errors.Is(err, client.ErrOutcomeUnknown) {
		return failure.New("check that --via passes stdin on, as kubectl exec does with -i; then run the same command again",
			"the connection to %s has failed: %s", filepath.Base(remote.Endpoint), failure.Summary(err))
	}
	return err
}

// await repeats check until nothing is pending, and says what it waits for.
func (s *setup) await(limit time.Duration, check func(context.Context) (pending string, err error)) error {
	deadline, report := time.Now().Add(limit), time.Now().Add(2*time.Second)
	for {
		pending, err := check(s.Context())
		if err != nil || pending == "" {
			return err
		}
		if time.Now().After(report) {
			s.Notice("waiting: " + pending)
			report = time.Now().Add(reportInterval)
		}
		if time.Now().After(deadline) || session.Sleep(s.Context(), pollInterval) != nil {
			return failure.New(runAgain, "%s", pending)
		}
	}
}
