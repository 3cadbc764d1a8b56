package apply

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/input"
	"warder/cli/internal/output"
	"warder/cli/internal/review"
	"warder/cli/internal/session"
)

// exitDrift is the exit code of --check if the cluster differs from the folder.
const exitDrift = 3

type applyOptions struct{ dryRun, check, prune, acceptRisks, stopPrograms, yes bool }

// NewApplyCmd returns "warder apply".
func NewApplyCmd(sess *session.Session) *cobra.Command {
	var o applyOptions
	cmd := &cobra.Command{
		Use:   "apply FOLDER",
		Short: "Make identities, policies, issuers, signers, limits and device profiles match a folder",
		Long: `Show how the cluster differs from a folder of files, ask, and then change the cluster. "warder export" writes such a folder. It has a
subfolder for each namespace, with one file for each object:

  operators/NAME.yaml, workloads/NAME.yaml, devices/NAME.yaml
  policies/NAME.cedar
  issuers/NAME.yaml
  links/ISSUER.operator.NAMESPACE.NAME.yaml
  limits/CREDENTIAL.yaml, limits/CREDENTIAL.workload.NAMESPACE.NAME.yaml
  device-profiles/NAME.yaml
  signers/NAME.yaml
  database-roles/NAME.yaml
  sources/SECRET.yaml

A workload's links are a line of its file, such as: links: {k8s: "system:serviceaccount:shop:web"}
FOLDER can also be the subfolder of your own namespace. A name can end in .yml too. The command skips hidden files, Markdown, and
leftovers such as web.yaml~ and Thumbs.db.

A node checks the whole plan before the first change, and says what each change risks. It refuses changes that would lock you out. One
approval covers the plan. The command undoes no "identity disable", "secret disallow" or halt. If the plan is refused or needs an
approval, the exit code is 2; repeat the command to continue. See docs/guides/apply.md.`,
		Example: `  warder apply config --dry-run
  warder apply config --prune --yes --wait-for-approval`,
		RunE: sess.Call(func(c *session.Client) error {
			return newCluster(c).apply(client.Linearizable(c.Context()), c.Args[0], o)
		}),
	}
	f := cmd.Flags()
	f.BoolVar(&o.dryRun, "dry-run", false, "only show the difference, and let a node check it")
	f.BoolVar(&o.check, "check", false, "only compare; the exit code is 3 if there is a difference, or something for --prune to remove")
	f.BoolVar(&o.prune, "prune", false, "in the folder's namespaces, delete the objects that have no file; identities are disabled instead")
	f.BoolVar(&o.acceptRisks, "accept-risks", false, "also make the changes that are shown with a risk, such as removing a bound of a limit")
	session.AddStopProgramsFlag(cmd, &o.stopPrograms)
	command.AddYesFlag(cmd, &o.yes)
	return cmd
}

func (c *cluster) apply(ctx context.Context, dir string, o applyOptions) error {
	files, err := readFolder(dir, c.user.namespace, c.audience)
	if err != nil {
		return err
	}
	if c.exported, err = readExportedLists(dir); err != nil {
		return failure.New("name a folder that you can read", "%w", err)
	}
	isDry := o.dryRun || o.check
	if isDry {
		c.planAsDeployer(ctx)
	}
	p, err := c.makePlan(ctx, files, o.prune)
	if err != nil {
		return err
	}
	var unchecked error
	if len(p.Refusals) == 0 {
		unchecked = c.check(ctx, p)
	}
	if o.check && errors.Is(unchecked, client.ErrPermissionDenied) { // whoever may read can compare
		c.Noticef("no node has checked the plan, so its risks and mistakes are not shown: %s", output.Safe(failure.Summary(unchecked)))
		unchecked = nil
	}
	if !c.JSON() {
		p.print(c.Stdout)
	} else if !isDry && !o.yes && input.IsTerminal(c.Stdin) {
		p.print(c.Stderr)
	}
	if len(p.Refusals) == 0 && unchecked == nil && !o.check { // a check prints the same for the same difference
		review.PrintSummary(c.Client, "--help", p.policyChanges()...)
	}
	if len(p.Prunable) > 0 && !c.JSON() {
		c.printPrunable(p, o.check)
	}
	switch {
	case len(p.Refusals) > 0:
		err = failure.Refusal("nothing was changed; correct the folder or the cluster", "%s", strings.Join(p.Refusals, "\n"))
	case o.dryRun && errors.Is(unchecked, client.ErrPermissionDenied):
		err = failure.Refusal("a dry run needs the rights of the real run, or the role planner; to compare without them, use --check",
			"no node has checked the plan: %s", failure.Summary(unchecked))
	case unchecked != nil:
		err = fmt.Errorf("nothing was changed: %w", unchecked)
	case o.check && len(p.Prunable) > 0:
		err = failure.WithExitCode(failure.New("run warder apply --prune to change the cluster, or warder export to change the folder",
			"the cluster differs from %s", dir), exitDrift)
	case len(p.Changes) == 0:
		c.PrintText("no changes")
	case o.check:
		err = failure.WithExitCode(failure.New("run warder apply to change the cluster, or warder export to change the folder", "the cluster differs from %s", dir), exitDrift)
	case p.checkAccepted(o) != nil: // a dry run fails as the real one would
		err = p.checkAccepted(o)
	case isDry:
		c.PrintText("dry run: %s not made", output.Count(len(p.Changes), "change"))
	default:
		err = c.execute(ctx, p, o)
	}
	if c.JSON() {
		if printErr := c.PrintJSON(p, "  "); err == nil {
			return printErr
		}
	}
	return err
}

// printPrunable names what --prune would remove if that counts as a difference, and otherwise counts it.
func (c *cluster) printPrunable(p *plan, isCheck bool) {
	if !isCheck {
		c.Noticef("the folder has no file for %s; to see what --prune would remove, add --check", output.Count(len(p.Prunable), "stored object"))
		return
	}
	for _, name := range p.Prunable {
		c.PrintText("no file for %s; --prune would remove it", name)
	}
}

// checkAccepted refuses a plan that needs a flag which the run lacks.
func (p *plan) checkAccepted(o applyOptions) error {
	if at := slices.IndexFunc(p.Changes, func(ch *change) bool { return len(ch.Stops) > 0 }); at >= 0 && !o.stopPrograms {
		return failure.Refusal(session.StopProgramsHint, "nothing was changed: the change of %s %s", p.Changes[at].ref, p.Changes[at].Stops[0])
	}
	if at := slices.IndexFunc(p.Changes, func(ch *change) bool { return len(ch.Risks) > 0 }); at >= 0 && !o.acceptRisks {
		return failure.New("if you mean all the risks that are shown, add --accept-risks",
			"nothing was changed, because of the risk for %s: %s", p.Changes[at].ref, p.Changes[at].Risks[0])
	}
	return nil
}

func (c *cluster) execute(ctx context.Context, p *plan, o applyOptions) error {
	if err := c.Confirm(o.yes, "make %s", output.Count(len(p.Changes), "change")); err != nil {
		return err
	}
	now, err := c.readFor(ctx, p.files, o.prune) // the check or the question may have taken long
	if err != nil {
		return err
	}
	if err := p.checkUnchanged(now); err != nil {
		return err
	}
	if !o.yes && !maps.EqualFunc(now, p.stored, isSameRecord) {
		return failure.Refusal(repeatHint, "nothing was changed, because somebody else has changed the cluster meanwhile")
	}
	if c.Config.WaitForApproval != nil {
		return c.writeAfterApprovals(ctx, p, o.prune)
	}
	return c.write(ctx, p)
}

// checkUnchanged returns an error if an object that the plan has yet to change differs from the one that the plan has shown.
func (p *plan) checkUnchanged(now objects) error {
	for _, ch := range p.Changes {
		if !ch.isBegun && !isSameRecord(now[ch.ref], p.stored[ch.ref]) {
			return failure.Refusal(repeatHint, "not done, because somebody else has changed %s meanwhile", ch.ref)
		}
	}
	return nil
}

func (p *plan) policyChanges() (all []*warderv1.PolicyChange) {
	for _, ch := range p.Changes {
		if ch.ref.kind != policy {
			continue
		}
		change := &warderv1.PolicyChange{Namespace: ch.ref.namespace, Name: ch.ref.name}
		if ch.file != nil {
			change.Text = ch.file.policyText()
		}
		all = append(all, change)
	}
	return all
}

// print shows the changes for people.
func (p *plan) print(to io.Writer) {
	var text strings.Builder
	for _, ch := range p.Changes {
		fmt.Fprintf(&text, "%s %s\n", ch.Action, ch.ref)
		if isNewPolicy := ch.Action == create && ch.ref.kind == policy; !isNewPolicy { // its difference is its whole file
			for line := range strings.Lines(ch.Diff) {
				text.WriteString("    " + line)
			}
		}
		for _, effect := range ch.Stops {
			fmt.Fprintf(&text, "  STOPS: %s\n", effect)
		}
		for _, risk := range ch.Risks {
			fmt.Fprintf(&text, "  RISK: %s\n", risk)
		}
		for _, effect := range ch.Interrupts {
			fmt.Fprintf(&text, "  WARNING: %s\n", effect)
		}
		for _, effect := range ch.Loosens {
			fmt.Fprintf(&text, "  widens access: %s\n", effect)
		}
		for _, check := range ch.Unchecked {
			fmt.Fprintf(&text, "  not checked: %s\n", check)
		}
	}
	for _, need := range p.Needs {
		fmt.Fprintf(&text, "the plan needs %s\n", need)
	}
	for _, skipped := range p.Skipped {
		fmt.Fprintf(&text, "skip %s\n", skipped)
	}
	fmt.Fprint(to, output.Escape(text.String()))
}
