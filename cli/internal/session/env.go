package session

import (
	"context"
	"errors"
	"io"
	"os/exec"
	"time"

	"warder/api/archive"
	"warder/api/archive/storage"
	"warder/api/recovery"
	warderv1 "warder/api/warder/v1"
	"warder/internal/sockets"
)

// OfflineBackups reads backups without a cluster. It needs the daemon's code, which this package does not import.
type OfflineBackups interface {
	Verify(ctx context.Context, store storage.Store, m *archive.Manifest, key recovery.Key, report func(*warderv1.Progress)) (*warderv1.VerifiedBackup, error)
	ReadAudit(ctx context.Context, store storage.Store, key recovery.Key, node string, visit func(*warderv1.TailAuditResponse) error) error
}

// HSM works on PKCS#11 tokens and AWS KMS. It needs a C library and AWS's SDK, which this package does not import.
type HSM interface {
	// CreateToken initializes a new token.
	CreateToken(ctx context.Context, token HSMToken) error
	// CheckToken tries what a node needs. An error means that the token cannot be opened.
	CheckToken(ctx context.Context, token HSMToken) (HSMReport, error)
	// ListKeys returns the keys that nodes have stored in a PKCS#11 token.
	ListKeys(ctx context.Context, token HSMToken) ([]HSMKey, error)
}

// ErrWrongPIN is an error of [HSM].
var ErrWrongPIN = errors.New("the token refuses the PIN, or has only one attempt left")

// HSMToken says where a token is. The fields are those of the section "hsm" in a node's configuration.
type HSMToken struct {
	Module, Label, Serial, InitArgs string
	Timeout                         time.Duration
	PINSource                       string
	PIN                             string   // if it is set, PINSource is not read
	Env                             []string // additional variables for the library
	RootKeyBits                     int
	KMS                             KMSToken // replaces the library if it has a region
}

// HSMKey is a key that a node has stored in a token.
type HSMKey struct {
	Kind        string `json:"kind"` // root, node, transport or custody
	Label       string `json:"label"`
	ID          string `json:"id"` // in hex
	Fingerprint string `json:"-"`
	Owner       string `json:"-"` // stands for the node's trust domain and name; empty for a key from before release 0.9.0
}

// KMSToken names one node's keys in AWS KMS.
type KMSToken struct {
	Region, Endpoint, CredentialsFile, TrustDomain, Node string
	Waiting                                              func(error) // is told why a new key is not ready yet
}

// HSMReport says what works on a token.
type HSMReport struct {
	Manufacturer, Model, Serial, OAEPHash string
	RootKey, NodeKey                      error
	KeepsDeviceKeys                       bool
	Detail                                string // about device keys
	Credentials                           string // whose credentials KMS was called with
	HasNodeKey                            bool   // KMS has the key of a node with this name
}

// Env contains the inputs and outputs of a command: arguments, streams, environment variables and the entry points of the daemon.
type Env struct {
	// Args are the arguments without the program's name.
	Args           []string
	Stdin          io.Reader
	Stdout, Stderr io.Writer
	// Getenv returns the value of an environment variable.
	Getenv func(string) string
	// LookupEnv also tells a variable that is empty from one that is not set. It may be nil.
	LookupEnv func(string) (string, bool)
	// Network is where commands listen and dial. Only tests set it.
	Network sockets.Network
	// WaitForProgram replaces [exec.Cmd.Wait] for the programs that a command runs, which would stop virtual time. Only tests set it.
	WaitForProgram func(*exec.Cmd) error
	// RunRelay replaces the process of "warder setup --via". Only tests set it.
	RunRelay func(ctx context.Context, command []string, stdio io.ReadWriter, stderr io.Writer) error
	// Exit ends the process if a command does not return soon after its context has ended. It may be nil.
	Exit func(code int)
	// Server runs the daemon with the arguments after "server" and returns its exit code. It is nil in a build without the daemon.
	Server func(ctx context.Context, args []string) int
	// HSMChild runs the process that loads a PKCS#11 module and returns its exit code. It is nil in a build without PKCS#11 support.
	HSMChild func(ctx context.Context) int
	// HSM is nil in a build without PKCS#11 support.
	HSM HSM
	// CheckBrokers tests the broker profiles with test vectors. It is nil in a build without the daemon.
	CheckBrokers func(vectors []byte) (total int, failures []error, err error)
	// CheckProfile compiles a profile, and tries requests and test vectors. It is set together with CheckBrokers.
	CheckProfile func(file []byte, requests []string, vectors []byte) (passed []string, failures []error, err error)
	// FindNarrowed names the stored statements that release 0.10.0 narrows. keys are the exchanges' keys, and identities those of the
	// namespace system. It is set together with CheckBrokers.
	FindNarrowed func(policies []*warderv1.Policy, keys []*warderv1.Credential, identities []*warderv1.Identity) ([]*warderv1.Finding, error)
	// OfflineBackups reads backups with the recovery shares. It is nil in a build without the daemon.
	OfflineBackups OfflineBackups
	// ServerHelp is the help text of "warder server".
	ServerHelp string
	// Version is the version that "warder version" prints.
	Version string
}
