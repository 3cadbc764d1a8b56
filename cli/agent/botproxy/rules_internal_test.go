package botproxy

import (
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"warder/internal/testkit/ruletest"
)

func TestWhatIsAHostWithAPort(t *testing.T) {
	longest := strings.Repeat("a", 253)
	ruletest.True(t, map[string]bool{"with a port": isHostAndPort("api.example:443"), "253 characters": isHostAndPort(longest)})
	ruletest.False(t, map[string]bool{
		"an empty port":       isHostAndPort("api.example:"),
		"letters in the port": isHostAndPort("api.example:4x3"),
		"no host":             isHostAndPort(":443"),
		"254 characters":      isHostAndPort(longest + "a"),
		"a dot at the end":    isHostAndPort("api.example."),
	})
}

func TestWhichRequestsMayComeFromAWebPage(t *testing.T) {
	may := func(address, host, site string) bool {
		return MayComeFromWebPage(&http.Request{
			URL: ruletest.Must(url.Parse(address)), Host: host, Header: http.Header{"Sec-Fetch-Site": {site}},
		})
	}
	ruletest.True(t, map[string]bool{
		"another site":        may("/", "localhost", "cross-site"),
		"it asks for a proxy": may("http://localhost/", "localhost", ""),
	})
	ruletest.False(t, map[string]bool{
		"the user has typed the address": may("/", "localhost", "none"),
		"HTTP/1.0 without a host":        may("/", "", ""),
	})
}

func TestWhichDirectoryKeepsOtherUsersAway(t *testing.T) {
	isPrivate := func(mode os.FileMode) bool {
		dir := t.TempDir()
		ruletest.Accepted(t, map[string]error{"chmod": os.Chmod(dir, mode)})
		return isInPrivateDirectory(filepath.Join(dir, "socket"))
	}
	ruletest.True(t, map[string]bool{"only its owner": isPrivate(0o700)})
	ruletest.False(t, map[string]bool{"its group too": isPrivate(0o710), "everybody": isPrivate(0o701)})
}

func TestALeaseHas40To600Digits(t *testing.T) {
	found := func(digits int) int {
		return len(strings.TrimPrefix(findPlainLease("key="+leasePrefix+strings.Repeat(base32Alphabet[:1], digits)), leasePrefix))
	}
	ruletest.Equal(t, "39", found(39), 0)
	ruletest.Equal(t, "40", found(40), 40)
	ruletest.Equal(t, "601", found(601), 600)
}

func TestARefusedLeaseIsInUseUntilItExpires(t *testing.T) {
	isInUse := func(problem string, endsIn time.Duration) bool {
		return len((&leaseRenewer{known: map[string]*trackedLease{"a": {Expires: time.Now().Add(endsIn), problem: problem}}}).inUse()) > 0
	}
	ruletest.True(t, map[string]bool{"never refused": isInUse("", -time.Hour), "refused, but valid": isInUse("revoked", time.Hour)})
	ruletest.False(t, map[string]bool{"refused and expired": isInUse("revoked", -time.Hour)})
}

func TestTheBotsHighestNumberNeverFalls(t *testing.T) {
	var n botNumbers
	n.scan([]byte("35=D\x0134=7\x0135=0\x0134=3\x01"))
	ruletest.Equal(t, "the highest", n.highest, 7)
	ruletest.Equal(t, "a heartbeat is idle", n.lastIdle, 3)
	n.scan([]byte("35=AB\x0134=8\x01"))
	ruletest.Equal(t, "a multileg order is not", n.lastIdle, 0)
}
