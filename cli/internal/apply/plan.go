package apply

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/rogpeppe/go-internal/diff"
	"google.golang.org/protobuf/proto"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
)

// What a change does. Identities cannot be deleted.
const (
	create  = "create"
	update  = "update"
	replace = "replace"
	disable = "disable"
	enable  = "enable"
	remove  = "delete"
)

// change is what a plan does to one object.
type change struct {
	Action   string `json:"action"`
	Kind     kind   `json:"kind"`
	Name     string `json:"name"`
	Identity string `json:"identity,omitempty"`
	Diff     string `json:"diff,omitempty"`
	// What the change does. The risks need --accept-risks, and to stop running programs needs --stop-programs.
	Stops      []string `json:"stops,omitempty"`
	Risks      []string `json:"risks,omitempty"`
	Interrupts []string `json:"interrupts,omitempty"`
	Loosens    []string `json:"loosens,omitempty"`

	// Unchecked has the checks that a planner's run leaves to the real one.
	Unchecked []string `json:"unchecked,omitempty"`

	Done     bool     `json:"done"`
	Warnings []string `json:"warnings,omitempty"` // from the node

	ref          ref
	stored, file *object // nil for a new object, and for a deleted one
	isPruned     bool
	isBegun      bool // a node has made one of its steps
	statements   statementChanges
	lastRequest  *warderv1.PlanStep
}

// plan is the output of "warder apply".
type plan struct {
	Changes  []*change `json:"changes"`            // in the order in which they are made
	Skipped  []string  `json:"skipped,omitempty"`  // differences that stay, each with its reason
	Refusals []string  `json:"refusals,omitempty"` // why no change is made
	Needs    []string  `json:"needs,omitempty"`    // the approvals and the second factor that policies demand

	WithoutFile int `json:"withoutFile,omitempty"` // how many stored objects have no file; 0 with --prune
	// Prunable has those of them that --prune would remove.
	Prunable []string `json:"prunable,omitempty"`

	files, stored objects
	parts         [][]step // the requests; one unless the plan is very large
}

func (p *plan) skip(r ref, reason string) { p.Skipped = append(p.Skipped, r.String()+": "+reason) }

func (p *plan) refuse(r ref, format string, args ...any) {
	p.Refusals = append(p.Refusals, r.String()+": "+fmt.Sprintf(format, args...))
}

func newChange(action string, r ref, stored, file *object) *change {
	return &change{
		Action: action, Kind: r.kind, Name: r.fullName(), Identity: r.identity, Diff: difference(r, withoutDerived(stored, file), file),
		ref: r, stored: stored, file: file, statements: compareStatements(stored, file),
	}
}

// difference returns the lines of a unified diff between the files of two objects. Either can be nil.
func difference(r ref, from, to *object) string {
	var text strings.Builder
	for i, line := range slices.Collect(strings.Lines(string(diff.Diff("", []byte(render(r, from)), "", []byte(render(r, to)))))) {
		if isHeader := i < 4; !isHeader && line[1:] != "{}\n" {
			text.WriteString(line)
		}
	}
	if was, is := settingsOf[*warderv1.IssuerSettings](from).GetPublicClientSecret(), settingsOf[*warderv1.IssuerSettings](to).GetPublicClientSecret(); was != is && was != "" && is != "" {
		text.WriteString("+# public_client_secret has another value\n")
	}
	return text.String()
}

// makePlan compares the files with the cluster.
func (c *cluster) makePlan(ctx context.Context, files objects, prune bool) (*plan, error) {
	stored, err := c.readFor(ctx, files, prune)
	if err != nil {
		return nil, err
	}
	p := &plan{Changes: []*change{}, files: files, stored: stored}
	for _, r := range files.sorted() {
		if err := resolveClientSecret(files[r], stored[r], c.Getenv); err != nil {
			return nil, err
		}
		resolveProviderOnly(files[r], stored[r])
		resolveListedOnly(files[r], stored[r])
		c.spareOwnCertificate(p, r)
		if err := c.planFile(ctx, p, r, prune); err != nil {
			return nil, err
		}
	}
	for _, r := range stored.sorted() {
		switch who, isOfWorkload := r.workloadOfLink(); {
		case files[r] != nil:
		case isOfWorkload && files[who] != nil && !prune:
			p.refuse(r, "its workload's file lacks it; export it, or add --prune to delete it")
		case isOfWorkload && files[who] != nil:
			p.Changes = append(p.Changes, newChange(remove, r, stored[r], nil))
		case r.kind == link && p.replaces(r.issuer()):
			if !prune {
				p.refuse(r, "it has no file, and replacing its issuer deletes it; export it, or add --prune")
				continue
			}
			p.prune(newChange(remove, r, stored[r], nil))
		case prune && !stored[r].isDisabled():
			c.planPruning(p, r)
		}
	}
	if !prune {
		c.noteWithoutFile(ctx, p)
	}
	p.order()
	return p, nil
}

// order divides the changes into steps, and sorts them by their last step.
func (p *plan) order() {
	if len(p.Changes) == 0 {
		return
	}
	p.parts = split(stepsOf(p.Changes))
	place := map[*change]int{}
	for i, s := range slices.Concat(p.parts...) {
		place[s.change], s.lastRequest = i, s.request
	}
	slices.SortFunc(p.Changes, func(a, b *change) int { return place[a] - place[b] })
}

// prune adds a change for an object without a file. If no object of its kind has one, the folder may be incomplete.
func (p *plan) prune(ch *change) {
	if r := ch.ref; !p.files.hasKind(r.namespace, r.kind) {
		ch.Risks = append(ch.Risks, fmt.Sprintf("the folder has no %s of %s at all", r.kind.folder(), r.namespace))
	}
	ch.isPruned, p.Changes = true, append(p.Changes, ch)
}

// noteWithoutFile counts the stored objects of the folder's namespaces that have no file, except devices and disabled identities.
// It names those that --prune would remove.
func (c *cluster) noteWithoutFile(ctx context.Context, p *plan) {
	all := maps.Clone(p.stored)
	for _, namespace := range p.files.namespaces() {
		for _, k := range kindsIn(p.files, namespace) {
			if k != device && !p.files.hasKind(namespace, k) {
				_ = c.list(ctx, all, namespace, k) // the run does not need these, so the user need not be able to read them
			}
		}
	}
	for r := range c.exported {
		if all[r] == nil {
			_ = c.fetch(ctx, all, r) // it may have been its namespace's last file
		}
	}
	withAll := &plan{files: p.files, stored: all}
	for _, r := range all.sorted() {
		if p.files[r] != nil || all[r].isDisabled() {
			continue
		}
		if _, isOfWorkload := r.workloadOfLink(); isOfWorkload {
			continue
		}
		if p.noteTimedGrant(r, all[r]) {
			continue
		}
		p.WithoutFile++
		if c.reasonToKeep(withAll, r) == "" {
			p.Prunable = append(p.Prunable, r.String())
		}
	}
}

func (p *plan) replaces(r ref) bool {
	return slices.ContainsFunc(p.Changes, func(ch *change) bool { return ch.ref == r && ch.needsRemoval() })
}

// needsRemoval reports whether an object must be removed and added again. A node changes an issuer in place, unless its links would then
// name other people's accounts, or it would have none.
func (ch *change) needsRemoval() bool {
	was, is := settingsOf[*warderv1.IssuerSettings](ch.stored), settingsOf[*warderv1.IssuerSettings](ch.file)
	provider := func(s *warderv1.IssuerSettings) [4]string {
		return [4]string{s.GetPreset(), s.GetUrl(), s.GetAudience(), s.GetAccountClaim()}
	}
	isForPeople := was.GetPreset() == "oidc" || is.GetPreset() == "oidc"
	changesKind := (was.GetIdentity() == nil) != (is.GetIdentity() == nil)
	switch {
	case ch.Action != replace:
		return false
	case changesKind, ch.ref.kind == link, ch.stored.isHalfRemoved:
		return true
	}
	return isForPeople && provider(was) != provider(is)
}

// enables reports whether the file of a pruned workload is back.
func (p *plan) enables(r ref) bool {
	if p.stored[r] == nil || p.files[r] == nil {
		return false
	}
	return p.stored[r].wasPruned && !p.files[r].isDisabled()
}

// planFile adds the change that makes an object match its file.
func (c *cluster) planFile(ctx context.Context, p *plan, r ref, prune bool) error {
	file, stored, action := p.files[r], p.stored[r], update
	if r.kind == link && p.replaces(r.issuer()) {
		stored = nil // the links go with the old issuer
	}
	switch {
	case matches(file, stored):
		return nil
	case p.enables(r):
		action = enable
	case stored.isDisabled() && !file.isDisabled():
		p.refuse(r, `somebody has disabled it, and apply does not undo that; add "state: disabled" to its file, `+
			`or run: warder identity enable %s:%s`, r.kind, r.fullName())
		return nil
	case stored == nil:
		action = create
	case file.isDisabled() && !stored.isDisabled():
		action = disable
	case r.kind == link, r.kind == issuer && (stored.isHalfRemoved || !proto.Equal(withoutKeys(file), withoutKeys(stored))):
		action = replace
	}
	ch := newChange(action, r, stored, file)
	if who, ok := ch.subject(); ok {
		identity, err := c.storedIdentity(ctx, p, who)
		isPruned := prune && p.files[who] == nil && p.stored[who] != nil && who.kind != device && c.reasonToKeep(p, who) == ""
		switch {
		case err != nil:
			return err
		case identity == nil && p.files[who] == nil:
			p.refuse(r, "%s does not exist; add the file %s", who, who.path())
		case p.enables(who):
		case r.kind != limit && action != update && (identity.isDisabled() || p.files[who].isDisabled() || isPruned):
			p.skip(r, fmt.Sprintf("%s is disabled, and gets no way to sign in", who))
			return nil
		}
	}
	p.Changes = append(p.Changes, ch)
	return c.refusePermitsForNobody(ctx, p, ch)
}

func withoutKeys(o *object) proto.Message {
	s := proto.CloneOf(settingsOf[*warderv1.IssuerSettings](o))
	s.Keys, s.KeysUrl, s.CaCertificatePem = "", "", ""
	return s
}

// subject returns the identity that a limit, an issuer or a link is for.
func (ch *change) subject() (ref, bool) {
	if ch.ref.kind.isIdentity() {
		return ref{}, false
	}
	who := cmp.Or(ch.ref.principal(), settingsOf[*warderv1.IssuerSettings](ch.file).GetIdentity())
	return identityRef(who), who != nil
}

// storedIdentity returns an identity of the cluster, or nil. One that the user may not read counts as active: the node checks it.
func (c *cluster) storedIdentity(ctx context.Context, p *plan, who ref) (*object, error) {
	if p.stored[who] != nil || p.files[who] != nil {
		return p.stored[who], nil
	}
	found, err := c.get(ctx, who)
	if errors.Is(err, client.ErrPermissionDenied) {
		return &object{settings: &warderv1.Identity{}}, nil
	}
	return found, err
}

// planPruning adds the change that ends an object without a file.
func (c *cluster) planPruning(p *plan, r ref) {
	if p.noteTimedGrant(r, p.stored[r]) {
		return
	}
	if reason := c.reasonToKeep(p, r); reason != "" {
		p.skip(r, "it has no file, but stays, because "+reason)
		return
	}
	if r.kind == operator && c.user.kind == workload {
		p.refuse(r, "it has no file, and a job may not disable a person; run warder export and commit %s, "+
			"or let an administrator run: warder identity disable operator:%s", r.path(), r.fullName())
		return
	}
	if listed := c.exported[r]; listed != 0 && listed != p.stored[r].version {
		_, remover := commandsOf(p.stored[r])
		p.refuse(r, "its file is deleted, but it has changed since the export; keep it with warder export, or use %s",
			cmp.Or(remover, "warder policy delete"))
		return
	}
	ch := newChange(remove, r, p.stored[r], nil)
	if r.kind.isIdentity() {
		ch = newChange(disable, r, p.stored[r], &object{settings: &warderv1.Identity{Groups: p.stored[r].groups(), State: warderv1.IdentityState_IDENTITY_STATE_DISABLED}})
	}
	p.prune(ch)
}

func (o *object) isIssuerOf(who ref) bool {
	identity := settingsOf[*warderv1.IssuerSettings](o).GetIdentity()
	return identity != nil && identityRef(identity) == who
}

// reasonToKeep returns why pruning leaves an object alone, or "".
func (c *cluster) reasonToKeep(p *plan, r ref) string {
	maker, remover := commandsOf(p.stored[r])
	switch who, isOfWorkload := r.workloadOfLink(); {
	case isOfWorkload:
		return c.reasonToKeep(p, who)
	case c.isPlanner && r == c.user:
		return "it is the deployer"
	case c.isPlanner && p.stored[r].isIssuerOf(c.user):
		return "the deployer signs in with it"
	case r == c.user:
		return "it is your identity"
	case c.isOwnSignIn(r):
		return "you have signed in with it"
	case r == ref{kind: policy, namespace: systemNamespace, name: "bootstrap"}:
		return "the cluster has made it; use warder policy delete"
	case maker != "" && c.exported[r] == 0:
		return maker + " has made it, and no export has listed it; use " + remover
	case r.kind == issuer && p.files.linksTo(r):
		return "the files of workloads link to it"
	case r.kind == signer:
		return "no file can bring its keys back; use warder signer delete " + r.fullName()
	case r.kind == databaseRole:
		return "deleting it would end its users; use warder database role delete " + r.fullName()
	case r.kind == source:
		return "its values would go on working; use warder rotation source --off " + r.fullName()
	case r.kind != workload && r.kind != policy && r.kind != limit:
		return ""
	}
	return c.reasonToKeepForBot(p, r)
}
