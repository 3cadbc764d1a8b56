package cli_test

import (
	"context"
	"slices"
	"sync"

	"github.com/rogpeppe/go-internal/testscript"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	warderv1 "warder/api/warder/v1"
)

// fakeUpgrades answers with the status that a script has set. Switching a feature off takes one request for the status.
type fakeUpgrades struct {
	mu     sync.Mutex
	status warderv1.GetUpgradeStatusResponse
}

// setUpgradeStatus is the script command "upgradestatus FILE".
func setUpgradeStatus(ts *testscript.TestScript, _ bool, args []string) {
	f := &ts.Value("fake").(*fake).upgrades
	f.mu.Lock()
	defer f.mu.Unlock()
	ts.Check(protojson.Unmarshal([]byte(ts.ReadFile(args[0])), &f.status))
}

func (f *fakeUpgrades) GetUpgradeStatus(context.Context, *warderv1.GetUpgradeStatusRequest) (*warderv1.GetUpgradeStatusResponse, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	answer := proto.CloneOf(&f.status)
	f.status.Features = slices.DeleteFunc(f.status.Features, (*warderv1.ClusterFeature).GetSwitchingOff)
	return answer, nil
}

func (f *fakeUpgrades) SetUpgradeHold(_ context.Context, request *warderv1.SetUpgradeHoldRequest) (*warderv1.SetUpgradeHoldResponse, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.status.Hold = request.GetRelease()
	for _, feature := range f.status.GetFeatures() {
		feature.SwitchingOff = true
	}
	return &warderv1.SetUpgradeHoldResponse{}, nil
}
