package child

import (
	"context"
	"errors"
	"sync"
	"time"

	"warder/api/client"
	"warder/cli/agent/delivery"
	"warder/cli/internal/failure"
	"warder/internal/dblogin"
)

// databaseUsers are the users of a program that cannot get new ones. When one of them ends, the program must end too, so that
// its supervisor starts it again.
type databaseUsers struct {
	source   *delivery.Source
	patience time.Duration // that the program gets to stop
	held     map[string]*heldUser

	// stop is closed when the program must stop. It is nil without users. why is set before.
	stop chan struct{}
	why  error
	once sync.Once
}

type heldUser struct {
	name    string
	version uint32      // the latest one with this user
	end     *time.Timer // nil while the store renews the user
}

func newDatabaseUsers(source *delivery.Source, names []string, patience time.Duration) *databaseUsers {
	d := &databaseUsers{source: source, patience: patience, held: map[string]*heldUser{}}
	for _, name := range names {
		user, _ := source.Store.Get(name)
		d.held[name] = &heldUser{name: dblogin.FromFields(user.Fields).User, version: user.Version}
	}
	if len(names) > 0 {
		d.stop = make(chan struct{})
	}
	return d
}

// keep renews the users and the certificate, until ctx ends.
func (d *databaseUsers) keep(ctx context.Context) {
	var watching sync.WaitGroup
	defer watching.Wait()
	keepCertificate := sync.OnceFunc(func() { // not from the start, so that a short program gets no notices about it
		watching.Go(func() {
			if err := d.source.Identity.StayAuthenticated(ctx); err != nil {
				d.source.Noticef("the program's database users are renewed only until the certificate expires: %s", delivery.Describe(err))
			}
		})
	})
	d.source.Store.Run(ctx, func() {
		keepCertificate()
		for name, held := range d.held {
			d.follow(ctx, name, held)
		}
	})
	for _, held := range d.held {
		if held.end != nil {
			held.end.Stop()
		}
	}
}

// follow schedules the program's end once the store has the next user. Before that, a new start could get no user either.
// If the cluster refuses the role, it has ended the user too.
func (d *databaseUsers) follow(ctx context.Context, name string, held *heldUser) {
	latest, err := d.source.Store.Get(name)
	if errors.Is(err, client.ErrSecretTooOld) { // an outage
		return
	}
	if err != nil {
		d.stopProgram(name)
		return
	}
	if held.end != nil || latest.Version == held.version {
		return
	}
	if dblogin.FromFields(latest.Fields).User == held.name {
		held.version = latest.Version
		d.source.Notice(name + " has another address; with --restart, the program would get it")
		return
	}
	left := d.source.Store.UsableFor(ctx, name, held.version)
	left -= min(d.patience, left/2)
	d.source.Noticef("the program's user of %s can no longer be renewed, so the program will be stopped in %s", name, left.Round(time.Second))
	held.end = time.AfterFunc(left, func() { d.stopProgram(name) })
}

func (d *databaseUsers) stopProgram(name string) {
	d.once.Do(func() {
		d.why = failure.Refusal("start it again; with --restart, this command does that itself",
			"the program was stopped, because its user of %s ends", name)
		close(d.stop)
	})
}
