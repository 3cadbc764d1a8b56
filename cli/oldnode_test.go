package cli_test

import (
	"testing"

	"google.golang.org/protobuf/proto"

	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/oldnode"
	"warder/daemon/exchange/catalog"
)

func TestBotsGetTheSameSettingsFromOldAndNewNodes(t *testing.T) {
	profiles, err := catalog.Builtin()
	if err != nil {
		t.Fatal(err)
	}
	compared := 0
	for p := range profiles.All() {
		got := oldnode.ClientHints(p.Name)
		if got == nil {
			continue
		}
		compared++
		want := &warderv1.ClientHints{NoCcxt: p.Clients.NoCCXT, CcxtFuturesClass: p.Clients.CCXTFuturesClass, FreqtradeSpot: p.Clients.FreqtradeSpot}
		for _, lines := range p.Clients.Lines {
			want.Lines = append(want.Lines, &warderv1.ClientLines{Name: lines.Name, Title: lines.Title, Text: lines.Text})
		}
		if !proto.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", p.Name, got, want)
		}
	}
	if compared != 4 {
		t.Errorf("compared %d exchanges, want 4", compared)
	}
}
