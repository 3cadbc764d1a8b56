package secrets

import (
	"context"
	"encoding/base64"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"golang.org/x/sync/errgroup"

	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/certfile"
	"warder/cli/internal/failure"
	"warder/cli/internal/input"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
)

const (
	maxPlaintext  = 1 << 20 // bytes, as in encryption.proto
	rewrapWorkers = 16

	stillDecryptsHint = "rewrap the data, and wait until 30 days have passed since then; if no program needs the version, add --stop-programs"

	backUpNow = "until a backup has the new version, a restore loses what it encrypts; to make a backup now, run: warder backup create"
)

func encrypts(key *warderv1.Key) bool {
	return key.GetPurpose() == warderv1.KeyPurpose_KEY_PURPOSE_ENCRYPTION
}

func addEncryptionRows(t *output.Table, k *warderv1.Key) {
	t.Row("active version", k.GetActiveVersion())
	t.Row("lowest version", max(k.GetMinVersion(), 1))
	for _, v := range k.GetVersions() {
		text := describeKeyVersion(v)
		if v.GetEncryptions() > 0 {
			text += fmt.Sprint(", encryptions: ", v.GetEncryptions())
		}
		t.Row(fmt.Sprintf("version %d", v.GetNumber()), text)
		addUseRow(t, "last encrypted", v.GetLastUse())
		addUseRow(t, "last decrypted", v.GetLastDecryption())
		if until := v.GetUnrecordedUntil(); until != nil {
			t.Row("  records begin", output.Time(until))
		}
	}
}

func addUseRow(t *output.Table, label string, use *warderv1.KeyUse) {
	if use != nil {
		t.Row("  "+label, output.Time(use.GetTime())+" by "+output.Principal(use.GetIdentity()))
	}
}

func createEncryptionKey(c *session.Client, namespace, name string, versions []*warderv1.ImportedKeyVersion) error {
	reply, err := c.Encryption.CreateEncryptionKey(c.Context(), &warderv1.CreateEncryptionKeyRequest{Namespace: namespace, Name: name, Versions: versions})
	if err == nil {
		c.Notice(backUpNow)
		err = checkRetiredVersions(reply.GetKey(), versions)
	}
	return c.ShowResponse(reply, err, func(t *output.Table) { addKeyRows(t, reply.GetKey()) })
}

func addAssociatedDataFlag(cmd *cobra.Command, text *string) *cobra.Command {
	cmd.Flags().StringVar(text, "associated-data", "", "`text` that belongs to the data, such as a row's ID; decrypting needs the same text")
	return cmd
}

// inputPath returns the optional argument after the key's name, or "-" for stdin.
func inputPath(args []string) string {
	if len(args) > 1 {
		return args[1]
	}
	return "-"
}

func newKeyEncryptCmd(sess *session.Session) *cobra.Command {
	var associated string
	var version uint32
	cmd := &cobra.Command{
		Use: "encrypt NAME [FILE]", Short: "Encrypt a file or stdin, and print the ciphertext",
		Long:    `Encrypt the bytes of a file or of stdin, at most 1 MiB. For more, see "warder key data-key". The command needs the action key.encrypt.`,
		Example: "  warder key encrypt shop/cards card.txt --associated-data customer-7 >card.enc",
		RunE: func(_ *cobra.Command, args []string) error {
			plaintext, err := readPlaintext(sess, inputPath(args))
			if err != nil {
				return err
			}
			return sess.WithScopedToken(args[0], "key.encrypt", "key", func(c *session.Client, namespace, name string) error {
				reply, err := c.Encryption.Encrypt(c.Context(), &warderv1.EncryptRequest{
					Namespace: namespace, Name: name, Plaintext: plaintext, AssociatedData: []byte(associated), KeyVersion: version,
				})
				return c.ShowResponse(reply, err, func(t *output.Table) { t.AppendText(reply.GetCiphertext() + "\n") })
			})
		},
	}
	cmd.Flags().Uint32Var(&version, "key-version", 0, "encrypt with this version (default: the active one)")
	return addAssociatedDataFlag(cmd, &associated)
}

func readPlaintext(sess *session.Session, path string) (data []byte, err error) {
	const what = "data to encrypt"
	if path == "-" {
		data, err = sess.ReadStdin(what)
	} else {
		data, err = sess.ReadFile(what, path)
	}
	if len(data) > maxPlaintext {
		return nil, failure.New("encrypt it yourself, with a key from: warder key data-key", "the %s is larger than 1 MiB", what)
	}
	return data, err
}

func newKeyDecryptCmd(sess *session.Session) *cobra.Command {
	var associated, out string
	cmd := &cobra.Command{
		Use: "decrypt NAME [FILE]", Short: "Decrypt the ciphertext in a file or on stdin, and print the data",
		Long:    `Decrypt one ciphertext from a file or from stdin, and print its bytes; in JSON, they are in base64. The command needs the action key.decrypt.`,
		Example: "  warder key decrypt shop/cards card.enc --associated-data customer-7",
		RunE: func(cmd *cobra.Command, args []string) error {
			text, err := sess.ReadText("ciphertext", inputPath(args))
			if err != nil {
				return err
			}
			words := strings.Fields(string(text))
			if len(words) != 1 {
				return failure.New("give the one line that warder key encrypt has printed", "the input is not one ciphertext")
			}
			return sess.WithScopedToken(args[0], "key.decrypt", "key", func(c *session.Client, namespace, name string) error {
				reply, err := c.Encryption.Decrypt(c.Context(), &warderv1.DecryptRequest{Namespace: namespace, Name: name, Ciphertext: words[0], AssociatedData: []byte(associated)})
				if err == nil && out != "" {
					err = certfile.WriteNew(out, reply.GetPlaintext(), 0o600)
					reply.Plaintext = nil
				}
				return c.ShowResponse(reply, err, func(t *output.Table) { t.AppendText(string(reply.GetPlaintext())) })
			})
		},
	}
	cmd.Flags().StringVar(&out, "out", "", "new `file` for the data, which only you can read")
	return addAssociatedDataFlag(cmd, &associated)
}

func newKeyRewrapCmd(sess *session.Session) *cobra.Command {
	var associated string
	return addAssociatedDataFlag(&cobra.Command{
		Use: "rewrap NAME [FILE]", Short: "Encrypt ciphertexts again with the active version, without seeing their data",
		Long: `Read one ciphertext on each line of a file or of stdin, and print the new ones in the same order. Empty lines stay empty.
If one line fails, the command prints nothing. It needs the action key.rewrap.`,
		Example: "  warder key rewrap shop/cards card.enc --associated-data customer-7 >new.enc",
		RunE: func(_ *cobra.Command, args []string) error {
			text, err := sess.ReadText("ciphertexts", inputPath(args))
			if err != nil {
				return err
			}
			if strings.TrimSpace(string(text)) == "" { // "rewrap FILE >FILE" has just emptied the file
				return failure.New("give one ciphertext on each line", "the input is empty")
			}
			lines := strings.Split(string(input.TrimLineEnding(text)), "\n")
			return sess.WithScopedToken(args[0], "key.rewrap", "key", func(c *session.Client, namespace, name string) error {
				err := replaceLines(c.Context(), lines, func(ctx context.Context, line string) (string, error) {
					reply, err := c.Encryption.Rewrap(ctx, &warderv1.RewrapRequest{Namespace: namespace, Name: name, Ciphertext: line, AssociatedData: []byte(associated)})
					return reply.GetCiphertext(), err
				})
				if err != nil {
					return err
				}
				return c.Show(map[string][]string{"ciphertexts": lines}, func(t *output.Table) { t.AppendText(strings.Join(lines, "\n") + "\n") })
			})
		},
	}, &associated)
}

// replaceLines replaces each line that is not empty, several at a time.
func replaceLines(ctx context.Context, lines []string, replace func(context.Context, string) (string, error)) error {
	group, running := errgroup.WithContext(ctx)
	group.SetLimit(rewrapWorkers)
	for i := 0; i < len(lines) && running.Err() == nil; i++ {
		if lines[i] = strings.TrimSpace(lines[i]); lines[i] == "" {
			continue
		}
		group.Go(func() (err error) {
			if lines[i], err = replace(running, lines[i]); err != nil {
				return fmt.Errorf("line %d: %w", i+1, err)
			}
			return nil
		})
	}
	if err := group.Wait(); err != nil {
		return err
	}
	return ctx.Err() // an interruption between two lines leaves old ones
}

func newDataKeyCmd(sess *session.Session) *cobra.Command {
	var associated, out string
	cmd := &cobra.Command{
		Use: "data-key NAME", Short: "Generate a key for your own encryption of large data",
		Long: `Generate 32 random bytes, and print them in base64 and as a ciphertext. Encrypt your data with the bytes, forget them, and store the
ciphertext beside the data. "warder key decrypt" returns the bytes. The command needs the action key.encrypt.`,
		Example: "  warder key data-key shop/cards --out data.key >data.key.enc",
		RunE: func(cmd *cobra.Command, args []string) error {
			return sess.WithScopedToken(args[0], "key.encrypt", "key", func(c *session.Client, namespace, name string) error {
				reply, err := c.Encryption.GenerateDataKey(c.Context(), &warderv1.GenerateDataKeyRequest{Namespace: namespace, Name: name, AssociatedData: []byte(associated)})
				if err == nil && out != "" {
					err = certfile.WriteNew(out, reply.GetPlaintext(), 0o600)
					reply.Plaintext = nil
				}
				return c.ShowResponse(reply, err, func(t *output.Table) {
					if out != "" {
						t.Row(reply.GetCiphertext())
						return
					}
					t.Row("plaintext", base64.StdEncoding.EncodeToString(reply.GetPlaintext()))
					t.Row("ciphertext", reply.GetCiphertext())
				})
			})
		},
	}
	cmd.Flags().StringVar(&out, "out", "", "new `file` for the bytes; the command then prints only the ciphertext")
	return addAssociatedDataFlag(cmd, &associated)
}

func newKeyMinVersionCmd(sess *session.Session) *cobra.Command {
	var stopsPrograms bool
	cmd := &cobra.Command{
		Use: "min-version NAME VERSION", Short: "Set the lowest version of a key that may still decrypt",
		Long: `Refuse to decrypt and encrypt with lower versions. They are not destroyed, so you can allow them again.

The command refuses to pass a version that has decrypted within 30 days; "warder key show" says who used it. A rewrap does not count.
Time without records counts as use: the time before the key's import, before the upgrade to 0.10.0, and before a restore.
The command needs the action key.rotate.`,
		Example: "  warder key min-version shop/cards 2",
		RunE: func(_ *cobra.Command, args []string) error {
			version, err := parseVersionNumber(args[1])
			if err != nil {
				return err
			}
			return sess.WithClientAndName(args[0], func(c *session.Client, namespace, name string) error {
				request := &warderv1.SetMinKeyVersionRequest{Namespace: namespace, Name: name, MinVersion: version}
				if err := c.CheckProgramsGoOn(request, stopsPrograms, stillDecryptsHint); err != nil {
					return err
				}
				reply, err := c.Encryption.SetMinKeyVersion(c.Context(), request)
				return c.ShowResponse(reply, err, func(t *output.Table) { addKeyRows(t, reply.GetKey()) })
			})
		},
	}
	cmd.Flags().BoolVar(&stopsPrograms, "stop-programs", false, "raise the minimum even if a lower version may have decrypted within 30 days")
	return cmd
}
