package setup

import (
	"cmp"
	"errors"
	"os"
	"os/user"
	"path/filepath"
	"strings"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/access"
	"warder/cli/internal/certfile"
	"warder/cli/internal/failure"
	"warder/cli/internal/session"
)

// startTimeout limits the wait for a node, which may have to generate keys in a TPM.
const startTimeout = 12 * hsmTimeout

// startService starts the node, and waits until it has opened its token.
func (in *installer) startService() (*session.Client, *warderv1.GetStatusResponse, error) {
	in.Notice("starting the service")
	for _, args := range [][]string{{"systemctl", "daemon-reload"}, {"systemctl", "enable", "--now", "warder"}} {
		if _, err := in.execute("", args...); err != nil {
			return nil, nil, err
		}
	}
	in.Flags.Timeout = startTimeout
	c, err := in.DialSocket()
	if err != nil {
		return nil, nil, err
	}
	status, err := in.await(c, func(s *warderv1.GetStatusResponse) bool { return s.GetHsm().GetNodeKeyFingerprint() != "" })
	if err != nil {
		c.Close()
	}
	return c, status, err
}

// await waits until the node has a status. It gives up if the service ends, or the node's token does not work.
func (in *installer) await(c *session.Client, reached func(*warderv1.GetStatusResponse) bool) (*warderv1.GetStatusResponse, error) {
	const next = "read the cause with journalctl --unit warder, and run warder setup again"
	for deadline := time.Now().Add(startTimeout); ; {
		status, err := c.System.GetStatus(in.Context(), &warderv1.GetStatusRequest{})
		if err == nil && reached(status) {
			return status, nil
		}
		if _, err := in.execute("", "systemctl", "is-active", "warder"); err != nil && in.Context().Err() == nil {
			return nil, failure.New(next, "the service has stopped")
		}
		if hsm := status.GetHsm(); !hsm.GetHealthy() && !hsm.GetAwaitsKey() && hsm.GetDetail() != "" && !status.GetInitialised() {
			return nil, failure.New(next, "the node cannot use its token: %s", hsm.GetDetail())
		}
		if time.Now().After(deadline) || session.Sleep(in.Context(), 200*time.Millisecond) != nil {
			if err == nil {
				err = errors.New(strings.Join(status.GetProblems(), "; "))
			}
			return nil, failure.New(next, "the node is not ready: %w", err)
		}
	}
}

// createCluster creates the cluster, its recovery key and its backups. It skips what exists.
func (in *installer) createCluster(c *session.Client, status *warderv1.GetStatusResponse, r *result) error {
	owner, err := user.Lookup(cmp.Or(in.Getenv("SUDO_USER"), "root"))
	if err != nil {
		return failure.New("run the command with sudo, as a local user", "find the user who becomes the operator: %w", err)
	}
	r.Context = filepath.Join(owner.HomeDir, ".config", "warder", "context.yaml")
	if !status.GetInitialised() {
		if err := in.initCluster(owner, r.Context); err != nil {
			return err
		}
	}
	status, err = in.await(c, func(s *warderv1.GetStatusResponse) bool { return s.GetInitialised() && len(s.GetProblems()) == 0 })
	if err != nil {
		return err
	}
	if err := in.CheckWithout(status); err != nil {
		return err
	}
	if !certfile.MayExist(r.Context) {
		return failure.New("to become an operator, run sudo warder operator certificate NAME --out "+filepath.Dir(r.Context), "the cluster exists, but %s does not", r.Context)
	}
	if err := in.giveTo(owner, filepath.Dir(r.Context)); err != nil {
		return err
	}
	if err := in.setUpRecovery(c, owner, r); err != nil {
		return err
	}
	if err := in.setUpBackups(r); err != nil {
		return err
	}
	root, err := in.DialSocket() // now with the owner's context
	if err != nil {
		return err
	}
	defer root.Close()
	return access.OfferProtectionAsRoot(root) // last, because the steps before it loosen
}

func (in *installer) initCluster(owner *user.User, context string) error {
	if certfile.MayExist(context) {
		return failure.New("move "+filepath.Dir(context)+" away; to add this machine to that cluster instead, give --to-join", "%s belongs to another cluster", context)
	}
	in.Notice("creating the cluster")
	if _, err := in.execute("", "runuser", "-u", owner.Username, "--", "mkdir", "-p", "-m", "0700", filepath.Dir(context)); err != nil {
		return err
	}
	args := []string{"operator", "init", "--context", context, "--timeout", startTimeout.String()}
	for _, name := range in.without {
		args = append(args, "--without", name)
	}
	return in.warder(args...)
}

func (in *installer) setUpRecovery(c *session.Client, owner *user.User, r *result) error {
	dir, err := filepath.Abs(cmp.Or(in.shares, filepath.Join(owner.HomeDir, "warder-recovery")))
	if err != nil {
		return fileError(err)
	}
	present, err := c.Recovery.GetRecovery(in.Context(), &warderv1.GetRecoveryRequest{})
	if err != nil {
		return err
	}
	if present.GetRecovery() == nil {
		if certfile.MayExist(dir) {
			return failure.New("move it away, or name a new directory with --shares", "%s exists, but this cluster has no recovery key yet", dir)
		}
		in.Notice("setting up recovery")
		err := in.warder("recovery", "setup", "--threshold", "2", "--holder", "share-1", "--holder", "share-2", "--holder", "share-3", "--out", dir)
		if err != nil {
			return err
		}
	}
	if !certfile.MayExist(filepath.Join(dir, "share-1.txt")) {
		return nil
	}
	r.Shares = dir
	if err := in.giveTo(owner, dir); err != nil { // a removable drive may have no owners
		in.Noticef("the shares belong to root: %v", err)
	}
	return nil
}

// setUpBackups makes the first backup and schedules the others, unless the cluster has a verified backup.
func (in *installer) setUpBackups(r *result) error {
	in.Flags.Context = r.Context
	c, err := in.Dial()
	if err != nil {
		return err
	}
	defer c.Close()
	status, err := c.Backups.GetBackupStatus(in.Context(), &warderv1.GetBackupStatusRequest{})
	if err != nil {
		return err
	}
	r.Backups = status.GetDestination()
	if status.GetVerifiedId() == "" {
		in.Notice("making the first backup")
		if err := in.warder("backup", "create", "--context", r.Context); err != nil {
			return err
		}
	}
	if status.GetSchedule() == nil {
		err = in.warder("backup", "schedule", "--every", "1h", "--keep", "30d", "--context", r.Context)
	}
	return err
}

// warder runs another command of this program.
func (in *installer) warder(args ...string) error {
	self, err := os.Executable()
	if err != nil {
		return fileError(err)
	}
	_, err = in.execute("", append([]string{self}, args...)...)
	return err
}

func (in *installer) giveTo(owner *user.User, dir string) error {
	_, err := in.execute("", "chown", "--recursive", "--no-dereference", "--from=root", owner.Uid+":"+owner.Gid, dir)
	return err
}
