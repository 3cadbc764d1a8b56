package signin_test

import (
	"regexp"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/testnode"
)

func TestLeaseEndsWithTheSessionOfAMappedPerson(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f, stub, _ := newTeams(t)
		testnode.PutBinanceKey(t, f.Node.Client, "shop", "binance", testnode.RealKey.ID)
		f.Pipe(`permit (principal in Group::"shop/developers", action == Action::"credential.use", resource);`, "policy put shop/use -")
		ann := f.MustSignIn(stub, claimsOf("ann", "shop-devs"))
		leases, month := f.Node.Dial(t, ann.Caller).Leases, durationpb.New(30*testnode.Day)

		created, err := leases.CreateLease(t.Context(), &warderv1.CreateLeaseRequest{Namespace: "shop", Name: "binance", Ttl: month})
		f.Check(err)
		time.Sleep(time.Second)
		text := regexp.MustCompile(`WARDERLEASE[A-Z2-7]+`).FindString(created.String())
		renewed, err := leases.RenewLease(t.Context(), &warderv1.RenewLeaseRequest{Lease: text, Ttl: month})
		f.Check(err)
		for what, end := range map[string]time.Time{"new": created.GetExpiresAt().AsTime(), "renewed": renewed.GetExpiresAt().AsTime()} {
			if !end.Equal(ann.Ends) {
				t.Errorf("the %s lease ends at %s, want the session's end, %s", what, end, ann.Ends)
			}
		}
	})
}
