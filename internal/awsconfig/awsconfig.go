// Package awsconfig finds the credentials for AWS with the chain of AWS's SDK: the environment, a web identity, a profile, and the role
// of the container or the machine. The seal, the backups and the sign-in all call [Load].
//
// A source that fails is final, because the next source would act as a principal that nobody has chosen. The seal is the exception:
// see [Options.Lenient]. As in AWS's own tools, a profile without credentials is no source, and leads to the machine's role.
package awsconfig

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"net/url"
	"os"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/credentials/ec2rolecreds"
	"github.com/aws/aws-sdk-go-v2/credentials/endpointcreds"
	"github.com/aws/aws-sdk-go-v2/credentials/stscreds"
	"github.com/aws/aws-sdk-go-v2/feature/ec2/imds"
	"github.com/aws/aws-sdk-go-v2/service/sts"
	"github.com/aws/smithy-go/logging"

	"warder/internal/usertext"
)

// GlobalRegion is the region of a [Config] if nothing names one. A web identity then goes to the global endpoint of STS.
const GlobalRegion = "aws-global"

// ErrNoRole means that no source is configured, and that the machine's metadata service has no credentials either.
var ErrNoRole = errors.New("the environment has none, and no role of the machine is available")

// Options narrow the search. The zero value searches like AWS's own tools.
type Options struct {
	Region          string // replaces the region of the environment and of the profile
	CredentialsFile string // replaces ~/.aws, and comes before the environment; it must have the profile "default"
	// Lenient searches exactly as AWS's SDK does, which passes over an incomplete source. A node should not stay sealed while it has
	// a role that may use its keys.
	Lenient bool
	// IgnoresProfiles takes no credentials from ~/.aws. AWS_PROFILE is then an error, unless the environment has keys, which come first.
	IgnoresProfiles bool
	HTTPClient      aws.HTTPClient // nil means the SDK's own
}

// Config is the configuration for the SDK's clients, which renew the credentials by themselves.
type Config struct {
	aws.Config
	Current aws.Credentials // the credentials that Load has found
	Source  string          // where they are from, for messages
}

// Load finds credentials. Its errors contain no secrets.
func Load(ctx context.Context, o Options) (Config, error) {
	mistake := o.check()
	if mistake != nil && !o.Lenient {
		return Config{}, mistake
	}
	found, err := o.search(ctx)
	if err != nil && mistake != nil {
		return Config{}, mistake
	}
	return found, err
}

func (o Options) search(ctx context.Context) (Config, error) {
	settings, err := config.LoadDefaultConfig(ctx, o.forSDK()...)
	if err != nil {
		return Config{}, fmt.Errorf("%s: %s", cmp.Or(o.CredentialsFile, "the environment or ~/.aws"), Describe(err))
	}
	source := o.sourceOf(settings.Credentials)
	if source == machineRole && strings.EqualFold(os.Getenv("AWS_EC2_METADATA_DISABLED"), "true") {
		return Config{}, fmt.Errorf("%w: AWS_EC2_METADATA_DISABLED is set", ErrNoRole)
	}
	current, err := settings.Credentials.Retrieve(ctx)
	switch {
	case err != nil && source == machineRole:
		return Config{}, fmt.Errorf("%w: %s", ErrNoRole, Describe(err))
	case err != nil:
		return Config{}, fmt.Errorf("%s: %s", source, Describe(err))
	case !current.HasKeys():
		return Config{}, fmt.Errorf("%s: the answer has no access key, or no secret for it", source)
	}
	return Config{Config: settings, Current: current, Source: source}, nil
}

// check finds the mistakes that the SDK would pass over, or explain badly.
func (o Options) check() error {
	switch {
	case o.CredentialsFile != "":
		if _, err := os.Stat(o.CredentialsFile); err != nil {
			return err
		}
		return usertext.WhyNotPlain(o.CredentialsFile)
	case hasAccessKeyVariable():
		if cmp.Or(os.Getenv("AWS_SECRET_ACCESS_KEY"), os.Getenv("AWS_SECRET_KEY")) == "" {
			return errors.New("the environment has an access key, but no secret in AWS_SECRET_ACCESS_KEY")
		}
		return nil
	case o.IgnoresProfiles && os.Getenv("AWS_PROFILE") != "":
		return errors.New("$AWS_PROFILE is not supported: unset it, " +
			"or give the token of aws sts get-web-identity-token with --proof env:VARIABLE")
	case os.Getenv("AWS_WEB_IDENTITY_TOKEN_FILE") != "", o.IgnoresProfiles:
		return nil
	}
	return errors.Join(
		usertext.WhyNotPlain(cmp.Or(os.Getenv("AWS_SHARED_CREDENTIALS_FILE"), config.DefaultSharedCredentialsFilename())),
		usertext.WhyNotPlain(cmp.Or(os.Getenv("AWS_CONFIG_FILE"), config.DefaultSharedConfigFilename())),
	)
}

// hasVariablesWithCredentials reports whether the environment has a source that comes before every profile.
func hasVariablesWithCredentials() bool {
	return hasAccessKeyVariable() || os.Getenv("AWS_WEB_IDENTITY_TOKEN_FILE") != ""
}

func hasAccessKeyVariable() bool {
	return cmp.Or(os.Getenv("AWS_ACCESS_KEY_ID"), os.Getenv("AWS_ACCESS_KEY")) != ""
}

func (o Options) forSDK() []func(*config.LoadOptions) error {
	options := []func(*config.LoadOptions) error{
		config.WithRegion(o.Region), config.WithDefaultRegion(GlobalRegion), config.WithLogger(logging.Nop{}),
		config.WithHTTPClient(o.HTTPClient),
	}
	if !o.Lenient {
		options = append(options, o.connections()...)
	}
	switch {
	case o.CredentialsFile != "": // a named profile must exist, and comes before the environment
		return append(options, config.WithSharedCredentialsFiles([]string{o.CredentialsFile}), config.WithSharedConfigFiles([]string{}),
			config.WithSharedConfigProfile("default"))
	case o.IgnoresProfiles && os.Getenv("AWS_PROFILE") == "": // the SDK demands a named profile, even beside keys in the environment
		return append(options, config.WithSharedCredentialsFiles([]string{}), config.WithSharedConfigFiles([]string{}))
	case !o.Lenient && !hasVariablesWithCredentials(): // the SDK passes over a missing profile that AWS_DEFAULT_PROFILE names
		return append(options, config.WithSharedConfigProfile(cmp.Or(os.Getenv("AWS_PROFILE"), os.Getenv("AWS_DEFAULT_PROFILE"))))
	}
	return options
}

// connections says how the sources of credentials are reached.
func (o Options) connections() []func(*config.LoadOptions) error {
	client, local := o.HTTPClient, o.HTTPClient
	if client == nil {
		own := awshttp.NewBuildableClient().WithTransportOptions(func(t *http.Transport) { t.Proxy = chooseProxy })
		client = own
		// The SDK's client follows a redirect with the container's token, and gives a busy machine's metadata service only half a second.
		local = &http.Client{
			Transport: own.GetTransport(), Timeout: localTimeout,
			CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		}
	}
	return []func(*config.LoadOptions) error{
		config.WithHTTPClient(client),
		config.WithEndpointCredentialOptions(func(container *endpointcreds.Options) { container.HTTPClient = local }),
		config.WithEC2RoleCredentialOptions(func(role *ec2rolecreds.Options) { role.Client = imds.New(imds.Options{HTTPClient: local}) }),
		config.WithWebIdentityRoleCredentialOptions(func(role *stscreds.WebIdentityRoleOptions) {
			if client, isSet := role.Client.(*sts.Client); isSet {
				role.Client = atCommonEndpoint(client)
			}
		}),
		config.WithAssumeRoleCredentialOptions(func(role *stscreds.AssumeRoleOptions) {
			if client, isSet := role.Client.(*sts.Client); isSet {
				role.Client = atCommonEndpoint(client)
			}
		}),
	}
}

// localTimeout limits one request to the metadata service or the container's endpoint. Outside a cloud, nobody answers it.
const localTimeout = 3 * time.Second

// atCommonEndpoint applies AWS_ENDPOINT_URL to a client that has no endpoint of its own. The SDK creates the clients for credentials
// before it reads that variable, so they would send a token for a private STS to Amazon.
func atCommonEndpoint(client *sts.Client) *sts.Client {
	endpoint, options := os.Getenv("AWS_ENDPOINT_URL"), client.Options()
	isIgnored := strings.EqualFold(os.Getenv("AWS_IGNORE_CONFIGURED_ENDPOINT_URLS"), "true")
	if endpoint != "" && !isIgnored && options.BaseEndpoint == nil {
		options.BaseEndpoint = &endpoint
	}
	return sts.New(options, KeepOwnEndpoint)
}

// KeepOwnEndpoint lets a client use a configured endpoint beside AWS_USE_DUALSTACK_ENDPOINT. The SDK would refuse that combination.
func KeepOwnEndpoint(options *sts.Options) {
	if options.BaseEndpoint != nil {
		options.EndpointOptions.UseDualStackEndpoint = aws.DualStackEndpointStateDisabled
	}
}

// metadataIPv6 has the addresses of the metadata service and of EKS Pod Identity. In IPv4, they are link-local.
var metadataIPv6 = netip.MustParsePrefix("fd00:ec2::/32")

// chooseProxy uses no proxy for a metadata service, because the proxy would get the credentials of its own machine.
func chooseProxy(request *http.Request) (*url.URL, error) {
	address, _ := netip.ParseAddr(request.URL.Hostname()) // a name gives the zero address
	if address.IsLinkLocalUnicast() || metadataIPv6.Contains(address) {
		return nil, nil
	}
	return http.ProxyFromEnvironment(request)
}

const (
	containerRole = "the endpoint of Pod Identity or ECS"
	machineRole   = "the machine's role"
)

// IsMachineRole reports whether the credentials are from the metadata service of an EC2 instance.
func (c Config) IsMachineRole() bool { return c.Source == machineRole }

func (o Options) sourceOf(provider aws.CredentialsProvider) string {
	switch {
	case aws.IsCredentialsProvider(provider, (*ec2rolecreds.Provider)(nil)):
		return machineRole
	case aws.IsCredentialsProvider(provider, (*endpointcreds.Provider)(nil)):
		return containerRole
	case aws.IsCredentialsProvider(provider, (*stscreds.WebIdentityRoleProvider)(nil)):
		return "the web identity"
	case o.CredentialsFile != "":
		return o.CredentialsFile
	case hasAccessKeyVariable():
		return "the environment"
	}
	return "the profile in ~/.aws"
}
