package localcopy

import (
	"context"
	"slices"
	"time"

	"warder/api/client"
	"warder/cli/agent/delivery"
	"warder/cli/internal/failure"
	"warder/internal/durationtext"
)

// NewStore reads the secrets from the cluster. After a temporary failure, it takes them from the copy.
func (f *File) NewStore(ctx context.Context, c *client.Client, config client.SecretStoreConfig) (*client.SecretStore, error) {
	if i := slices.IndexFunc(config.Names, client.IsDatabaseUser); i >= 0 {
		return nil, failure.New("leave out --copy, or use a login that Warder rotates; see docs/guides/rotation.md",
			"--copy cannot keep the short-lived user %s, so the program could not start during an outage", config.Names[i])
	}
	store, err := f.readCluster(ctx, c, config)
	if client.IsRefusal(err) {
		f.discard(ctx, c, err)
	}
	if f.isUsed = delivery.IsOutage(err) && ctx.Err() == nil; !f.isUsed {
		return store, err
	}
	saved, loadErr := f.Load(config.Names)
	if loadErr != nil {
		if time.Since(f.shownAt) > time.Minute {
			f.host.Noticef("the copy %s cannot be used: %s", f.Path, loadErr)
			f.shownAt = time.Now()
		}
		return nil, err
	}
	f.host.Noticef("the cluster does not respond (%s); using the copy %s, %s",
		failure.Summary(err), f.Path, describeLife(saved, f.maxAge))
	config.Names = slices.Concat(config.Names, f.furtherNames(saved, config.Names))
	return client.ResumeSecretStore(c, config, saved)
}

func (f *File) furtherNames(saved client.SavedSecrets, names []string) (further []string) {
	for name, secret := range saved.Secrets {
		if f.AlsoResumes != nil && !slices.Contains(names, name) && f.AlsoResumes(name, secret.Secret) {
			further = append(further, name)
		}
	}
	return further
}

// readCluster takes at most --timeout for all secrets together, if the copy could be used instead.
func (f *File) readCluster(ctx context.Context, c *client.Client, config client.SecretStoreConfig) (*client.SecretStore, error) {
	if f.SignInErr != nil {
		return nil, f.SignInErr
	}
	saved, err := f.Load(config.Names)
	if err == nil {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, f.timeout)
		defer cancel()
	}
	store, err := client.NewSecretStore(ctx, c, config)
	if err != nil {
		return nil, err
	}
	for _, name := range f.furtherNames(saved, config.Names) {
		if err := store.Add(ctx, name); err != nil && !client.IsRefusal(err) {
			store.Close()
			return nil, err
		}
	}
	return store, nil
}

func describeLife(saved client.SavedSecrets, maxAge time.Duration) string {
	left := time.Until(saved.ConfirmedAt.Add(maxAge))
	if left > client.Forever/2 {
		return "which does not expire"
	}
	return "which expires in " + durationtext.Format(left.Round(time.Second))
}
