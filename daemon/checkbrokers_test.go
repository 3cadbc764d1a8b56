package daemon_test

import (
	"os"
	"strings"
	"testing"

	"warder/daemon"
)

func TestCheckBrokers(t *testing.T) {
	text, err := os.ReadFile("exchange/broker/testdata/resign.json")
	if err != nil {
		t.Fatal(err)
	}
	total, failures, err := daemon.CheckBrokerProfiles(text)
	if err != nil || total == 0 || len(failures) > 0 {
		t.Errorf("got %d vectors, the failures %v, and %v", total, failures, err)
	}
	changed := strings.Replace(string(text), `"broker": "okx"`, `"broker": "kraken"`, 1)
	if _, failures, err := daemon.CheckBrokerProfiles([]byte(changed)); err != nil || len(failures) != 1 || !strings.Contains(failures[0].Error(), "kraken") {
		t.Errorf("a vector with the wrong broker: %v, %v", failures, err)
	}
	if _, _, err := daemon.CheckBrokerProfiles([]byte(`{}`)); err == nil {
		t.Error("a file without an array was accepted")
	}
}
