package agent

import (
	"bytes"
	"cmp"
	"context"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/session"
)

const crlType = "X509 CRL"

func newAgentCRLCmd(sess *session.Session) *cobra.Command {
	var file session.KeptFile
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
			var known issuers
			if caFile != "" && slices.ContainsFunc([]string{file.Path, c.Settings.CA}, func(other string) bool { return isSameFile(caFile, other) }) {
				return failure.New("choose another path", "--ca-out would replace the file of --out or --ca")
			} else if caFile != "" {
				file.Also = func(ctx context.Context) (bool, error) { return updateChains(ctx, c, known, caFile) }
			}
			if slices.ContainsFunc(rootLists, func(path string) bool { return isSameFile(path, file.Path) || path == "-" }) {
				return failure.New("keep the root's list in a file of its own", "--root-crl is stdin, or the file of --out")
			}
			file.IsOutdated = func(ctx context.Context) bool {
				return slices.ContainsFunc(findIssuers(ctx, c).names, func(name string) bool { return !slices.Contains(known.names, name) })
			}
			return c.Keep(file, func(ctx context.Context, old []byte) ([]byte, error) {
				known = findIssuers(ctx, c)
				return updateLists(ctx, c, known, file.Path, old, rootLists)
			})
		}),
	}
	cmd.Flags().StringVar(&file.Path, "out", "", "the file")
	cmd.Flags().StringVar(&caFile, "ca-out", "", "also keep the certificates of the CAs, up to their roots, in this file")
	cmd.Flags().StringArrayVar(&rootLists, "root-crl", nil, "file with the revocation list of your root or an intermediate CA, to add; may be repeated")
	cmd.Flags().BoolVar(&file.Once, "once", false, "write the file and exit")
	file.AddFlags(cmd)
	return command.Require(cmd, "out")
}

// updateLists returns the file's next content. If only some lists can be fetched, it returns the content and an error.
func updateLists(ctx context.Context, c *session.Client, of issuers, path string, file []byte, rootLists []string) (text []byte, _ error) {
	if len(file) > 0 && !bytes.Contains(file, []byte(crlType)) {
		return nil, failure.New("choose another path", "%s has something else than revocation lists", path)
	}
	var old, lists []*x509.RevocationList
	for block, rest := pem.Decode(file); block != nil; block, rest = pem.Decode(rest) {
		if list, err := parseList(block.Bytes); err == nil {
			old = append(old, list)
		}
	}
	names, failed, cause := of.names, of.failed, of.cause
	for _, name := range names {
		list, err := fetchList(ctx, c, name)
		if err != nil {
			failed, cause = append(failed, name), cmp.Or(cause, err)
			continue
		}
		if at := slices.IndexFunc(old, hasIssuerOf(list)); at >= 0 && isAsNew(old[at], list) {
			list = old[at]
		}
		lists = append(lists, list)
	}
	if len(lists) == 0 {
		return nil, cause
	}
	for _, path := range rootLists {
		list, err := readRootList(ctx, c, path, names)
		if err != nil {
			failed, cause = append(failed, path), cmp.Or(cause, err)
		}
		if list != nil {
			lists = append(lists, list)
		}
	}
	if cause != nil {
		cause = fmt.Errorf("the list of %s is not up to date: %w", strings.Join(failed, " and "), cause)
		for _, list := range old { // without its list, a broker would refuse all devices of a CA
			if !slices.ContainsFunc(lists, hasIssuerOf(list)) {
				lists = append(lists, list)
			}
		}
	}
	for _, list := range lists {
		text = append(text, pem.EncodeToMemory(&pem.Block{Type: crlType, Bytes: list.Raw})...)
	}
	return text, cause
}

func fetchList(ctx context.Context, c *session.Client, name string) (*x509.RevocationList, error) {
	der, err := c.FetchPublic(ctx, "/device-ca/"+name+".crl")
	if err != nil {
		return nil, err
	}
	list, err := x509.ParseRevocationList(der)
	if err != nil {
		return nil, failure.New("check --endpoint", "the revocation list of %s: %w", name, err)
	}
	return list, nil
}

func hasIssuerOf(list *x509.RevocationList) func(*x509.RevocationList) bool {
	return func(other *x509.RevocationList) bool {
		return bytes.Equal(other.AuthorityKeyId, list.AuthorityKeyId) && bytes.Equal(other.RawIssuer, list.RawIssuer) // a root's list may name no key
	}
}

// isAsNew reports whether the file's list is as new as the fetched one. Each node signs its own, and may lag behind.
// A later time counts too: the file may be from before release 0.4.0, when a restore could lower the number.
func isAsNew(old, fetched *x509.RevocationList) bool {
	if now := time.Now(); old.ThisUpdate.After(now) && !fetched.ThisUpdate.After(now) {
		return false // a node's clock was ahead; with a list that is not yet valid, a broker refuses every device
	}
	return old.Number != nil && fetched.Number != nil && old.Number.Cmp(fetched.Number) >= 0 && !fetched.ThisUpdate.After(old.ThisUpdate)
}
