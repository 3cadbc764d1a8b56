package ship

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"

	"warder/internal/sockets"
	"warder/internal/usertext"
)

// OTLP sends log records to an OpenTelemetry collector, as OTLP/HTTP with JSON.
type OTLP struct {
	URL         string // such as https://collector:4318/v1/logs
	TLS         *tls.Config
	HeadersFile string          // has lines of "Name: value", for authentication; read for each batch; may be empty
	Network     sockets.Network // optional; tests replace it
}

type object = map[string]any

func attribute(key, value string) object {
	return object{"key": key, "value": object{"stringValue": value}}
}

// Send implements [Receiver].
func (o OTLP) Send(ctx context.Context, records []Record) error {
	const severityInfo = 9
	logs := make([]object, len(records))
	for i, record := range records {
		r := record.GetRecord()
		logs[i] = object{
			"timeUnixNano": strconv.FormatInt(r.GetTime().AsTime().UnixNano(), 10), "severityNumber": severityInfo, "body": object{"stringValue": string(record.JSON)},
			"attributes": []object{attribute("warder.action", r.GetAction()), attribute("warder.decision", r.GetDecision().String())},
		}
	}
	body, err := json.Marshal(object{"resourceLogs": []object{{
		"resource":  object{"attributes": []object{attribute("service.name", "warder"), attribute("service.instance.id", records[0].GetRecord().GetNodeId())}},
		"scopeLogs": []object{{"scope": object{"name": "warder.audit"}, "logRecords": logs}},
	}}})
	if err != nil {
		return err
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, o.URL, bytes.NewReader(body))
	if err == nil {
		err = o.addHeaders(request.Header)
	}
	if err != nil {
		return err
	}
	response, err := (&http.Transport{DialContext: o.Network.Dial, TLSClientConfig: o.TLS, DisableKeepAlives: true}).RoundTrip(request) // follows no redirects
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if half := len(records) / 2; response.StatusCode == http.StatusRequestEntityTooLarge && half > 0 { // the same batch would never pass
		if err := o.Send(ctx, records[:half]); err != nil {
			return err
		}
		return o.Send(ctx, records[half:])
	}
	return checkResponse(response)
}

// checkResponse returns an error unless the collector has accepted every record. An audit record is never given up, although OTLP allows that.
func checkResponse(response *http.Response) error {
	if response.StatusCode/100 != 2 {
		return fmt.Errorf("the collector answers with status %d", response.StatusCode)
	}
	var answer struct {
		PartialSuccess struct {
			RejectedLogRecords json.Number `json:"rejectedLogRecords"`
		} `json:"partialSuccess"`
	}
	if err := json.NewDecoder(io.LimitReader(response.Body, 64<<10)).Decode(&answer); err != nil && !errors.Is(err, io.EOF) {
		return errors.New("the answer is not OTLP's JSON")
	}
	if rejected, _ := answer.PartialSuccess.RejectedLogRecords.Float64(); rejected > 0 {
		return fmt.Errorf("the collector has rejected %.0f records", rejected)
	}
	return nil
}

// addHeaders never quotes the file in an error, because it has secrets.
func (o OTLP) addHeaders(header http.Header) error {
	header.Set("Content-Type", "application/json")
	if o.HeadersFile == "" {
		return nil
	}
	text, err := usertext.ReadFile(o.HeadersFile)
	if err != nil {
		return err
	}
	for line := range strings.Lines(string(text)) {
		if line = strings.TrimSpace(line); line == "" {
			continue
		}
		name, value, found := strings.Cut(line, ":")
		if !found || name == "" || strings.Trim(strings.ToLower(name), "abcdefghijklmnopqrstuvwxyz0123456789-_") != "" {
			return fmt.Errorf(`a line of %s does not have the form "Name: value"`, o.HeadersFile)
		}
		header.Add(name, strings.TrimSpace(value))
	}
	return nil
}
