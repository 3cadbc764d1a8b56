package session

import (
	"time"

	"github.com/spf13/cobra"

	"warder/cli/internal/command"
	"warder/internal/slicesx"
)

// Flags are the values of the flags that every command has.
type Flags struct {
	Context, Namespace, CA, Certificate, Key, Token, TrustDomain string
	SignIn, Proof                                                string
	Endpoints                                                    []string
	Timeout                                                      time.Duration
	Linearizable, WaitForApproval                                bool
}

// These lists of global flags are for [command.Uses].
const (
	// LocalFlags apply to a command that calls only the node on this machine.
	LocalFlags = "timeout format"
	// AnonymousFlags apply to a command that calls a cluster without a certificate.
	AnonymousFlags = LocalFlags + " context endpoint ca trust-domain"
	// CertificateFlags apply to a command that calls a cluster with a certificate file, and never with a token.
	CertificateFlags = AnonymousFlags + " certificate key-file"
	// ClusterFlags are all but --namespace. They apply to a command that names no object of a namespace.
	ClusterFlags = CertificateFlags + " token sign-in proof linearizable wait-for-approval"
	// AllFlags is the default.
	AllFlags = ClusterFlags + " namespace"
)

// AddGlobalFlags adds the flags that every command accepts.
func (sess *Session) AddGlobalFlags(root *cobra.Command) {
	f := root.PersistentFlags()
	f.StringVar(&sess.Flags.Context, "context", "", "context file (default $WARDER_CONTEXT, else ~/.config/warder/context.yaml)")
	f.StringSliceVar(&sess.Flags.Endpoints, "endpoint", nil, "node to call, as https://host:port; may be repeated (default $WARDER_ENDPOINT, else the context's nodes)")
	f.StringVarP(&sess.Flags.Namespace, "namespace", "n", "", "namespace for names given without one; trading/NAME overrides it (default the context's)")
	f.StringVar(&sess.Flags.CA, "ca", "", "file with the cluster's CA certificate (default the context's)")
	f.StringVar(&sess.Flags.Certificate, "certificate", "", "file with your certificate (default the context's)")
	f.StringVar(&sess.Flags.Key, "key-file", "", "file with the private key of your certificate (default the context's)")
	f.StringVar(&sess.Flags.TrustDomain, "trust-domain", "", "SPIFFE trust domain of the cluster's nodes (default the context's)")
	f.StringVar(&sess.Flags.Token, "token", "", "token, as @file, - (stdin) or env:VARIABLE (default $WARDER_TOKEN; workloads and devices otherwise request one automatically)")
	f.StringVar(&sess.Flags.SignIn, "sign-in", "", "sign in as a workload through this issuer, such as shop/github; needs no certificate (default $WARDER_SIGN_IN)")
	f.StringVar(&sess.Flags.Proof, "proof", "", "proof of identity for --sign-in: "+proofSources+" (default $WARDER_PROOF, else github in GitHub Actions)")
	command.DurationVar(f, &sess.Flags.Timeout, "timeout", 15*time.Second, "time limit for each request to the cluster")
	f.BoolVar(&sess.Flags.Linearizable, "linearizable", false, "include every write that any node acknowledged before this read; slower, because each read needs a majority of the nodes")
	f.BoolVar(&sess.Flags.WaitForApproval, "wait-for-approval", false, "if others must approve a request, wait for them and then finish the command")
	f.StringVar(&sess.Format, "format", "table", "output format: table or json")
	command.CompleteFlagValues(root, "format", "table", "json")
	_ = root.MarkPersistentFlagFilename("context", "yaml", "yml") // the flag exists
}

// FirstGiven returns the first of some flags that the user has given, or "".
func (sess *Session) FirstGiven(flags ...string) string {
	return slicesx.First(flags, sess.Cmd.Flags().Changed)
}

// WithConfirmation makes a command ask for confirmation before it changes something, unless the user gives --yes. format completes the sentence
// "This will …" and is filled in with the command's arguments.
func (sess *Session) WithConfirmation(cmd *cobra.Command, format string) *cobra.Command {
	var yes bool
	command.AddYesFlag(cmd, &yes)
	cmd.PreRunE = func(_ *cobra.Command, args []string) error {
		values := make([]any, len(args))
		for i, arg := range args {
			values[i] = arg
		}
		return sess.ConfirmChange(yes, format, values...)
	}
	return cmd
}
