package botproxy

import (
	"net/http"

	"warder/api/gateway"
	warderv1 "warder/api/warder/v1"
)

// unknownOutcomeResponses maps each host to the error response with which its broker says that a request may or may not have been executed.
type unknownOutcomeResponses map[string]gateway.UnknownForm

func unknownOutcomeResponsesOf(brokers []*warderv1.Broker) unknownOutcomeResponses {
	forms := unknownOutcomeResponses{}
	for _, broker := range brokers {
		form := broker.GetUnknownOutcome()
		for _, host := range form.GetHosts() {
			forms[host] = gateway.UnknownForm{Status: int(form.GetStatus()), Body: form.GetBody()}
		}
	}
	return forms
}

// failOutcomeUnknown tells the bot that its request may or may not have been executed. It uses the error format of the broker at host.
func (a *Agent) failOutcomeUnknown(w http.ResponseWriter, host, message string) {
	status, contentType, body := a.forms[host].Response("warder agent: " + message)
	w.Header().Set(gateway.OutcomeHeader, string(gateway.Unknown))
	w.Header().Set("X-Should-Retry", "false") // for the SDKs of language models, as a node sets it
	respond(w, status, contentType, body)
}
