package platformtoken

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"warder/internal/sockets"
	"warder/internal/usertext"
)

const ecsAddress = "169.254.170.2"

// containerHosts serve the credentials of ECS and of EKS Pod Identity.
var containerHosts = []string{ecsAddress, "169.254.170.23", "fd00:ec2::23", "localhost"}

// awsRole is a role's temporary credentials, with the names that the services of ECS and EC2 use.
type awsRole struct {
	AccessKeyID, SecretAccessKey, Token string

	region string
}

// findAWSRole tries the sources in the order of AWS's SDKs. It never passes over a configured source, because the next has another role.
func findAWSRole(ctx context.Context, network sockets.Network, getenv func(string) string) (awsRole, error) {
	container := getenv("AWS_CONTAINER_CREDENTIALS_FULL_URI")
	if path := getenv("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI"); path != "" {
		container = "http://" + ecsAddress + path
	}
	switch id := getenv("AWS_ACCESS_KEY_ID"); {
	case id != "":
		return awsRole{AccessKeyID: id, SecretAccessKey: getenv("AWS_SECRET_ACCESS_KEY"), Token: getenv("AWS_SESSION_TOKEN")}, nil
	case getenv("AWS_PROFILE") != "" || getenv("AWS_WEB_IDENTITY_TOKEN_FILE") != "":
		return awsRole{}, errors.New("$AWS_PROFILE and $AWS_WEB_IDENTITY_TOKEN_FILE are not supported: " +
			"unset them, or give the token of aws sts get-web-identity-token with --proof env:VARIABLE")
	case container != "":
		return containerRole(ctx, network, container, getenv)
	case strings.EqualFold(getenv("AWS_EC2_METADATA_DISABLED"), "true"):
		return awsRole{}, errors.New("the environment has none, and $AWS_EC2_METADATA_DISABLED is true")
	}
	return instanceRole(ctx, network, cmp.Or(getenv("AWS_EC2_METADATA_SERVICE_ENDPOINT"), "http://"+metadataAddress))
}

func containerRole(ctx context.Context, network sockets.Network, address string, getenv func(string) string) (awsRole, error) {
	at, err := url.Parse(address)
	if err != nil || at.Scheme != "https" && !net.ParseIP(at.Hostname()).IsLoopback() && !slices.Contains(containerHosts, at.Hostname()) {
		return awsRole{}, errors.New("$AWS_CONTAINER_CREDENTIALS_FULL_URI must use HTTPS, loopback, or the address of ECS or EKS")
	}
	header := http.Header{}
	if file := getenv("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"); file != "" {
		text, err := usertext.ReadFile(file)
		if err != nil {
			return awsRole{}, err
		}
		header.Set("Authorization", string(usertext.Trim(text)))
	} else if token := getenv("AWS_CONTAINER_AUTHORIZATION_TOKEN"); token != "" {
		header.Set("Authorization", token)
	}
	return fetchRole(ctx, network, request{address: address, header: header})
}

// instanceRole asks version 2 of EC2's metadata service.
func instanceRole(ctx context.Context, network sockets.Network, address string) (awsRole, error) {
	address = strings.TrimSuffix(address, "/") + "/latest/"
	session, err := request{
		method: http.MethodPut, address: address + "api/token", header: http.Header{"X-Aws-Ec2-Metadata-Token-Ttl-Seconds": {"60"}},
	}.send(ctx, network)
	if err != nil {
		return awsRole{}, err
	}
	metadata := func(path string) request {
		return request{address: address + "meta-data/" + path, header: http.Header{"X-Aws-Ec2-Metadata-Token": {session}}}
	}
	name, err := metadata("iam/security-credentials/").send(ctx, network)
	if err != nil {
		return awsRole{}, err
	}
	role, err := fetchRole(ctx, network, metadata("iam/security-credentials/"+name))
	if err == nil {
		role.region, _ = metadata("placement/region").send(ctx, network) // without it, the caller demands $AWS_REGION
	}
	return role, err
}

func fetchRole(ctx context.Context, network sockets.Network, r request) (role awsRole, err error) {
	text, err := r.send(ctx, network)
	if err == nil && (json.Unmarshal([]byte(text), &role) != nil || role.AccessKeyID == "" || role.SecretAccessKey == "") {
		return awsRole{}, errors.New("the response contains no access key")
	}
	return role, err
}
