package botproxy

import (
	"encoding/json"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	warderv1 "warder/api/warder/v1"
)

const realKeyRefusal = `the request is signed with a real key, so no limit would apply; give the bot the lines of "warder bot connect", or start the agent with --allow-real-keys`

// signaturePlaces has, by host, where requests have their signature or secret. See warderv1.Broker.SignaturePlaces.
type signaturePlaces map[string][]string

func signaturePlacesOf(brokers []*warderv1.Broker) signaturePlaces {
	places := signaturePlaces{}
	for i, broker := range brokers {
		hosts, _ := brokerAddresses(brokers[i : i+1])
		for _, host := range hosts {
			places[host] = slices.Compact(slices.Sorted(slices.Values(slices.Concat(places[host], broker.GetSignaturePlaces()))))
		}
	}
	return places
}

// hasSignature reports whether a request or a WebSocket message has a value in one of the host's places.
func (p signaturePlaces) hasSignature(host, address string, header http.Header, body []byte) bool {
	return slices.ContainsFunc(p[host], func(place string) bool {
		switch kind, name, _ := strings.Cut(place, ":"); kind {
		case "header":
			return header.Get(name) != ""
		case "json":
			name, condition, isConditional := strings.Cut(name, " if ")
			pointer, text, _ := strings.Cut(condition, "=")
			return hasMember(body, name) && (!isConditional || member(body, pointer) == text)
		default:
			_, query, _ := strings.Cut(address, "?")
			params, _ := url.ParseQuery(query + "&" + string(body)) // it returns the parameters that are valid
			return params.Get(name) != ""
		}
	})
}

func hasMember(text []byte, pointer string) bool {
	value := member(text, pointer)
	return value != nil && value != ""
}

// member returns the value that a JSON text has at a pointer, or nil.
func member(text []byte, pointer string) (value any) {
	if json.Unmarshal(text, &value) != nil {
		return nil
	}
	for name := range strings.SplitSeq(strings.TrimPrefix(pointer, "/"), "/") {
		list, _ := value.([]any)
		if index, err := strconv.Atoi(name); err == nil && index >= 0 && index < len(list) {
			value = list[index]
		} else {
			object, _ := value.(map[string]any)
			value = object[name]
		}
	}
	return value
}

// refusesRealKey reports a request without a lease to the cluster if it is signed, and says whether the agent must refuse it.
func (a *Agent) refusesRealKey(host, address string, header http.Header, body []byte) bool {
	withoutQuery, _, _ := strings.Cut(address, "?")
	isKeyless := a.keylessURLs[strings.TrimPrefix(withoutQuery, "https://")] != "" && hasMember(body, "/signature")
	if !isKeyless && !a.signatures.hasSignature(host, address, header, body) {
		return false
	}
	switch isNews := a.reporter.noteBypass(host); {
	case isNews && a.config.RefuseRealKeys:
		a.config.Log("request to %s: refused: %s", host, realKeyRefusal)
	case isNews:
		a.config.Log(`request to %s: it is signed with a real key, so no limit or halt applies; give the bot the lines of "warder bot connect"`, host)
	}
	return a.config.RefuseRealKeys
}
