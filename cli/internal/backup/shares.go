package backup

import (
	"errors"
	"fmt"
	"strings"

	"filippo.io/age"
	"filippo.io/age/plugin"
	"github.com/spf13/cobra"

	"warder/api/recovery"
	"warder/api/recovery/sharefile"
	"warder/cli/internal/failure"
	"warder/cli/internal/input"
	"warder/cli/internal/session"
)

// sharesHelp explains [shareFlags] in a command's help.
const sharesHelp = `Give each share with --share: a file with its words, an age file, or - for stdin. An age file needs its holder's --identity.
At a terminal, the command asks for the words of missing shares and does not show them. Without a terminal and without
--share, it reads stdin.`

// shareFlags are the flags of the commands that need the recovery key.
type shareFlags struct{ shares, identities []string }

func (f *shareFlags) addFlags(cmd *cobra.Command) {
	cmd.Flags().StringArrayVar(&f.shares, "share", nil, "`file` with a recovery share, or - for stdin; may be repeated")
	cmd.Flags().StringArrayVar(&f.identities, "identity", nil, "age identity `file` that decrypts a share; may be repeated")
}

// recoveryKey reads the holders' shares and combines them.
func (f *shareFlags) recoveryKey(sess *session.Session) (recovery.Key, error) {
	shares, err := f.readShares(sess)
	if err != nil {
		return recovery.Key{}, err
	}
	key, err := recovery.Combine(shares)
	if input.IsTerminal(sess.Stdin) && errors.Is(err, recovery.ErrTooFewShares) {
		return askForShares(sess, shares)
	}
	if err != nil {
		return recovery.Key{}, failure.New("repeat --share for each holder; all shares must have the same key ID", "%w", err)
	}
	return key, nil
}

func (f *shareFlags) readShares(sess *session.Session) ([]recovery.Share, error) {
	identities, err := f.readIdentities(sess)
	if err != nil {
		return nil, err
	}
	terminal := input.IsTerminal(sess.Stdin)
	paths := f.shares
	if len(paths) == 0 {
		paths = []string{"-"}
	}
	var shares []recovery.Share
	for _, path := range paths {
		if path == "-" && terminal {
			continue // askForShares reads from the terminal without showing the words
		}
		if len(strings.Fields(path)) >= recovery.ShareWords/2 { // also catches mistyped words, which the error of ReadFile would repeat
			return nil, failure.New("write the words to a file, or pipe them in", "a share cannot be given as an argument: other users of this machine could read it")
		}
		file, err := sess.ReadLongFile("--share", path, input.MaxKeyFile)
		if err != nil {
			return nil, err
		}
		parsed, err := sharefile.Parse(file, identities)
		if errors.Is(err, sharefile.ErrNoIdentity) {
			return nil, failure.New("add the holder's --identity, or let the holder decrypt the file with: age -d", "--share %s: %w", path, err)
		}
		if err != nil {
			return nil, failure.New("compare it with the holder's original, or use another holder's share", "--share %s: %w", path, err)
		}
		shares = append(shares, parsed...)
	}
	return shares, nil
}

func (f *shareFlags) readIdentities(sess *session.Session) ([]age.Identity, error) {
	var identities []age.Identity
	for _, path := range f.identities {
		if strings.Contains(path, "AGE-SECRET-KEY-") {
			return nil, failure.New("give the file that contains the key", "an age key cannot be given as an argument: other users of this machine could read it")
		}
		file, err := sess.ReadLongText("--identity", path, input.MaxKeyFile)
		if err != nil {
			return nil, err
		}
		parsed, err := sharefile.ParseIdentities(file, agePluginUI(sess))
		if err != nil {
			return nil, failure.New("give an unencrypted file that age-keygen or an age plugin wrote", "--identity %s: %w", path, err)
		}
		identities = append(identities, parsed...)
	}
	return identities, nil
}

// agePluginUI lets an age plugin print messages and ask for a hardware key's PIN.
func agePluginUI(sess *session.Session) *plugin.ClientUI {
	return plugin.NewTerminalUI(sess.Logf, sess.Logf)
}

// askForShares asks for more shares until they yield the key. After a mistake, it keeps the shares that it has accepted.
func askForShares(sess *session.Session, shares []recovery.Share) (recovery.Key, error) {
	for {
		sess.Logf("Type the %d words of a share, on one or more lines. They are not shown. An empty line cancels.", recovery.ShareWords)
		share, err := askForShare(sess)
		if err != nil {
			return recovery.Key{}, err
		}
		key, err := recovery.Combine(append(shares, share))
		switch {
		case err == nil:
			return key, nil
		case errors.Is(err, recovery.ErrTooFewShares):
			shares = append(shares, share)
			sess.Logf("Share %d is accepted; %d more needed.", share.Index(), share.Threshold()-len(shares))
		default:
			sess.Logf("%v", err)
		}
	}
}

// askForShare reads lines until they form a valid share.
func askForShare(sess *session.Session) (recovery.Share, error) {
	text, number := "", 1
	for {
		line, err := sess.ReadStdin(fmt.Sprintf("line %d", number))
		if err != nil {
			return recovery.Share{}, err
		}
		if len(line) == 0 {
			return recovery.Share{}, failure.New("run the command again when enough holders are present", "%w", recovery.ErrTooFewShares)
		}
		share, err := recovery.ParseShare(text + string(line))
		switch {
		case err == nil:
			return share, nil
		case errors.Is(err, recovery.ErrTooFewWords):
			text, number = text+string(line)+"\n", number+1
		case errors.Is(err, recovery.ErrUnknownWord):
			sess.Logf("%v. Type this line again.", err)
		default:
			sess.Logf("%v. Type the whole share again.", err)
			text, number = "", 1
		}
	}
}
