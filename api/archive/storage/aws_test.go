package storage_test

import (
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"

	"github.com/minio/minio-go/v7"

	"warder/api/archive/storage"
	"warder/internal/testkit/usertexttest"
)

// cloud responds to all HTTP requests of a store, so that none opens a socket. It records their hosts and access keys.
type cloud struct{ requests []string }

var accessKey = regexp.MustCompile(`=\w+`)

func (c *cloud) RoundTrip(r *http.Request) (*http.Response, error) {
	w, key := httptest.NewRecorder(), accessKey.FindString(r.Header.Get("Authorization"))
	c.requests = append(c.requests, r.URL.Host+key)
	switch {
	case r.URL.Query().Has("location") && strings.Contains(r.URL.String(), "in-ohio"):
		fmt.Fprint(w, "<LocationConstraint>us-east-2</LocationConstraint>")
	case strings.HasPrefix(r.URL.Host, "in-ohio.") && !strings.Contains(r.URL.Host, "us-east-2"):
		w.WriteHeader(http.StatusMovedPermanently)
	case strings.Contains(r.URL.Path, "in-ohio") && !strings.Contains(r.Header.Get("Authorization"), "/us-east-2/s3/"):
		w.WriteHeader(http.StatusBadRequest)
	case strings.HasPrefix(r.URL.Host, "ipv6.") && !strings.Contains(r.URL.Host, "dualstack"):
		return nil, syscall.ENETUNREACH
	case strings.Contains(r.URL.Path, "no-tokens") && key == "=WEB": // versitygw's response to a session token
		w.WriteHeader(http.StatusBadRequest)
	case strings.Contains(r.URL.Path, "for-keys") && key != "=FILE":
		w.WriteHeader(http.StatusForbidden)
	case r.Method == http.MethodDelete && (key != "" && !strings.Contains(r.URL.Path, "closed") || strings.Contains(r.URL.Path, "public")):
		w.WriteHeader(http.StatusNoContent)
	case r.Method == http.MethodDelete:
		w.WriteHeader(http.StatusForbidden)
	case r.Method == http.MethodPost && key != "":
		fmt.Fprint(w, `<AssumeRoleResponse><AssumeRoleResult><Credentials><AccessKeyId>ASSUMED</AccessKeyId><SecretAccessKey>s</SecretAccessKey>
<SessionToken>t</SessionToken><Expiration>2100-01-01T00:00:00Z</Expiration></Credentials></AssumeRoleResult></AssumeRoleResponse>`)
	case r.Method == http.MethodPost:
		fmt.Fprint(w, `<AssumeRoleWithWebIdentityResponse xmlns="https://sts.amazonaws.com/doc/2011-06-15/"><AssumeRoleWithWebIdentityResult>
<Credentials><AccessKeyId>WEB</AccessKeyId><SecretAccessKey>s</SecretAccessKey><Expiration>2100-01-01T00:00:00Z</Expiration>
<SessionToken>t</SessionToken></Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>`)
	case r.URL.Path == "/broken":
		w.WriteHeader(http.StatusBadRequest)
	case strings.HasSuffix(r.URL.Path, "/role"):
		fmt.Fprint(w, `{"Code": "Success", "AccessKeyId": "ROLE", "SecretAccessKey": "s", "Expiration": "2100-01-01T00:00:00Z"}`)
	default: // the metadata service's token, or its list of roles
		w.Header().Set("X-Aws-Ec2-Metadata-Token-Ttl-Seconds", "300")
		fmt.Fprint(w, "role")
	}
	return w.Result(), nil
}

const profile = "[default]\naws_access_key_id = FILE\naws_secret_access_key = hidden\n"

// newCloud also replaces AWS's variables, and changes to a folder with the files "profile" and "damaged".
func newCloud(t *testing.T, variables string) *cloud {
	c, newTransport := &cloud{}, minio.DefaultTransport
	t.Cleanup(func() { minio.DefaultTransport = newTransport })
	minio.DefaultTransport = func(bool) (*http.Transport, error) {
		local := &http.Transport{Protocols: &http.Protocols{}}
		local.Protocols.SetHTTP1(true)
		local.RegisterProtocol("http", c)
		local.RegisterProtocol("https", c)
		return local, nil
	}
	for _, variable := range os.Environ() {
		if name, _, _ := strings.Cut(variable, "="); strings.HasPrefix(name, "AWS_") {
			t.Setenv(name, "")
		}
	}
	const defaults = "CONFIG_FILE=none SHARED_CREDENTIALS_FILE=none EC2_METADATA_SERVICE_ENDPOINT=http://127.0.0.1:1 "
	for variable := range strings.FieldsSeq(defaults + variables) {
		name, value, _ := strings.Cut(variable, "=")
		t.Setenv("AWS_"+name, value)
	}
	t.Chdir(t.TempDir())
	write(t, "profile", profile)
	write(t, "damaged", "[default]\nhidden\n")
	return c
}

func write(t *testing.T, name, text string) {
	t.Helper()
	if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

func (c *cloud) open(cfg storage.Config) (storage.Store, error) {
	cfg.CredentialsClient = &http.Client{Transport: c}
	return storage.Open(cfg)
}

// want deletes a file twice. The pattern must match the requests, followed by the first error.
func (c *cloud) want(t *testing.T, cfg storage.Config, pattern string) {
	t.Helper()
	c.requests = nil
	store, err := c.open(cfg)
	for i := 0; i < 2 && err == nil; i++ {
		err = store.Delete(t.Context(), "file")
	}
	got := fmt.Sprintf("%s; %v", strings.Join(c.requests, " "), err)
	if !regexp.MustCompile("^"+pattern).MatchString(got) || strings.Contains(got, "hidden") {
		t.Errorf("got %q; want %q", got, pattern)
	}
	if errors.Is(err, fs.ErrPermission) && !strings.HasPrefix(got, "localhost") || errors.Is(err, fs.ErrNotExist) {
		t.Errorf("%q looks like a locked or missing backup", err)
	}
}

func TestHostOfS3(t *testing.T) {
	const region = "region=us-east-2"
	for _, c := range []struct{ variables, options, want string }{
		{"", region, "backups.s3.us-east-2.amazonaws.com="},
		{"", "endpoint=https://s3.eu-west-1.amazonaws.com", "backups.s3.eu-west-1.amazonaws.com="},
		{"", "endpoint=https://s3.dualstack.eu-west-1.amazonaws.com", "backups.s3.dualstack.eu-west-1.amazonaws.com="},
		{"USE_DUALSTACK_ENDPOINT=true", region, "backups.s3.dualstack.us-east-2.amazonaws.com="},
		{"USE_FIPS_ENDPOINT=true REGION=us-west-2", region, "backups.s3-fips.us-east-2.amazonaws.com="},
		{"USE_FIPS_ENDPOINT=TRUE USE_DUALSTACK_ENDPOINT=true REGION=us-west-2", "", "backups.s3-fips.dualstack.us-west-2.amazonaws.com="},
		{"USE_FIPS_ENDPOINT=true", "", "; .*needs a region"},
		{"ENDPOINT_URL=http://127.0.0.1:2", region, "127.0.0.1:2="},
		{"ENDPOINT_URL=http://127.0.0.1:2 ENDPOINT_URL_S3=http://127.0.0.1:3", region, "127.0.0.1:3="},
		{"ENDPOINT_URL_S3=http://127.0.0.1:3", region + "&endpoint=http://127.0.0.1:4", "127.0.0.1:4="},
		{"ENDPOINT_URL=http://127.0.0.1:2 IGNORE_CONFIGURED_ENDPOINT_URLS=true", region, "backups.s3.us-east-2.amazonaws.com="},
		{"", "region=eusc-de-east-1", "s3.eusc-de-east-1.amazonaws.eu="},
		{"", "region=cn-north-1", "backups.s3.cn-north-1.amazonaws.com.cn="},
		{"", "region=us-east-1", "backups.s3.us-east-1.amazonaws.com="},
		{"", "region=me-west-1", "backups.s3.me-west-1.amazonaws.com="},
		{"USE_DUALSTACK_ENDPOINT=true", "region=xx-new-1", "backups.s3.dualstack.xx-new-1.amazonaws.com="},
		{"", "endpoint=https://s3.xx-new-1.amazonaws.com", "backups.s3.xx-new-1.amazonaws.com="},
		{"", "region=frankfurt", "; .*frankfurt.* is no region"},
		{"REGION=me-west-1", "", "backups.s3.me-west-1.amazonaws.com="},
		{"DEFAULT_REGION=eu-west-1", "", "backups.s3.eu-west-1.amazonaws.com="},
		{"REGION=us-west-2", "endpoint=https://s3.eu-west-1.amazonaws.com", "backups.s3.eu-west-1.amazonaws.com="},
		{"ENDPOINT_URL=127.0.0.1:2", region, "; .*AWS_ENDPOINT_URL"},
	} {
		t.Run(c.variables, func(t *testing.T) {
			newCloud(t, c.variables).want(t, storage.Config{Location: "s3://backups?" + c.options, CredentialsFile: "profile"}, c.want)
		})
	}
}

const localBucket = "?region=eu-west-1&endpoint=http://localhost"

func TestCredentialsForS3(t *testing.T) {
	const pod = "CONTAINER_CREDENTIALS_FULL_URI=http://127.0.0.1:2"
	const web = "ENDPOINT_URL_STS=http://127.0.0.1:3 ROLE_ARN=web WEB_IDENTITY_TOKEN_FILE="
	for _, c := range []struct{ variables, want string }{
		{"", "(127.0.0.1:1 )+localhost=ROLE localhost=ROLE; <nil>"},
		{"EC2_METADATA_DISABLED=true", "localhost; .*no credentials.*AWS_EC2_METADATA_DISABLED"},
		{"EC2_METADATA_DISABLED=true " + pod + "/role", "127.0.0.1:2 localhost=ROLE localhost=ROLE; <nil>"},
		{pod + "/broken", "127.0.0.1:2; .*no credentials.*400"},
		{pod + "/broken SHARED_CREDENTIALS_FILE=profile", "localhost=FILE"},
		{web + "profile SHARED_CREDENTIALS_FILE=profile", "127.0.0.1:3 localhost=WEB localhost=WEB; <nil>"},
		{web + "missing", "; .*no credentials.*missing"},
		{web + "missing ACCESS_KEY_ID=ENV SECRET_ACCESS_KEY=s", "localhost=ENV"},
		{"SHARED_CREDENTIALS_FILE=profile PROFILE=mistyped EC2_METADATA_DISABLED=true", "; .*no credentials.*mistyped"},
		{"SHARED_CREDENTIALS_FILE=profile DEFAULT_PROFILE=mistyped", "; .*no credentials.*mistyped"},
		{"USE_DUALSTACK_ENDPOINT=true " + web + "profile", "127.0.0.1:3 localhost=WEB"},
		{"ACCESS_KEY=ENV", "; .*no credentials.*environment.*AWS_SECRET_ACCESS_KEY"},
		{"ENDPOINT_URL=http://127.0.0.1:4 ROLE_ARN=web WEB_IDENTITY_TOKEN_FILE=profile", "127.0.0.1:4 localhost=WEB"},
		{"ENDPOINT_URL=http://127.0.0.1:4 " + web + "profile", "127.0.0.1:3 localhost=WEB"},
		{"ACCESS_KEY_ID=ENV", "; .*no credentials.*environment.*AWS_SECRET_ACCESS_KEY"},
	} {
		t.Run(c.variables, func(t *testing.T) {
			newCloud(t, c.variables).want(t, storage.Config{Location: "s3://backups" + localBucket}, c.want)
		})
	}
	newCloud(t, "EC2_METADATA_DISABLED=true").want(t, storage.Config{Location: "s3://public" + localBucket}, "localhost localhost; <nil>")
}

func TestARefusalNamesTheSourceOfTheCredentials(t *testing.T) {
	c := newCloud(t, "CONTAINER_CREDENTIALS_FULL_URI=http://127.0.0.1:2/role")
	c.want(t, storage.Config{Location: "s3://backups" + localBucket}, "127.0.0.1:2 localhost=ROLE localhost=ROLE; <nil>")
	store, err := c.open(storage.Config{Location: "s3://closed" + localBucket})
	if err == nil {
		err = store.Delete(t.Context(), "file")
	}
	if !errors.Is(err, fs.ErrPermission) || !strings.Contains(err.Error(), "Pod Identity") {
		t.Errorf("got %v", err)
	}
}

func TestAProfileCanAssumeARole(t *testing.T) {
	c := newCloud(t, "SHARED_CREDENTIALS_FILE=roles PROFILE=backup")
	write(t, "roles", profile+"[backup]\nrole_arn = arn:aws:iam::123456789012:role/backup\nsource_profile = default\n")
	c.want(t, storage.Config{Location: "s3://backups" + localBucket}, "sts.eu-west-1.amazonaws.com=FILE (localhost=ASSUMED ?){2}; <nil>")
	t.Setenv("AWS_ENDPOINT_URL", "http://127.0.0.1:4")
	c.want(t, storage.Config{Location: "s3://backups" + localBucket}, "127.0.0.1:4=FILE localhost=ASSUMED")
	t.Setenv("AWS_IGNORE_CONFIGURED_ENDPOINT_URLS", "true")
	c.want(t, storage.Config{Location: "s3://backups" + localBucket}, "sts.eu-west-1.amazonaws.com=FILE localhost=ASSUMED")
}

func TestUnreadableProfileDoesNotLeadToTheMachinesRole(t *testing.T) {
	const credentials = "SHARED_CREDENTIALS_FILE=marked"
	for _, variables := range []string{credentials, credentials + " PROFILE=default", "CONFIG_FILE=marked"} {
		c := newCloud(t, variables)
		write(t, "marked", "\uFEFF"+profile)
		c.want(t, storage.Config{Location: "s3://backups" + localBucket}, "; .*no credentials.*marked.*byte order mark")
		t.Setenv("AWS_PROFILE", "")
		t.Setenv("AWS_ACCESS_KEY_ID", "ENV")
		t.Setenv("AWS_SECRET_ACCESS_KEY", "s")
		c.want(t, storage.Config{Location: "s3://backups" + localBucket}, "localhost=ENV")
	}
}

func TestAChangedCredentialsFileAppliesToTheNextRequest(t *testing.T) {
	c := newCloud(t, "")
	store, err := c.open(storage.Config{Location: "s3://backups" + localBucket, CredentialsFile: "profile"})
	if err != nil {
		t.Fatal(err)
	}
	for _, key := range []string{"OLD", "NEW"} {
		write(t, "profile", strings.Replace(profile, "FILE", key, 1))
		if err := store.Delete(t.Context(), "file"); err != nil {
			t.Fatal(err)
		}
	}
	if got := strings.Join(c.requests, " "); got != "localhost=OLD localhost=NEW" {
		t.Errorf("got the requests %q", got)
	}
}

func TestCredentialsFileForS3(t *testing.T) {
	c := newCloud(t, "ACCESS_KEY_ID=ENV SECRET_ACCESS_KEY=s")
	with := func(file string) storage.Config {
		return storage.Config{Location: "s3://backups" + localBucket, CredentialsFile: file}
	}
	for form, want := range map[string]string{
		"clean": "localhost=FILE localhost=FILE; <nil>", "CRLF": "localhost=FILE localhost=FILE; <nil>",
		"byte order mark": "localhost=FILE localhost=FILE; <nil>",
		"UTF-16LE":        "; .*no credentials.*save it as UTF-8", "UTF-16BE": "; .*no credentials.*save it as UTF-8",
	} {
		write(t, form, string(usertexttest.Saved(profile)[form]))
		c.want(t, with(form), want)
	}
	c.want(t, with("missing"), "; .*no credentials.*no such file")
	c.want(t, with("damaged"), "; .*no credentials.*damaged")
	write(t, "empty", "[default]\n")
	c.want(t, with("empty"), "; .*no credentials.*empty")
}

func TestFailureIsFinal(t *testing.T) {
	const web, keys = "ENDPOINT_URL_STS=http://127.0.0.1:3 ROLE_ARN=web WEB_IDENTITY_TOKEN_FILE=", " SHARED_CREDENTIALS_FILE=profile"
	for _, c := range []struct{ variables, bucket, want string }{
		{web + "profile" + keys, "no-tokens" + localBucket, "127.0.0.1:3 localhost=WEB; .*credentials are from.*web identity"},
		{web + "missing" + keys, "backups" + localBucket, "; .*no credentials.*web identity.*missing"},
		{web + "missing", "public" + localBucket, "; .*no credentials.*web identity"},
		{"PROFILE=mistyped" + keys, "backups" + localBucket, "; .*no credentials.*profile, mistyped"},
		{"PROFILE=mistyped EC2_METADATA_DISABLED=true", "public" + localBucket, "; .*no credentials"},
		{"ENDPOINT_URL=http://localhost" + keys, "closed?region=eu-west-1", "localhost=FILE; .*host is from AWS_ENDPOINT_URL"},
		{keys, "ipv6?region=eu-west-1", `(ipv6.s3.eu-west-1.amazonaws.com=FILE ?)+; .*unreachable`},
	} {
		synctest.Test(t, func(t *testing.T) {
			newCloud(t, c.variables).want(t, storage.Config{Location: "s3://" + c.bucket}, c.want)
		})
	}
}

func TestDeniedWebIdentityDoesNotLeadToTheProfile(t *testing.T) {
	c := newCloud(t, "ENDPOINT_URL_STS=http://127.0.0.1:3 ROLE_ARN=web WEB_IDENTITY_TOKEN_FILE=profile SHARED_CREDENTIALS_FILE=profile")
	store, err := c.open(storage.Config{Location: "s3://for-keys" + localBucket})
	if err == nil {
		err = store.Delete(t.Context(), "file")
	}
	if got := strings.Join(c.requests, " "); !errors.Is(err, fs.ErrPermission) || got != "127.0.0.1:3 localhost=WEB" {
		t.Errorf("got the requests %q, and %v", got, err)
	}
}

func TestRegionOfTheEnvironmentComesBeforeThatOfTheBucket(t *testing.T) {
	for _, c := range []struct{ variables, location, want string }{
		{"REGION=us-east-2", "in-ohio?endpoint=http://localhost", "localhost=FILE localhost=FILE; <nil>"},
		{"REGION=eu-west-1", "in-ohio?endpoint=http://localhost", `localhost=FILE; .*region is from AWS_REGION.*\?region=`},
		{"DEFAULT_REGION=eu-west-1", "in-ohio", `in-ohio.s3.eu-west-1\S+; .*region is from AWS_DEFAULT_REGION`},
		{"REGION=eu-west-1", "in-ohio?region=us-east-2", `(in-ohio.s3.us-east-2.amazonaws.com=FILE ?){2}; <nil>`},
		{"", "in-ohio", `\S+ (in-ohio.s3.us-east-2.amazonaws.com=FILE ?){2}; <nil>`}, // first, the question for the region
	} {
		t.Run(c.variables, func(t *testing.T) {
			newCloud(t, c.variables).want(t, storage.Config{Location: "s3://" + c.location, CredentialsFile: "profile"}, c.want)
		})
	}
}
