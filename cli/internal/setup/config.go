package setup

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"

	"warder/cli/internal/certfile"
	"warder/cli/internal/failure"
	"warder/internal/durable"
	"warder/internal/kmsnames"
	"warder/internal/lazy"
)

const (
	configFile = "/etc/warder/warder.yaml"
	pinFile    = "/etc/warder/warder-pin.cred"
	dropInFile = "/etc/systemd/system/warder.service.d/setup.conf"
	dataDir    = "/var/lib/warder"
	tokenDir   = "/var/lib/warder-hsm"
	backupDir  = "/var/backups/warder"

	// configHeading marks a configuration that this command has written.
	configHeading = "# Written by warder setup."
)

var nodeName = lazy.Regexp(`^[a-z0-9]+(-[a-z0-9]+)*$`)

func (in *installer) checkFlags() error {
	flags := in.Cmd.Flags()
	if in.toJoin && (!flags.Changed("node") || in.address == "") {
		return failure.New("for example: --node node-2 --address 10.0.0.2", "--to-join needs --node and --address")
	}
	if !nodeName().MatchString(in.node) || len(in.node) > 63 {
		return failure.New("use up to 63 lower-case letters, digits and dashes, as in node-2", "--node is not a valid name")
	}
	if !kmsnames.IsTrustDomain(in.trustDomain) {
		return failure.New("use up to 90 lower-case letters, digits, dots and dashes, as in prod.example.org", "--trust-domain is not valid")
	}
	if flags.Changed("address") {
		ip, err := netip.ParseAddr(strings.TrimSpace(in.address))
		if err != nil || ip.IsUnspecified() || ip.Zone() != "" {
			return failure.New("give one of this machine's IP addresses, without a port, as in 10.0.0.2", "--address is not the IP address of one machine")
		}
		in.address = ip.String()
	}
	return nil
}

// configure creates the token and the service's files, unless an earlier run has done so.
func (in *installer) configure() (tokenKind, error) {
	text, err := os.ReadFile(configFile)
	if err == nil {
		return in.checkEarlierRun(string(text))
	}
	if !errors.Is(err, fs.ErrNotExist) {
		return tokenKind{}, fileError(err)
	}
	if err := checkNoNode(); err != nil {
		return tokenKind{}, err
	}
	if err := in.checkPorts(); err != nil {
		return tokenKind{}, err
	}
	if err := in.tryBucket(); err != nil {
		return tokenKind{}, err
	}
	if in.hsm == "kms" {
		return awsKMS, in.configureKMS()
	}
	const newDir = tokenDir + ".new"            // no node has ever used it
	defer func() { _ = os.RemoveAll(newDir) }() // the next run removes it too
	pin := rand.Text()
	created, err := in.createToken(newDir, pin)
	if err != nil {
		return tokenKind{}, err
	}
	encryptedPIN, err := in.execute(pin, "systemd-creds", "encrypt", "--with-key=host", "--name=warder-pin", "-", "-")
	if err != nil {
		return tokenKind{}, err
	}
	if _, err := in.execute("", "sync", "--file-system", newDir); err != nil {
		return tokenKind{}, err
	}
	return created.tokenKind, fileError(in.writeFiles(created, newDir, encryptedPIN))
}

// checkEarlierRun returns the kind of token in a configuration. It refuses flags that ask for another configuration.
func (in *installer) checkEarlierRun(config string) (tokenKind, error) {
	if !strings.HasPrefix(config, configHeading) {
		return tokenKind{}, failure.New("continue with docs/operate/set-up.md", "this machine has a configuration that warder setup did not write: %s", configFile)
	}
	kind := softHSM
	switch isTPM := strings.Contains(config, "libtpm2_pkcs11"); {
	case strings.Contains(config, "\n  aws_kms:"):
		kind = awsKMS
	case isTPM && strings.Contains(config, "\n  root_key_bits: 2048"):
		kind = smallTPM
	case isTPM:
		kind = tpm
	}
	has := func(key, value string) bool { // the key includes its indentation
		return regexp.MustCompile(`(?m)^` + key + `: "?` + regexp.QuoteMeta(value) + `"?( |$)`).MatchString(config)
	}
	for _, flag := range []struct {
		name string
		same bool
	}{
		{"hsm", in.hsm == "auto" || strings.EqualFold(in.hsm, kind.name) || in.hsm == "tpm" && kind.isTPM},
		{"kms-region", strings.Contains(config, " region: "+strconv.Quote(in.kms.Region))},
		{"kms-endpoint", strings.Contains(config, " endpoint: "+strconv.Quote(in.kms.Endpoint))},
		{"kms-credentials-file", has("    credentials_file", in.kms.CredentialsFile)},
		{"backup-destination", has("  destination", in.backups.Location)},
		{"backup-credentials-file", has("  credentials_file", in.backups.CredentialsFile)},
		{"trust-domain", has("trust_domain", in.trustDomain)},
		{"node", strings.Contains(config, "\nnode: "+strconv.Quote(in.node)+"\n")},
		{"address", strings.Contains(config, strconv.Quote(net.JoinHostPort(in.address, "8444")))},
	} {
		if in.Cmd.Flags().Changed(flag.name) && !flag.same {
			return tokenKind{}, failure.New("leave the flag out; to change the addresses, follow docs/operate/install.md#grow-into-three-nodes",
				"this machine is already set up with another --%s", flag.name)
		}
	}
	return kind, nil
}

// checkNoNode refuses to continue if files of a node exist without its configuration.
func checkNoNode() error {
	data, _ := filepath.Glob(dataDir + "/*") // the pattern is valid
	for _, path := range append(data, tokenDir, pinFile, dropInFile) {
		if certfile.MayExist(path) {
			return failure.New("put the configuration back; or, if that node has no secrets that you need, move its files away",
				"%s belongs to an earlier node, but %s is missing", path, configFile)
		}
	}
	return nil
}

// listeners returns the addresses of the API, and that for other nodes.
func (in *installer) listeners() (api []string, cluster string) {
	api, cluster = []string{"127.0.0.1:8443"}, "127.0.0.1:8444"
	if in.address != "" && in.address != "127.0.0.1" {
		api, cluster = []string{net.JoinHostPort(in.address, "8443"), api[0]}, net.JoinHostPort(in.address, "8444")
	}
	return api, cluster
}

func (in *installer) checkPorts() error {
	api, cluster := in.listeners()
	for _, address := range append(api, cluster) {
		listener, err := in.Env.Network.Listen("tcp", address)
		if err != nil {
			return failure.New("stop the program that uses the port, such as warder server --dev, or correct --address", "the node could not %w", err)
		}
		_ = listener.Close() // nothing was sent
	}
	return nil
}

// writeFiles moves the token into place, and writes the configuration last.
func (in *installer) writeFiles(t token, newDir, encryptedPIN string) error {
	dropIn := "StateDirectory=" + filepath.Base(tokenDir) + "\n" // systemd gives the directory to the service's user
	for _, variable := range in.moduleEnv(t.tokenKind, tokenDir) {
		dropIn += "Environment=" + strconv.Quote(variable) + "\n"
	}
	if t.isTPM {
		dropIn += "SupplementaryGroups=tss\n"
	}
	section := fmt.Sprintf("  module: %s\n  label: %s\n  pin: credential:warder-pin\n  timeout: %s\n", t.module, tokenLabel, hsmTimeout)
	if t.rootKeyBits != 0 {
		section += fmt.Sprintf("  root_key_bits: %d\n", t.rootKeyBits)
	}
	for _, step := range []func() error{
		func() error { return writeSoftHSMConfig(newDir, tokenDir) },
		func() error { return writeDropIn(dropIn) },
		func() error { return durable.WriteFile(pinFile, []byte(encryptedPIN), 0o600) },
		func() error { return durable.Rename(newDir, tokenDir) },
		func() error { return in.writeConfig(section) },
	} {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}

// writeSoftHSMConfig writes SoftHSM's configuration to dir. It is for the time when that directory has the path usedAt.
func writeSoftHSMConfig(dir, usedAt string) error {
	return durable.WriteFile(filepath.Join(dir, "softhsm2.conf"), []byte("directories.tokendir = "+filepath.Join(usedAt, "tokens")+"\n"), 0o600)
}

func writeDropIn(settings string) error {
	if err := os.MkdirAll(filepath.Dir(dropInFile), 0o755); err != nil { //nolint:gosec // as all of systemd's directories
		return err
	}
	return durable.WriteFile(dropInFile, []byte(configHeading+"\n[Service]\n"+settings), 0o644)
}

func (in *installer) writeConfig(hsmSection string) error {
	api, cluster := in.listeners()
	config := fmt.Sprintf(`%s You may change it: see docs/reference/configuration.md.
node: %q
trust_domain: %q
api:
  listen: ["%s"]
cluster:
  listen: %q
hsm:
%sbackup:
  destination: %q
  credentials_file: %q
`, configHeading, in.node, in.trustDomain, strings.Join(api, `", "`), cluster, hsmSection, in.backups.Location, in.backups.CredentialsFile)
	return durable.WriteFile(configFile, []byte(config), 0o644)
}

// checkServiceReads returns an error unless the service's user can read the file, or none is named.
func (in *installer) checkServiceReads(file string) error {
	if file == "" {
		return nil
	}
	if _, err := in.execute("", "runuser", "-u", "warder", "--", "test", "-r", file); err != nil {
		return failure.New("put the file into /etc/warder, and make the user warder its owner", "the service cannot read %s", file)
	}
	return nil
}
