package agent

import (
	"os"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"warder/cli/agent/crl"
	"warder/cli/agent/keptfile"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/session"
)

func newAgentCRLCmd(sess *session.Session) *cobra.Command {
	var file keptfile.File
	var caFile string
	var rootLists []string
	cmd := &cobra.Command{
		Use:   "crl CA [CA…]",
		Short: "Keep the revocation lists of device CAs in a file, for the servers that devices call",
		Long: `Keep the revocation lists (CRLs) of device CAs in one PEM file. The lists are public, so --endpoint and --ca are enough.

A list changes with each revocation, and once a day. The file is replaced atomically, and kept if no node responds.

After "warder device ca rotate", the file also has the list of the new CA. With --ca-out, a server gets that CA's certificates too.

A server that checks the whole chain, such as nginx, also needs a list from each CA above yours. Make it with that CA's key, and give
it with --root-crl. The command reads it again at each refresh, and warns before it expires.`,
		Example: "  warder agent crl plant/devices --out devices.crl --ca-out devices.pem --exec ./reload",
		RunE: session.Run(sess.DialAnonymously, func(c *session.Client) error {
			isCAFile := func(other string) bool { return isSameFile(caFile, other) }
			if caFile != "" && slices.ContainsFunc([]string{file.Path, c.Settings.CA}, isCAFile) {
				return failure.New("choose another path", "--ca-out would replace the file of --out or --ca")
			}
			if slices.ContainsFunc(rootLists, func(path string) bool { return isSameFile(path, file.Path) || path == "-" }) {
				return failure.New("keep the root's list in a file of its own", "--root-crl is stdin, or the file of --out")
			}
			return crl.Run(c.Context(), crl.Config{
				Keeper: c.FileKeeper(), File: file, CAs: c.Args, Namespace: c.Settings.Namespace, CAFile: caFile, RootLists: rootLists,
			})
		}),
	}
	cmd.Flags().StringVar(&file.Path, "out", "", "the file")
	cmd.Flags().StringVar(&caFile, "ca-out", "", "also keep the certificates of the CAs, up to their roots, in this file")
	cmd.Flags().StringArrayVar(&rootLists, "root-crl", nil, "file with the revocation list of your root or an intermediate CA, to add; may be repeated")
	cmd.Flags().BoolVar(&file.Once, "once", false, "write the file and exit")
	session.AddKeptFileFlags(cmd, &file)
	return command.Require(cmd, "out")
}

func isSameFile(a, b string) bool {
	first, _ := os.Stat(a) // a missing file is compared by its path
	second, _ := os.Stat(b)
	return filepath.Clean(a) == filepath.Clean(b) || os.SameFile(first, second)
}
