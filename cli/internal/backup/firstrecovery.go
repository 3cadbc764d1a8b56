package backup

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"warder/api/client"
	"warder/api/recovery"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/failure"
	"warder/cli/internal/session"
	"warder/internal/durable"
)

const chooseShares = "give --shares with a new directory inside one that exists"

// CheckRecoverySetup returns an error if [EnsureRecovery] would refuse the user's choices.
func CheckRecoverySetup(sess *session.Session, setup RecoverySetup) error {
	holders, err := parseHolders(sess, setup.Holders)
	if err != nil {
		return err
	}
	if err := recovery.CheckThreshold(setup.Threshold, len(holders)); err != nil {
		return failure.New("a common choice is three holders and --threshold 2", "%w", err)
	}
	if _, err := os.ReadDir(filepath.Dir(setup.Dir)); err != nil {
		return failure.New(chooseShares, "%w", err)
	}
	if _, err := os.Lstat(setup.Dir); !errors.Is(err, fs.ErrNotExist) {
		return failure.New(chooseShares, "%s exists, but this cluster has no recovery key yet", setup.Dir)
	}
	return nil
}

// EnsureRecovery sets up recovery unless the cluster has a key. It returns the key's ID, and setup.Dir if it has put the shares there.
//
// The request of an interrupted call may still take effect. So each call writes its shares to a directory of its own,
// DIR.CLUSTER-KEY, before it sends its request. Once the cluster has a key, the directory of that key becomes DIR.
func EnsureRecovery(c *session.Client, status *warderv1.GetStatusResponse, setup RecoverySetup) (keyID, dir string, err error) {
	drafts := setup.Dir + "." + filepath.Base(status.GetClusterId()) + "-"
	if keyID, err = recoveryKeyID(c); err == nil && keyID == "" {
		err = offerRecoveryKey(c, status.GetClusterName(), setup, drafts)
		if err == nil || errors.Is(err, client.ErrConflict) {
			refusal := err
			if keyID, err = recoveryKeyID(c); keyID == "" && err == nil {
				err = refusal
			}
		}
	}
	if err != nil {
		return "", "", err
	}
	valid := drafts + filepath.Base(keyID)
	if _, err := os.Lstat(valid); errors.Is(err, fs.ErrNotExist) {
		return keyID, "", nil
	}
	// This is the cluster's first key, so it has never used the other drafts.
	if err = removeOtherDrafts(drafts, valid); err == nil {
		err = durable.Rename(valid, setup.Dir)
	}
	if err != nil {
		return "", "", failure.New("keep "+valid+": it has the cluster's shares", "move the shares: %w", err)
	}
	c.Notice("the recovery shares are in " + setup.Dir)
	return keyID, setup.Dir, nil
}

// recoveryKeyID returns "" if recovery is not set up.
func recoveryKeyID(c *session.Client) (string, error) {
	present, err := c.Recovery.GetRecovery(client.Linearizable(c.Context()), &warderv1.GetRecoveryRequest{})
	return present.GetRecovery().GetKeyId(), err
}

func offerRecoveryKey(c *session.Client, cluster string, setup RecoverySetup, drafts string) error {
	if err := CheckRecoverySetup(c.Session, setup); err != nil {
		return err
	}
	c.Notice("writing the recovery shares")
	key, err := newSplitKey(c.Session, setup)
	if err != nil {
		return err
	}
	request, files, err := key.encode(setup, cluster)
	if err != nil {
		return err
	}
	if err := writeShareFiles(drafts+key.ID(), files); err != nil {
		return failure.New(chooseShares, "write the shares: %w", err)
	}
	c.Notice("setting up recovery")
	_, err = c.Recovery.SetUpRecovery(c.Context(), request)
	return err
}

func removeOtherDrafts(drafts, valid string) error {
	entries, err := os.ReadDir(filepath.Dir(valid))
	for _, entry := range entries {
		path := filepath.Join(filepath.Dir(valid), entry.Name())
		if strings.HasPrefix(path, drafts) && len(path) == len(valid) && path != valid {
			err = errors.Join(err, os.RemoveAll(path))
		}
	}
	return err
}
