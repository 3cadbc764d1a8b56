//go:build e2e

package console_test

import (
	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
)

func (s scene) raiseAlert(decoy string) {
	s.run("credential put " + decoy + " --profile static --field password=env:SECRET")
	s.run("alert decoy " + decoy)
	s.TryRun("credential", "show", decoy, "--reveal", "--linearizable") // the attempt raises the alert
	s.browser("see", "overview", decoy)
}

// useAlerts acknowledges one alert in the browser, and leaves another one open.
func (s scene) useAlerts() {
	s.raiseAlert("trading/bait")
	s.browser("acknowledge", "trading/bait", hostile)
	listed, err := client.Service(s.Client, warderv1connect.NewAlertServiceClient).ListAlerts(client.Linearizable(s.t.Context()),
		&warderv1.ListAlertsRequest{Namespace: "trading", AllNamespaces: true, State: warderv1.AlertState_ALERT_STATE_ACKNOWLEDGED})
	if err != nil || len(listed.GetAlerts()) != 1 || listed.GetAlerts()[0].GetNote() != hostile {
		s.t.Fatalf("the acknowledged alerts are %v: %v", listed, err)
	}
	s.raiseAlert("trading/lure")
}

// acknowledgeWithKey needs a certificate with which no second factor was shown yet.
func (s scene) acknowledgeWithKey(context string) {
	_, address := startConsole(s.t, context, "true")
	s.browser("open", address)
	s.browser("see", "overview", "your certificate")
	s.browser("acknowledgeWithKey", "trading/lure")
	s.browser("seeRow", "alerts", "trading/lure", "acknowledged")
}
