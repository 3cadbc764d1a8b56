package files

import (
	"bytes"
	"context"
	"maps"
	"slices"
	"sync"

	"warder/cli/agent/delivery"
	"warder/cli/agent/delivery/rollout"
	"warder/cli/internal/failure"
	"warder/internal/slicesx"
)

// maxSecrets is how many secrets a program can report to the cluster.
const maxSecrets = 256

// Keeper is the [delivery.Target] for a set of files.
type Keeper struct {
	Config
	*delivery.Source
	// onWritten is called after the files are written for the first time, and before their reload.
	onWritten func() error

	disk  disk
	found foundFiles

	mu     sync.Mutex          // guards Files and fields, and is held to render a file
	fields map[string][]string // by secret

	order    delivery.Order
	written  rollout.Values    // the versions in the files
	failures map[string]string // by secret: why a file lacks it
	reloader
}

// newKeeper returns an error if the latest versions lack a value.
func newKeeper(source *delivery.Source, config Config, onWritten func() error) (*Keeper, error) {
	k := &Keeper{Config: config, Source: source, onWritten: onWritten, fields: map[string][]string{}}
	k.disk = newDisk(source, config)
	k.found = k.disk.readProven()
	k.wasInterrupted = k.disk.hasReloadMark()
	k.needsReload = k.wasInterrupted
	for _, name := range slices.Concat(config.Vault.Secrets, Credentials(config.Files)) {
		k.fields[name] = nil
	}
	for _, file := range config.Files {
		if _, err := k.render(file, delivery.Values{}); err != nil {
			return nil, err
		}
	}
	k.declareFields()
	return k, nil
}

// declareFields tells the cluster which fields the files have. The clients of Vault's API may use any field of any secret.
func (k *Keeper) declareFields() {
	if k.Vault.Address == "" {
		k.Store.DeclareFields(k.Secrets())
	}
}

// Found returns the versions in the files that an earlier run has proven.
func (k *Keeper) Found() rollout.Values { return k.found.versions }

// Secrets implements [delivery.Target]. A secret of a mapped folder counts from its first read until it is withdrawn.
func (k *Keeper) Secrets() map[string][]string {
	k.mu.Lock()
	defer k.mu.Unlock()
	secrets := maps.Clone(k.fields)
	for _, name := range k.Vault.Served() {
		if _, err := k.Store.Get(name); err == nil && len(secrets) < maxSecrets {
			secrets[name] = k.fields[name]
		}
	}
	return secrets
}

// Compare implements [delivery.Target].
func (k *Keeper) Compare(current, next delivery.Values) (differs bool, lacks error) {
	k.mu.Lock()
	files := slices.Clone(k.Files)
	k.mu.Unlock()
	for _, file := range files {
		before, _ := k.render(file, current) // without it, the next one differs
		after, err := k.render(file, next)
		if delivery.IsWithdrawn(err) {
			continue
		} else if err != nil {
			return true, err
		}
		differs = differs || !bytes.Equal(before, after) || leavesFound(file, current, next)
	}
	return differs, nil
}

// leavesFound reports whether a file would lose a found version. Its content may stay, because of another secret.
func leavesFound(file File, current, next delivery.Values) bool {
	return isFound(file, next) && slices.ContainsFunc(file.credentials, func(name string) bool {
		return !rollout.Same(current.Versions[name], next.Versions[name])
	})
}

func isFound(file File, values delivery.Values) bool {
	return slices.ContainsFunc(file.credentials, func(name string) bool { return rollout.IsFound(values.Versions[name]) })
}

// render returns what a file must contain. A secret that the values do not know yet has its latest version.
func (k *Keeper) render(file File, values delivery.Values) ([]byte, error) {
	complete := k.Latest(file.credentials)
	maps.Copy(complete.Versions, values.Versions)
	maps.Copy(complete.Withdrawn, values.Withdrawn)
	if err := complete.CheckNotWithdrawn(file.credentials); err != nil {
		return nil, err
	}
	if content, exists := k.found.contents[file.path]; exists && isFound(file, values) {
		return content, nil
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	return file.render(func(of delivery.Field) (string, error) {
		value, err := complete.Value(of)
		if err == nil {
			k.fields[of.Credential] = slicesx.AppendNew(slices.Clip(k.fields[of.Credential]), of.Name)
		}
		return value, err
	})
}

// Run implements [delivery.Target].
func (k *Keeper) Run(ctx context.Context, link delivery.Link) error {
	k.link, k.order = link, <-link.Orders
	if err := k.writeFirst(); err != nil {
		return err
	}
	if err := k.onWritten(); err != nil {
		return err
	}
	if k.Once {
		return k.reloadOnce(ctx)
	}
	defer k.abortStep()
	for k.order.End == nil {
		k.proceed(ctx)
		select {
		case order := <-link.Orders:
			k.update(ctx, order)
		case err := <-k.stepResult:
			k.finishStep(ctx, err)
		case <-ctx.Done():
			return nil
		}
	}
	k.abortStep()
	if err := k.reloadIfNeeded(ctx); err != nil {
		k.Notice(err.Error())
	}
	return k.order.End
}

// writeFirst writes no file if a value is missing.
func (k *Keeper) writeFirst() (err error) {
	contents := make([][]byte, len(k.Files))
	for i, file := range k.Files {
		if contents[i], err = k.render(file, k.order.Values); err != nil {
			return err
		}
		if k.Once && isFound(file, k.order.Values) {
			return failure.New("run warder rotation wait "+file.credentials[0]+", and try again", "no file was written")
		}
	}
	for i, file := range k.Files {
		hasChanged, err := k.disk.write(file, contents[i])
		if err != nil {
			return err
		}
		k.needsReload = k.needsReload || hasChanged
	}
	k.noteWritten(nil)
	return nil
}

// update writes or deletes each file as an order demands. What fails is tried again in the next round.
func (k *Keeper) update(ctx context.Context, order delivery.Order) {
	if order.Attempt != k.order.Attempt {
		k.beginAttempt()
	}
	k.order, k.awaitsRound = order, false
	failures := map[string]string{}
	for i := range k.Files {
		file := k.withEdits(ctx, i)
		content, err := k.render(file, order.Values)
		hasChanged, reason := false, "a file cannot be written; see the agent's log"
		if err == nil {
			hasChanged, err = k.disk.write(file, content)
		}
		if delivery.IsWithdrawn(err) {
			hasChanged, reason = k.disk.remove(file, err), "the agent has deleted its file; see its log"
		} else if err != nil {
			k.Noticef("%s keeps its old content: %s", file.path, delivery.Describe(err))
		}
		if hasChanged {
			k.noteChange()
		}
		if err != nil { // a program can keep the value of a deleted file
			for _, name := range file.credentials {
				failures[name] = reason
			}
		}
	}
	k.noteWritten(failures)
}

func (k *Keeper) noteWritten(failures map[string]string) {
	k.written, k.failures = maps.Clone(k.order.Versions), failures
	for name := range failures {
		delete(k.written, name)
	}
	for _, file := range k.Files {
		if isFound(file, k.order.Values) {
			k.keepFoundVersions(file)
		}
	}
}

// keepFoundVersions notes that a found file still has the earlier run's versions of all its secrets.
func (k *Keeper) keepFoundVersions(file File) {
	for _, name := range file.credentials {
		k.written[name] = k.found.versions[name]
	}
}

// withEdits returns a file as its template is now, or as before if that cannot be used.
func (k *Keeper) withEdits(ctx context.Context, i int) File {
	file := k.Files[i]
	edited, err := file.reread(k.Host, k.Namespace)
	if err == nil && edited.text != file.text {
		err = k.checkEdit(ctx, edited)
	}
	if err != nil {
		k.Noticef("%s keeps its old template: %s", file.path, delivery.Describe(err))
		return file
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	k.Files[i] = edited
	return edited
}

func (k *Keeper) checkEdit(ctx context.Context, edited File) error {
	for _, name := range edited.credentials {
		if err := k.Store.Add(ctx, name); err != nil {
			return err
		}
		k.mu.Lock()
		k.fields[name] = slices.Clip(k.fields[name])
		k.mu.Unlock()
	}
	if _, err := k.render(edited, k.order.Values); err != nil {
		return err
	}
	k.declareFields()
	k.Wake() // so that the next order has its secrets
	return nil
}
