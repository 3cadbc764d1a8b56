package backup

import (
	"archive/tar"
	"bytes"
	"context"
	"crypto/rand"
	"crypto/rsa"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"filippo.io/age"
	"github.com/spf13/cobra"

	"warder/api/client"
	"warder/api/recovery"
	"warder/api/recovery/sharefile"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
	"warder/internal/durable"
)

// RecoverySetup contains the user's choices for a recovery set-up.
type RecoverySetup struct {
	Holders        []string // each NAME or NAME=RECIPIENT
	Threshold      int
	Dir            string
	ExcludeHSMKeys bool
	yes            bool
}

func newRecoverySetupCmd(sess *session.Session) *cobra.Command {
	var setup RecoverySetup
	cmd := &cobra.Command{
		Use:   "setup",
		Short: "Create a recovery key, and split it into one share for each holder",
		Long: `Create a recovery key, split it into shares, and seal the cluster's keyring to it. Any --threshold holders together can then
bring the cluster back from a backup, without any of its HSMs. They can also read every secret in a backup.

Run the command on a node's machine, as root or as the daemon's user. It writes the shares before it changes the cluster:

  --holder NAME=age1…   NAME.age, encrypted to the holder's age key or hardware key
  --holder NAME         NAME.txt with 32 words, and NAME.png with a QR code; both unencrypted,
                        for printing

With --out -, the files go to stdout as a tar archive, and to no disk of the node. Use this in a container.

If recovery is already set up, the command asks, replaces the key and rotates the data keys. Then it makes a backup, if the node has a
destination. Old backups need the old shares.
No moment between the last of them and the new one can be restored. To avoid that, run "warder backup create" first, unless
somebody else has the old shares: they open that backup too.`,
		Example: `  sudo warder recovery setup --threshold 2 --holder alice=age1… --holder bob=age1yubikey1… \
      --holder safe --out shares`,
		RunE: session.Run(sess.DialLocalNodeOnly, func(c *session.Client) error { return SetUpRecovery(c.Context(), c, setup) }),
	}
	command.AddYesFlag(cmd, &setup.yes)
	f := cmd.Flags()
	f.StringArrayVar(&setup.Holders, "holder", nil, "holder of a share, as `NAME[=RECIPIENT]`; repeat it for each holder")
	f.IntVar(&setup.Threshold, "threshold", 0, "number of shares that a recovery needs")
	f.StringVar(&setup.Dir, "out", "", "directory to create for the shares, or - for a tar archive on stdout")
	f.BoolVar(&setup.ExcludeHSMKeys, "exclude-hsm-keys", false, "do not make device keys with custody hsm recoverable; they are lost with the last HSM")
	return command.WithSocket(command.Require(cmd, "holder", "threshold", "out"))
}

func SetUpRecovery(ctx context.Context, c *session.Client, setup RecoverySetup) error {
	key, err := newSplitKey(c.Session, setup)
	if err != nil {
		return err
	}
	status, err := c.System.GetStatus(ctx, &warderv1.GetStatusRequest{})
	if err != nil {
		return err
	}
	replaced, err := confirmRecoveryReplacement(ctx, c, setup.yes)
	if err != nil {
		return err
	}
	c.Logf("generating the keys and writing the shares")
	request, files, err := key.encode(setup, status.GetClusterName())
	if err != nil {
		return err
	}
	request.ReplacesKeyId = replaced
	place := setup.Dir
	if setup.Dir == "-" {
		place, setup.Dir = "the archive", ""
		if err := writeShareArchive(c.Session, files); err != nil {
			return fmt.Errorf("the cluster was not changed: write the shares: %w", err)
		}
	} else if err := writeShareFiles(setup.Dir, files); err != nil {
		return failure.New("the cluster was not changed; set --out to a directory that does not exist yet", "write the shares: %w", err)
	}
	reply, err := c.Recovery.SetUpRecovery(ctx, request)
	if err != nil { // the request may have taken effect, so the shares must stay
		return fmt.Errorf("%w; the set-up may have succeeded anyway: keep the shares in %s if `warder recovery status` shows key ID %s", err, place, key.ID())
	}
	var backupID string
	var backupErr error
	if replaced != "" {
		backupID, backupErr = backUpForNewShares(ctx, c)
	}
	showErr := c.Show(reply, func(t *output.Table) {
		addRecoveryRows(t, reply.GetRecovery())
		t.RowIfSet("new backup", backupID)
		for _, file := range files {
			t.Row(file.description, filepath.Join(setup.Dir, file.name))
		}
		t.AppendText("\nGive each holder their share, and check the shares with: warder recovery drill\nThen delete the files from this machine.\n")
		if setup.Dir == "" {
			t.AppendText("Warder cannot see whether the archive was saved. If the drill fails, repeat this command: new backups need these shares.\n")
		}
		if old := request.GetReplacesKeyId(); old != "" {
			t.AppendText("The cluster now rotates its data keys. Keep the shares of key " + output.Safe(old) + " as long as you keep older backups.\n")
		}
		if replaced != "" && backupID == "" {
			t.AppendText("The new shares open no backup yet. Make one now: warder backup create\n")
		}
	})
	if backupErr != nil {
		return failure.Refusal("keep the new shares, fix the cause, and run warder backup create",
			"the recovery key is replaced, but the first backup for it has failed: %s", failure.Summary(backupErr))
	}
	return showErr
}

// backUpForNewShares makes a backup and returns its ID, unless the node has no destination.
func backUpForNewShares(ctx context.Context, c *session.Client) (id string, _ error) {
	status, err := c.Backups.GetBackupStatus(ctx, &warderv1.GetBackupStatusRequest{})
	if err != nil || status.GetDestination() == "" {
		return "", err
	}
	return Create(c)
}

// splitKey is a new recovery key, with a share for each holder.
type splitKey struct {
	recovery.Key
	holders []shareHolder
	shares  []recovery.Share
}

func newSplitKey(sess *session.Session, setup RecoverySetup) (key splitKey, err error) {
	if key.holders, err = parseHolders(sess, setup.Holders); err != nil {
		return key, err
	}
	key.Key = recovery.NewKey()
	if key.shares, err = recovery.Split(key.Key, setup.Threshold, len(key.holders)); err != nil {
		return key, failure.New("a common choice is three holders and --threshold 2", "%w", err)
	}
	return key, nil
}

// encode returns the request for the cluster, and the files for the holders.
func (k splitKey) encode(setup RecoverySetup, cluster string) (request *warderv1.SetUpRecoveryRequest, files []shareFile, err error) {
	request = &warderv1.SetUpRecoveryRequest{PublicKey: k.Public().Bytes(), BackupKey: k.BackupKey(), Threshold: uint32(setup.Threshold)}
	request.Holders = session.NamesOf(k.holders, func(h shareHolder) string { return h.name })
	if !setup.ExcludeHSMKeys {
		if request.TransportKey, err = newTransportKey(k.Key); err != nil {
			return nil, nil, err
		}
	}
	if files, err = encodeShares(k.shares, k.holders, cluster); err != nil {
		return nil, nil, failure.New("nothing was changed; check the holders' recipients, and that their plugins are in $PATH", "%w", err)
	}
	return request, files, nil
}

// confirmRecoveryReplacement asks for confirmation when a recovery key already exists. It returns that key's ID, or "".
func confirmRecoveryReplacement(ctx context.Context, c *session.Client, yes bool) (string, error) {
	present, err := c.Recovery.GetRecovery(client.Linearizable(ctx), &warderv1.GetRecoveryRequest{})
	if err != nil || present.GetRecovery() == nil {
		return "", err
	}
	id := present.GetRecovery().GetKeyId()
	noteUnrestorableMoments(ctx, c)
	return id, c.Confirm(yes, "replace recovery key %s and rotate the data keys; existing backups still need the old shares", output.Safe(id))
}

// noteUnrestorableMoments names the changes that no backup will have, because a backup cannot build on one of another recovery key.
// The command makes no backup before the replacement, because the old shares would open it.
func noteUnrestorableMoments(ctx context.Context, c *session.Client) {
	status, _ := c.Backups.GetBackupStatus(ctx, &warderv1.GetBackupStatusRequest{}) // after an error, the notice only lacks the ID
	last := "the last backup"
	if id := status.GetVerifiedId(); id != "" {
		last = "backup " + output.Safe(id)
	}
	c.Noticef("with a new recovery key, no moment between %s and the next one can be restored; "+
		"to avoid that, run warder backup create first, unless somebody else has the old shares", last)
}

func newTransportKey(key recovery.Key) (*warderv1.RecoveryTransportKey, error) {
	private, err := rsa.GenerateKey(rand.Reader, recovery.TransportKeyBits)
	if err != nil {
		return nil, fmt.Errorf("generate the transport key: %w", err)
	}
	transport, err := key.Public().EncryptTransportKey(private)
	if err != nil {
		return nil, err
	}
	return &warderv1.RecoveryTransportKey{PublicKey: transport.Public, EncryptedPrivateKey: transport.EncryptedPrivate}, nil
}

// shareHolder is a person or place that keeps a share.
type shareHolder struct {
	name      string
	recipient age.Recipient // nil if the share is printed
}

// parseHolders parses the values of --holder. Its errors never quote a malformed value, because that could be a private key.
func parseHolders(sess *session.Session, values []string) ([]shareHolder, error) {
	validName := regexp.MustCompile(`^[a-z0-9]+(-[a-z0-9]+)*$`)
	var holders []shareHolder
	for i, value := range values {
		name, recipient, encrypted := strings.Cut(value, "=")
		// A recipient without a name looks like a name. Accepting it would write that share unencrypted.
		if !validName.MatchString(name) || len(name) > 63 || strings.HasPrefix(name, "age1") {
			return nil, failure.New("write NAME or NAME=age1…; a name has lower-case letters, digits and dashes", "holder %d has no valid name", i+1)
		}
		if slices.ContainsFunc(holders, func(other shareHolder) bool { return other.name == name }) {
			return nil, failure.New("give each holder a different name", "holder %s is listed twice", name)
		}
		holder := shareHolder{name: name}
		if encrypted {
			var err error
			if holder.recipient, err = sharefile.ParseRecipient(recipient, agePluginUI(sess)); err != nil {
				return nil, failure.New("give the holder's public key, which begins with age1", "holder %s: %w", name, err)
			}
		}
		holders = append(holders, holder)
	}
	return holders, nil
}

type shareFile struct {
	name, description string
	content           []byte
}

// encodeShares returns the files of all holders. It checks that the words in them yield the key.
func encodeShares(shares []recovery.Share, holders []shareHolder, cluster string) ([]shareFile, error) {
	var files []shareFile
	var allTexts []byte
	for i, holder := range holders {
		text := sharefile.Text(shares[i], cluster, holder.name)
		own, err := holder.files(shares[i], text)
		if err != nil {
			return nil, fmt.Errorf("holder %s: %w", holder.name, err)
		}
		files, allTexts = append(files, own...), append(allTexts, text...)
	}
	parsed, err := sharefile.Parse(allTexts, nil)
	if err != nil {
		return nil, fmt.Errorf("check the new shares: %w", err)
	}
	threshold := shares[0].Threshold()
	for first := range len(shares) - threshold + 1 { // each share is in at least one of these groups
		if _, err := recovery.Combine(parsed[first : first+threshold]); err != nil {
			return nil, fmt.Errorf("check the new shares: %w", err)
		}
	}
	return files, nil
}

func (h shareHolder) files(share recovery.Share, text []byte) ([]shareFile, error) {
	if h.recipient != nil {
		encrypted, err := sharefile.Encrypt(text, h.recipient)
		return []shareFile{{h.name + ".age", "encrypted share", encrypted}}, err
	}
	image, err := sharefile.QRCode(share)
	return []shareFile{{h.name + ".txt", "unencrypted words", text}, {h.name + ".png", "unencrypted QR code", image}}, err
}

// writeShareArchive writes the files to stdout.
func writeShareArchive(sess *session.Session, files []shareFile) error {
	stdout, err := sess.TakeStdout()
	if err != nil {
		return err
	}
	archive := tar.NewWriter(stdout)
	for _, file := range files {
		header := &tar.Header{Name: file.name, Mode: 0o600, Size: int64(len(file.content)), ModTime: time.Now().Truncate(time.Second)}
		if err := archive.WriteHeader(header); err != nil {
			return err
		}
		if _, err := archive.Write(file.content); err != nil {
			return err
		}
	}
	return archive.Close()
}

// writeShareFiles writes the files to disk and reads them back. It refuses an existing directory, so it never overwrites a share.
func writeShareFiles(dir string, files []shareFile) error {
	if err := os.Mkdir(dir, 0o700); err != nil {
		return err
	}
	for _, file := range files {
		path := filepath.Join(dir, file.name)
		if err := durable.WriteFile(path, file.content, 0o600); err != nil {
			return err
		}
		written, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		if !bytes.Equal(written, file.content) {
			return fmt.Errorf("%s differs from what was written", path)
		}
	}
	return durable.Sync(filepath.Join(dir, ".."))
}
