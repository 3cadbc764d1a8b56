package secrets

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"

	"golang.org/x/sync/errgroup"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/failure"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
	"warder/cli/internal/vaultsource"
	"warder/internal/vaultorigin"
)

// vaultImportOptions are the flags of "credential import --from-vault".
type vaultImportOptions struct {
	path, existing, drafts     string
	draftsPrefix               string
	draftsIssuers              []string
	isDryRun, renameCollisions bool
	withKeys                   bool
}

// vaultImport is one run of that command. Its JSON is the command's output.
type vaultImport struct {
	DryRun  bool           `json:"dryRun"`
	Source  string         `json:"source"`
	Secrets []*vaultSecret `json:"secrets"`
	// Equal counts the secrets that the comparison has found equal, and Differences names the others.
	Equal       int          `json:"equal"`
	Differences []string     `json:"differences"`
	AgentFlags  []string     `json:"agentFlags"`
	Drafts      *vaultDrafts `json:"drafts,omitempty"`
	// Outdated names what earlier drafts have created for roles and policies that Vault no longer has.
	Outdated []string `json:"outdated,omitempty"`

	options vaultImportOptions
	cluster *session.Client
	source  *vaultsource.Client
	tree    *vaultsource.Tree
	report  output.ReportFunc
}

func importFromVault(sess *session.Session, o vaultImportOptions) error {
	source, err := vaultsource.New(sess.Env.Network, sess.Getenv, sess.Home())
	if err != nil {
		return err
	}
	defer source.Close()
	return sess.WithClient(func(c *session.Client) error {
		tree, err := source.Open(c.Context(), o.path)
		if err != nil {
			return err
		}
		c.Noticef("reading %s/%s (KV version %d) from %s", tree.Mount, tree.Root, tree.Version, source)
		if source.Namespace() != "" {
			c.Notice("Vault's community edition ignores the namespace; import each namespace into one of its own")
		}
		run := &vaultImport{
			DryRun: o.isDryRun, Source: source.String(), Differences: []string{}, options: o, cluster: c, source: source, tree: tree,
		}
		if err := run.readAccess(); err != nil {
			return err
		}
		if err := c.WithProgress(run.run); err != nil {
			return err
		}
		if err := c.Show(run, run.addRows); err != nil {
			return err
		}
		return run.outcome()
	})
}

func (v *vaultImport) readAccess() (err error) {
	if v.options.drafts == "" {
		v.Outdated, err = v.findOutdated()
		return err
	}
	if v.Drafts, err = v.makeDrafts(); err != nil {
		return err
	}
	v.Outdated = v.Drafts.Outdated
	return nil
}

func (v *vaultImport) run(report output.ReportFunc) error {
	v.report = report
	secrets, err := v.readTree("reading")
	if err != nil {
		return err
	}
	if len(secrets) == 0 {
		return failure.New("check the path; leave out the data/ of Vault's API", "%s has no secret at %s/%s", v.Source, v.tree.Mount, v.tree.Root)
	}
	if err := v.readSettings(secrets); err != nil {
		return err
	}
	if err := v.plan(secrets); err != nil {
		return err
	}
	v.AgentFlags = v.agentFlags()
	v.setEndpointFlags()
	for _, s := range v.Secrets {
		if s.Action == updates {
			if err := v.cluster.CheckUsersGoOn(s.update()); err != nil {
				return err
			}
		}
	}
	if v.DryRun || v.count(collides, conflicts) > 0 {
		return nil
	}
	if err := v.forEach("storing", len(v.Secrets), func(ctx context.Context, i int) error { return v.store(ctx, v.Secrets[i]) }); err != nil {
		return fmt.Errorf("the import is incomplete, and can be repeated: %w", err)
	}
	if err := v.compare(); err != nil {
		return fmt.Errorf("the secrets are stored, but not compared: %w", err)
	}
	if err := v.storeKeys(); err != nil {
		return err
	}
	return v.Drafts.write()
}

func (v *vaultImport) readTree(step string) ([]vaultsource.Secret, error) {
	return v.tree.Read(v.cluster.Context(), func(done int) { v.report(&warderv1.Progress{Step: step, Done: uint64(done), Unit: "secrets"}) })
}

// readSettings finds the secrets whose writes need check-and-set.
func (v *vaultImport) readSettings(secrets []vaultsource.Secret) error {
	isForAll, err := v.tree.MountRequiresCAS(v.cluster.Context())
	if err != nil {
		return err
	}
	return v.forEach("reading settings", len(secrets), func(ctx context.Context, i int) (err error) {
		secrets[i].RequiresCAS = isForAll
		if !isForAll && secrets[i].Data != nil {
			secrets[i].RequiresCAS, err = v.tree.RequiresCAS(ctx, secrets[i].Path)
		}
		return err
	})
}

// forEach calls do for the numbers below count, and stops at the first error. Concurrent writes share a sync of the nodes' disks.
func (v *vaultImport) forEach(step string, count int, do func(ctx context.Context, i int) error) error {
	const concurrentRequests = 16
	group, ctx := errgroup.WithContext(client.Linearizable(v.cluster.Context()))
	group.SetLimit(concurrentRequests)
	var done atomic.Uint64
	for i := 0; i < count && ctx.Err() == nil; i++ {
		group.Go(func() error {
			err := do(ctx, i)
			for errors.Is(err, client.ErrRateLimited) && ctx.Err() == nil { // the client has paused between its attempts, and had no effect
				err = do(ctx, i)
			}
			v.report(&warderv1.Progress{Step: step, Done: done.Add(1), Total: uint64(count), Unit: "secrets"})
			return err
		})
	}
	if err := group.Wait(); err != nil {
		return err
	}
	return v.cluster.Context().Err()
}

func (v *vaultImport) store(ctx context.Context, s *vaultSecret) (err error) {
	switch s.Action {
	case creates:
		_, err = v.cluster.Credentials.PutCredential(ctx, &warderv1.PutCredentialRequest{Namespace: s.Namespace, Name: s.Name, Profile: staticProfile, Fields: s.fields})
	case updates:
		_, err = v.cluster.Credentials.RotateCredential(ctx, s.update())
	}
	if err != nil {
		return fmt.Errorf("credential %s: %w", s.credential(), err)
	}
	return nil
}

// compare reads both sides again, so that it also finds what has changed in Vault meanwhile.
func (v *vaultImport) compare() error {
	current, err := v.readTree("reading again")
	if err != nil {
		return err
	}
	planned := map[string]*vaultSecret{}
	for _, s := range v.Secrets {
		planned[s.Path] = s
	}
	isEqual := make([]bool, len(current))
	if err := v.forEach("comparing", len(current), func(ctx context.Context, i int) error {
		s := planned[v.fullPath(current[i].Path)]
		if s == nil || !s.isCopied() {
			return nil
		}
		stored, err := v.cluster.ReadCredential(ctx, s.credential())
		if err != nil {
			return fmt.Errorf("credential %s: %w", s.credential(), err)
		}
		origin := vaultorigin.Of(stored.Fields)
		hasPath := origin.Mount == v.tree.Mount && origin.Path == current[i].Path
		isEqual[i] = hasPath && hasData(stored, s.stored.withFieldsOf(stored, current[i].Data))
		return nil
	}); err != nil {
		return err
	}
	for i, secret := range current {
		path := v.fullPath(secret.Path)
		if s := planned[path]; isEqual[i] {
			v.Equal++
		} else if s != nil && s.isCopied() || (s == nil || s.Action == gone) && !secret.IsGone {
			v.Differences = append(v.Differences, path)
		}
		delete(planned, path)
	}
	for path, s := range planned {
		if s.isCopied() {
			v.Differences = append(v.Differences, path)
		}
	}
	slices.Sort(v.Differences)
	return nil
}

func (v *vaultImport) fullPath(path string) string { return v.tree.Mount + "/" + path }

func (v *vaultImport) count(actions ...vaultAction) (n int) {
	for _, s := range v.Secrets {
		if slices.Contains(actions, s.Action) {
			n++
		}
	}
	return n
}

// agentFlags returns the flags with which "agent secrets" serves the tree.
func (v *vaultImport) agentFlags() (flags []string) {
	flags = mountFlags(*v.tree)
	hasFolder := false
	for _, s := range v.Secrets {
		if v.tree.Root != v.tree.Folder() && s.Path == v.fullPath(v.tree.Root) && s.Name != "" {
			flags = append(flags, "--vault-path", s.Path+"="+s.credential())
		} else if s.Name != "" {
			hasFolder = true
		}
	}
	if hasFolder {
		flags = append(flags, "--vault-path", v.fullPath(v.tree.Folder())+"="+v.cluster.Settings.Namespace)
	}
	return flags
}

func (v *vaultImport) addRows(t *output.Table) {
	olderVersions, header := 0, []any{"PATH", "CREDENTIAL", "ACTION", "NOTES"}
	for _, s := range v.Secrets {
		if s.isCopied() && s.Version > 1 {
			olderVersions++
		}
		if s.Action == unchanged && len(s.Notes) == 0 {
			continue
		}
		if header != nil {
			t.Row(header...)
			header = nil
		}
		t.Row(s.Path, s.credential(), s.Action, strings.Join(s.Notes, "; "))
	}
	if v.count(collides, conflicts) > 0 {
		return
	}
	t.AppendText(fmt.Sprintf("%d new, %d updated, %d unchanged, %d left out.\n", v.count(creates), v.count(updates), v.count(unchanged), v.count(keeps, skips, gone, staysDeleted, fails)))
	if olderVersions > 0 {
		t.AppendText(fmt.Sprintf("Secrets whose older versions stay only in Vault: %d.\n", olderVersions))
	}
	v.Drafts.addText(t)
	for _, line := range v.Outdated {
		t.AppendText("outdated: " + output.Safe(line) + "\n")
	}
	if v.DryRun {
		t.AppendText("This was a dry run: nothing was stored.\n")
		return
	}
	t.AppendText(fmt.Sprintf("Compared with Vault: %d equal, %d different.\n", v.Equal, len(v.Differences)))
	for _, path := range v.Differences {
		t.AppendText("different: " + output.Safe(path) + "\n")
	}
	if len(v.AgentFlags) > 0 {
		t.AppendText("For Vault's clients, give warder agent secrets: " + output.Safe(shellWords(v.AgentFlags)) + "\n")
	}
	v.Drafts.addNextSteps(t)
}

func shellWords(words []string) string {
	words = slices.Clone(words)
	for i, word := range words {
		if notInFieldName().MatchString(strings.NewReplacer("/", "", "=", "").Replace(word)) {
			words[i] = "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
		}
	}
	return strings.Join(words, " ")
}

// outcome returns an error unless Warder has, or would get, every secret that has a value and that the user did not ask to skip.
func (v *vaultImport) outcome() error {
	switch {
	case v.count(collides) > 0:
		return failure.Refusal("add --rename-collisions, or choose another --namespace; nothing was stored", "paths without a name of their own: %d", v.count(collides))
	case v.count(conflicts) > 0:
		return failure.Refusal("add --existing skip to keep Warder's values, or replace to overwrite every change in Warder; nothing was stored", "credentials with other values than in Vault: %d", v.count(conflicts))
	case v.count(fails) > 0:
		return failure.Refusal("remove the causes that the list names, and run the command again", "secrets or folders that cannot be copied: %d", v.count(fails))
	case len(v.Differences) > 0:
		return failure.Refusal("stop the changes in Vault, and run the command again", "secrets that differ after the import: %d", len(v.Differences))
	}
	return nil
}
