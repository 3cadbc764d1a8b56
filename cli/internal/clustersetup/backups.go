package clustersetup

import (
	"context"
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/backup"
	"warder/cli/internal/failure"
	"warder/cli/internal/output"
)

// folderCacheTime is longer than an NFS client remembers by default that a file does not exist.
const folderCacheTime = 70 * time.Second

// backups returns a node's destination, which may be "", and the newest backups there.
func (n *node) backups(ctx context.Context) (destination string, newest []*warderv1.Backup, err error) {
	status, err := n.local.Backups.GetBackupStatus(ctx, &warderv1.GetBackupStatusRequest{})
	if err != nil || status.GetDestination() == "" {
		return "", nil, err
	}
	list, err := n.local.Backups.ListBackups(ctx, &warderv1.ListBackupsRequest{Limit: 5})
	if err != nil {
		return "", nil, fmt.Errorf("%s: %w", n.name, err)
	}
	return status.GetDestination(), list.GetBackups(), nil
}

func (n *node) isAuthorOf(b *warderv1.Backup) bool {
	return n.hasCluster() && b.GetClusterId() == n.status.GetClusterId()
}

// checkNoOtherBackups returns an error if a node's destination has backups that the member's cluster has not made.
func (s *setup) checkNoOtherBackups(member *node, nodes ...*node) error {
	for _, n := range nodes {
		destination, found, err := n.backups(s.Context())
		if err != nil {
			return err
		}
		if slices.ContainsFunc(found, func(b *warderv1.Backup) bool { return !member.isAuthorOf(b) }) {
			return failure.New(restoreInstead+"; otherwise configure another backup.destination",
				"%s finds the backups of another cluster in %s", n.name, destination)
		}
	}
	return nil
}

// setUpBackups makes the first backup and schedules the others. Any node may become the leader that makes them, so all must see it.
func (s *setup) setUpBackups(members []string) (destination, verified string, err error) {
	status, err := s.gateway.local.Backups.GetBackupStatus(client.Linearizable(s.Context()), &warderv1.GetBackupStatusRequest{})
	if err != nil {
		return "", "", err
	}
	if status.GetDestination() == "" {
		return "", "", noDestination(s.gateway)
	}
	if verified = status.GetVerifiedId(); verified == "" {
		if err := s.checkNoOtherBackups(s.gateway, s.nodes...); err != nil {
			return "", "", err
		}
		s.Notice("making the first backup")
		if verified, err = backup.Create(s.gateway.local); err != nil {
			return "", "", err
		}
	}
	if status.GetSchedule() == nil {
		s.Notice("scheduling a backup for each hour, to be kept for 30 days")
		schedule := &warderv1.BackupSchedule{Every: durationpb.New(time.Hour), Keep: durationpb.New(30 * output.Day)}
		if _, err := s.api.Backups.SetBackupSchedule(s.Context(), &warderv1.SetBackupScheduleRequest{Schedule: schedule}); err != nil {
			return "", "", err
		}
	}
	s.Notice("checking that the named nodes see the backup")
	for _, id := range members {
		if s.find(func(n *node) bool { return n.id() == id }) == nil {
			s.Notice("the member " + id + " is not checked; name it too, because it may make the next backup")
		}
	}
	for _, n := range s.nodes {
		err := s.await(min(folderCacheTime, s.Flags.Timeout), func(ctx context.Context) (string, error) { return n.missingBackup(ctx, verified) })
		if err != nil {
			return "", "", err
		}
	}
	return status.GetDestination(), verified, nil
}

// missingBackup returns "" if the node's destination has the backup, or a later one of its cluster.
func (n *node) missingBackup(ctx context.Context, id string) (string, error) {
	destination, found, err := n.backups(ctx)
	isRecent := func(b *warderv1.Backup) bool { return b.GetId() >= id && n.isAuthorOf(b) }
	switch {
	case err != nil || slices.ContainsFunc(found, isRecent):
		return "", err
	case destination == "":
		return "", noDestination(n)
	}
	return fmt.Sprintf("the cluster runs, but %s does not find backup %s in %s; all nodes must share one folder or bucket; "+
		"after a change of the destination, run warder backup create", n.name, id, destination), nil
}

func noDestination(n *node) error {
	return failure.New("give all nodes the same backup.destination, restart them, and run the same command again",
		"the cluster runs, but %s has no destination for backups", n.name)
}
