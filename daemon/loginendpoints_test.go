package daemon_test

import (
	"testing"

	"warder/internal/testkit/testnode"
)

func TestLoginLearnsTheOtherNodes(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		one, two, _ := testnode.StartTwo(t)
		proof := one.AddApp(t, "alice")
		f := &testnode.Fixture{T: t, Dir: t.TempDir(), Node: one}
		f.WriteFile("ca.pem", []byte(one.Authority))
		f.Pipe(proof.GetPassword()+"\n"+proof.GetCode()+"\n",
			"login --totp --context $DIR/alice.yaml --ca $DIR/ca.pem --endpoint https://"+one.Config.API.Advertise)
		f.Match("(the context)", f.ReadFile("alice.yaml"), []string{"https://" + one.Config.API.Advertise, "https://" + two.Config.API.Advertise})
	})
}
