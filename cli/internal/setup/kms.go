package setup

import (
	"fmt"
	"path/filepath"

	"warder/cli/internal/failure"
	"warder/cli/internal/session"
)

var awsKMS = tokenKind{
	name: "KMS",
	protection: "AWS KMS keeps your secrets from someone who has only a copy of this disk, unless the node's\n" +
		"credentials are on it. Nothing keeps them from root, or from someone who has such a copy\nand may use the node's keys in AWS.",
}

func (in *installer) checkKMSFlags() error {
	k := in.kms
	if k.Region != "" && in.hsm == "auto" {
		in.hsm = "kms"
	}
	switch {
	case in.hsm != "kms" && k.Region+k.Endpoint+k.CredentialsFile != "", in.hsm == "kms" && k.Region == "":
		return failure.New("for example: --hsm kms --kms-region eu-west-1", "AWS KMS needs --kms-region, and excludes any other --hsm")
	case k.CredentialsFile != "" && !filepath.IsAbs(k.CredentialsFile):
		return failure.New("for example: /etc/warder/aws-credentials", "--kms-credentials-file is not an absolute path")
	}
	return nil
}

// configureKMS tries KMS, and writes the service's files. The node creates its keys itself.
func (in *installer) configureKMS() error {
	k := in.kms
	k.TrustDomain, k.Node = in.trustDomain, in.node
	if err := in.checkServiceReads(k.CredentialsFile); err != nil {
		return err
	}
	in.Notice("trying AWS KMS")
	report, err := in.Env.HSM.CheckToken(in.Context(), session.HSMToken{KMS: k})
	if err == nil {
		err = report.RootKey
	}
	if err == nil {
		err = report.NodeKey
	}
	if err != nil {
		next := fmt.Sprintf("correct this; for the permissions, see: warder hsm policy --trust-domain %s --node %s", k.TrustDomain, in.node)
		return failure.New(next, "a node cannot use AWS KMS: %w", err)
	}
	if report.HasNodeKey && !in.toJoin {
		return failure.New("choose another --node; or give --to-join to restore that node here", "this account has the keys of another %s", in.node)
	}
	if report.HasNodeKey {
		in.Noticef("this machine takes over the keys of an earlier %s; if it still runs, choose another --node or --trust-domain", in.node)
		if err := in.Confirm(in.yes, "use the keys of %s in %s", in.node, in.trustDomain); err != nil {
			return err
		}
	}
	if err := writeDropIn("LoadCredentialEncrypted=\n"); err != nil { // there is no PIN
		return fileError(err)
	}
	const section = "  aws_kms:\n    region: %q\n    endpoint: %q\n    credentials_file: %q\n"
	return fileError(in.writeConfig(fmt.Sprintf(section, k.Region, k.Endpoint, k.CredentialsFile)))
}
