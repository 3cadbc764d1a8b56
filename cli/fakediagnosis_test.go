package cli_test

import (
	"context"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	warderv1 "warder/api/warder/v1"
)

// fakeDiagnosis is the diagnosis of a fake node. All nodes' clocks are an hour ahead. The second node has another version and a hostile name.
type fakeDiagnosis struct {
	fake     *fake
	isSecond bool
}

func (d fakeDiagnosis) Diagnose(context.Context, *warderv1.DiagnoseRequest) (*warderv1.DiagnoseResponse, error) {
	answer := &warderv1.DiagnoseResponse{NodeId: "n1", Version: "v9", Now: timestamppb.New(time.Now().Add(time.Hour)), Findings: []*warderv1.Finding{
		{Check: warderv1.Check_CHECK_DISK, Severity: warderv1.Severity_SEVERITY_OK, Message: "9 GiB are free"},
		{Check: warderv1.Check_CHECK_HSM, Severity: warderv1.Severity_SEVERITY_WARNING, Message: "soft\x1b[2Jware", Remedy: "use an HSM"},
	}}
	if d.isSecond {
		answer.NodeId, answer.Version = "../../n2", "v10"
	}
	if second := d.fake.second.Load(); second != nil {
		answer.Members = []*warderv1.Member{{Id: "n1", ApiAddress: "https://another-address.invalid"}, {Id: "n2", ApiAddress: second.URL}}
	}
	return answer, nil
}

func (fakeDiagnosis) GetDebugData(context.Context, *warderv1.GetDebugDataRequest) (*warderv1.GetDebugDataResponse, error) {
	return &warderv1.GetDebugDataResponse{Log: []byte("the node runs\n")}, nil
}
