package access

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cedar-policy/cedar-go/types"
	"github.com/spf13/cobra"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/certfile"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/input"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
	"warder/internal/lazy"
	"warder/internal/protection"
)

// This file stores the one policy that protects all changes that loosen.

const protectionQuestion = "A program of your user, such as a model with a shell, can use your key to raise a limit or read a secret.\n" +
	"With a second factor, each service that reads secrets needs an exemption from warder policy protect --except.\n" +
	"Demand a second factor for each such change? Halts and exits never wait for it. [y/N] "

// protectOptions has the options of the policy. The zero value demands a second factor from everybody.
type protectOptions struct {
	approvals int
	exempt    []types.EntityUID
	yes       bool
}

var exceptedName = lazy.Regexp(`^((workload|group):[a-z0-9-]+/|namespace:)[a-z0-9-]+$`)

// except lets some workloads go on reading secrets.
func (p *protectOptions) except(who string) error {
	if !exceptedName().MatchString(who) {
		return failure.New("write it like workload:shop/web, group:shop/apps or namespace:shop", "invalid --except %q", who)
	}
	kind, name, _ := strings.Cut(who, ":")
	p.exempt = append(p.exempt, types.NewEntityUID(types.EntityType(strings.ToUpper(kind[:1])+kind[1:]), types.String(name)))
	return nil
}

func (p *protectOptions) request() *warderv1.PutPolicyRequest {
	text := protection.Text(p.approvals, p.exempt)
	return &warderv1.PutPolicyRequest{Namespace: protection.Namespace, Name: protection.Name, Text: text, ExpectedRevision: new(uint64)}
}

func newPolicyProtectCmd(sess *session.Session) *cobra.Command {
	var options protectOptions
	var excepted []string
	var useApp, update bool
	cmd := &cobra.Command{
		Use:   "protect",
		Short: "Require a second factor for risky changes, and for reading secrets",
		Long: `Turn on step-up MFA by storing the policy system/confirm-changes. Every caller then needs a second factor to widen access, raise
a risk limit, weaken monitoring, reveal a secret, or permanently destroy a key or a secret. Commands show the change before they prompt.
Trading halts, revocations and orders that close positions need no confirmation.

Programs cannot use MFA, so those that read secrets stop within seconds unless --except exempts them. The command lists them first, and
asks for confirmation; for those that run now, it needs --stop-programs. If the policy exists, --except adds
to its exemptions. See docs/guides/changes.md.

If you have no factor yet, run the command as root on a node, with --socket and your own --context. It then adds your first factor.`,
		Example: `  warder policy protect
  warder policy protect --except group:shop/apps
  warder policy protect --approvals 1
  sudo warder policy protect --totp --context ~/.config/warder/context.yaml \
      --socket ` + command.DefaultSocket,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if cmd.Flags().Changed("approvals") && options.approvals < 1 {
				return failure.New("give a number from 1 to 16", "--approvals is %d", options.approvals)
			}
			for _, who := range excepted {
				if err := options.except(who); err != nil {
					return err
				}
			}
			isRoot := cmd.Flags().Changed("socket")
			dial := sess.Dial
			if isRoot {
				dial = sess.DialSocket
			}
			return session.Run(dial, func(c *session.Client) error {
				show := func(reply *warderv1.PutPolicyResponse, err error) error {
					return c.ShowResponse(reply, err, func(t *output.Table) { t.Row("policy", output.FullName(protection.Namespace, protection.Name)) })
				}
				if update {
					return show(updateProtection(c))
				}
				if isRoot && options.approvals == 0 {
					if err := addFirstFactor(c, func() bool { return useApp }); err != nil {
						return err
					}
				}
				if !isRoot && options.approvals == 0 && lacksFactor(c) && isUnprotected(c) {
					return failure.Refusal("run on the node's machine: "+commandForRoot(c), "you have no second factor, so the policy would lock you out")
				}
				return show(storeProtection(c, options))
			})(cmd, nil)
		},
	}
	cmd.Flags().IntVar(&options.approvals, "approvals", 0, "require this many approvals by other operators instead")
	cmd.Flags().BoolVar(&useApp, "totp", false, "with --socket: add an authenticator app instead of a security key")
	cmd.Flags().BoolVar(&update, "update", false, "also protect against permanent destruction; keeps the exemptions")
	cmd.Flags().StringArrayVar(&excepted, "except", nil,
		"let these `workloads` keep reading secrets: workload:shop/web, group:shop/apps or namespace:shop; can be repeated")
	command.AddYesFlag(cmd, &options.yes)
	session.AddStopProgramsFlag(cmd, new(bool))
	cmd.MarkFlagsMutuallyExclusive("except", "update")
	cmd.MarkFlagsMutuallyExclusive("approvals", "totp", "update")
	return cmd
}

func readProtection(c *session.Client) (*warderv1.Policy, error) {
	request := &warderv1.GetPolicyRequest{Namespace: protection.Namespace, Name: protection.Name}
	stored, err := c.Policies.GetPolicy(client.Linearizable(c.Context()), request)
	return stored.GetPolicy(), err
}

func updateProtection(c *session.Client) (*warderv1.PutPolicyResponse, error) {
	stored, err := readProtection(c)
	if err != nil {
		return nil, failure.WithHint(err, client.ErrNotFound, "run the command without --update")
	}
	return extendProtection(c, stored, nil)
}

// extendProtection gives a stored policy today's condition, and the exemptions that it lacks.
func extendProtection(c *session.Client, stored *warderv1.Policy, exempt []types.EntityUID) (*warderv1.PutPolicyResponse, error) {
	text, ok := protection.Parse(stored.GetText()).Extend(exempt)
	if !ok {
		return nil, failure.Refusal("edit it with warder policy show and put; docs/guides/changes.md has the conditions",
			"the policy has a condition or a comment of your own")
	}
	if text == stored.GetText() {
		return &warderv1.PutPolicyResponse{Policy: stored}, nil
	}
	request := new(protectOptions).request()
	request.Text, request.ExpectedRevision = text, new(stored.GetRevision())
	return c.Policies.PutPolicy(c.Context(), request)
}

// storeProtection never replaces a policy of that name, which may have exemptions.
func storeProtection(c *session.Client, options protectOptions) (*warderv1.PutPolicyResponse, error) {
	if stored, err := readProtection(c); err == nil {
		isSame, hasExemptions := protection.Parse(stored.GetText()).Demands(options.approvals)
		if !isSame || (hasExemptions && len(options.exempt) == 0) {
			return nil, failure.Refusal("change it with: warder policy put", "the policy %s/%s exists with another text",
				protection.Namespace, protection.Name)
		}
		return extendProtection(c, stored, options.exempt)
	}
	const hint = "exempt them with --except; if you mean to stop them, add --stop-programs"
	if err := c.CheckProgramsGoOn(options.request(), c.AcceptsStops(), hint); err != nil {
		return nil, err
	}
	if err := confirmInterruptions(c, options); err != nil {
		return nil, err
	}
	return c.Policies.PutPolicy(c.Context(), options.request())
}

// confirmInterruptions asks before the policy stops programs.
func confirmInterruptions(c *session.Client, options protectOptions) error {
	var effects []string
	verdict := c.DryRun(options.request())
	if verdict == nil {
		effects = append(effects, "may stop programs, which the node has not named")
	}
	for _, e := range verdict.GetEffects() {
		if e.GetKind() == warderv1.EffectKind_EFFECT_KIND_INTERRUPTS {
			effects = append(effects, e.GetText())
		}
	}
	if len(effects) == 0 {
		return nil
	}
	const question = "stop the programs that read secrets, unless --except covers them: the policy %s"
	return c.Confirm(options.yes, question, strings.Join(effects, ", and "))
}

// addFirstFactor makes sure that the context's operator has a factor, so that the policy cannot lock that person out. root is a client
// for the node's socket.
func addFirstFactor(root *session.Client, useApp func() bool) error {
	own, err := certfile.Read(root.Settings.Certificate)
	if err != nil {
		return failure.New("add --context with your own context file", "root needs to know whose factor will confirm changes: %w", err)
	}
	operator, err := input.ParsePrincipal(certfile.Principal(own), "")
	if err != nil {
		return err
	}
	ctx := root.Context()
	if has, err := root.Factors.ListFactors(ctx, &warderv1.ListFactorsRequest{Principal: operator}); err != nil || len(has.GetFactors()) > 0 {
		return err
	}
	isApp := useApp()
	invitation, err := root.Factors.CreateInvitation(ctx, &warderv1.CreateInvitationRequest{Principal: operator, Ttl: durationpb.New(time.Hour)})
	if err != nil {
		return err
	}
	c, err := dialWithoutCertificate(root.Session)
	if err != nil {
		return err
	}
	defer c.Close()
	added, err := redeemInvitation(ctx, c, &warderv1.AddFactorRequest{Token: invitation.GetToken()}, isApp)
	if err == nil && isApp {
		root.Logf("Your password for the app's codes: %s\nSave it now, and not on this machine: Warder cannot show it again.", added.GetPassword())
	}
	return err
}

// askYes asks a question to which the default answer is no.
func askYes(sess *session.Session, question string) bool {
	_, _ = fmt.Fprint(sess.Stderr, question)
	return slices.Contains([]string{"y", "yes"}, strings.ToLower(sess.ReadAnswer()))
}

// OfferProtectionAsRoot asks at a terminal whether to store the policy, and adds a factor for it. root is a client for the node's socket,
// with the owner's context.
func OfferProtectionAsRoot(root *session.Client) error {
	if !input.IsTerminal(root.Stdin) || root.JSON() || !isUnprotected(root) || !askYes(root.Session, "\n"+protectionQuestion) {
		return root.CheckInterrupted()
	}
	useApp := func() bool {
		return !askYes(root.Session, "Use a security key, in a browser on this machine? Otherwise you need an authenticator app. [y/N] ")
	}
	if err := addFirstFactor(root, useApp); err != nil {
		return err
	}
	_, err := storeProtection(root, protectOptions{})
	return err
}

func lacksFactor(c *session.Client) bool {
	own, err := c.Factors.ListOwnFactors(c.Context(), &warderv1.ListOwnFactorsRequest{})
	return err == nil && len(own.GetFactors()) == 0
}

// commandForRoot returns the command that adds the user's first factor, and stores the policy.
func commandForRoot(c *session.Client) string {
	path, _ := c.ContextPath()
	return fmt.Sprintf("sudo warder policy protect --totp --context %s --socket %s", output.Safe(path), command.DefaultSocket)
}

func isUnprotected(root *session.Client) bool {
	_, err := root.Policies.GetPolicy(root.Context(), &warderv1.GetPolicyRequest{Namespace: protection.Namespace, Name: protection.Name})
	return errors.Is(err, client.ErrNotFound)
}

// OfferProtection offers the policy at a terminal, if its user may store it, and could send a request that loosens without any further step.
func OfferProtection(c *session.Client, loosening proto.Message) error {
	if !input.IsTerminal(c.Stdin) || c.JSON() {
		return nil
	}
	verdict := c.DryRun(loosening)
	isUnguarded := verdict != nil && verdict.GetSecondFactorWithin() == nil && len(verdict.GetApprovals()) == 0
	if !isUnguarded || c.DryRun(new(protectOptions).request()) == nil {
		return nil
	}
	if lacksFactor(c) {
		c.Logf("\nA program of your user can use your key to raise this limit. To demand a second factor for that, run on the node's machine:\n"+
			"  %s", commandForRoot(c))
	} else if c.HasPastedCommands() {
		c.Logf("\nA program of your user can use your key to raise this limit. To demand a second factor for that, run: warder policy protect")
	} else if askYes(c.Session, "\n"+protectionQuestion) {
		if _, err := storeProtection(c, protectOptions{}); err != nil {
			return failure.Refusal("run warder policy protect", "all else is done, but the policy was not stored: %s", failure.Summary(err))
		}
	}
	return nil
}
