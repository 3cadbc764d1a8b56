package cluster

import (
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/certfile"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/session"
)

func okFinding(check warderv1.Check, message string) *warderv1.Finding {
	return &warderv1.Finding{Check: check, Severity: warderv1.Severity_SEVERITY_OK, Message: message}
}

func warningFinding(check warderv1.Check, message, remedy string) *warderv1.Finding {
	return &warderv1.Finding{Check: check, Severity: warderv1.Severity_SEVERITY_WARNING, Message: message, Remedy: remedy}
}

func faultFinding(check warderv1.Check, message, remedy string) *warderv1.Finding {
	return &warderv1.Finding{Check: check, Severity: warderv1.Severity_SEVERITY_FAULT, Message: message, Remedy: remedy}
}

// reached reports whether the node has answered, even if only with a refusal.
func (n *nodeDiagnosis) reached() bool {
	reason := client.Reason(n.err)
	return n.err == nil || reason != warderv1.Reason_REASON_UNSPECIFIED && reason != warderv1.Reason_REASON_DEADLINE_EXCEEDED
}

const diagnoseLocally = "run as root on the node's machine: warder diagnose --socket " + command.DefaultSocket

// explainFailure returns the findings for a node that has sent no diagnosis.
func explainFailure(node *nodeDiagnosis) []*warderv1.Finding {
	failure, _ := failure.NewReport("", node.err)
	found := faultFinding(warderv1.Check_CHECK_SERVICE, failure.Message, failure.Next)
	invalid, isInvalid := errors.AsType[x509.CertificateInvalidError](node.err)
	switch reason := client.Reason(node.err); {
	case isInvalid && invalid.Reason == x509.Expired:
		found.Check, found.Message = warderv1.Check_CHECK_CERTIFICATES, "the certificate of the node or of its authority is not valid now: "+invalid.Detail
		found.Remedy = "check the clock of this machine, then " + diagnoseLocally
	case errors.Is(node.err, client.ErrUnreachable):
		found.Remedy += "; a node that has stopped says why in its log: journalctl -u warder"
	case !node.reached():
		found.Message = "the node does not answer: " + failure.Message
		found.Remedy = "check the network, and whether the node's process or disk hangs: journalctl -u warder, dmesg"
	case reason == warderv1.Reason_REASON_SEALED:
		found.Remedy = "for the exact cause and its remedy, " + diagnoseLocally
	case reason == warderv1.Reason_REASON_AUDIT_UNAVAILABLE:
		found.Check, found.Remedy = warderv1.Check_CHECK_DISK, "check whether the node's disk is full, read-only or damaged (df, dmesg), or a file in audit/ was renamed; then restart the node"
	default:
		return explainRefusal(node, failure)
	}
	return []*warderv1.Finding{found}
}

// explainRefusal returns the findings for a node that does not accept the caller.
func explainRefusal(node *nodeDiagnosis, failure failure.Report) []*warderv1.Finding {
	refusal := faultFinding(warderv1.Check_CHECK_SERVICE, "the node refuses the diagnosis: "+failure.Message, failure.Next)
	if reason := client.Reason(node.err); reason == warderv1.Reason_REASON_CERTIFICATE_EXPIRED || reason == warderv1.Reason_REASON_CERTIFICATE_NOT_YET_VALID {
		refusal.Check = warderv1.Check_CHECK_CERTIFICATES
		refusal.Remedy = "if your certificate is valid, the node's clock is wrong; without a certificate, " + diagnoseLocally
	}
	if node.whyNotReady == "" {
		return []*warderv1.Finding{refusal}
	}
	return []*warderv1.Finding{faultFinding(warderv1.Check_CHECK_SERVICE, "the node is not ready: "+node.whyNotReady, diagnoseLocally), refusal}
}

// answered returns the nodes that have sent a diagnosis.
func (d *diagnosis) answered() []*nodeDiagnosis {
	return slices.DeleteFunc(slices.Clone(d.nodes), func(n *nodeDiagnosis) bool { return n.err != nil })
}

// checkVersions compares the nodes' versions with each other, and with the version of this program.
func (d *diagnosis) checkVersions(own string) {
	const check = warderv1.Check_CHECK_VERSIONS
	versions, list := map[string]bool{}, []string{}
	for _, node := range d.answered() {
		versions[node.response.GetVersion()] = true
		list = append(list, node.name()+" has "+node.response.GetVersion())
	}
	for _, node := range d.answered() {
		found := okFinding(check, "version "+node.response.GetVersion())
		if len(versions) > 1 {
			found = warningFinding(check, "the nodes' versions differ: "+strings.Join(list, ", "),
				"see how to finish the upgrade with: warder upgrade check")
		}
		node.findings = append(node.findings, found)
	}
	if len(versions) > 0 && !versions[own] {
		d.local = append(d.local, warningFinding(check, "this program has version "+own+", but "+list[0], "use the nodes' version here, or upgrade and restart the nodes"))
	}
}

// clockTolerance is how far the caller's clock may differ from a node's.
const clockTolerance = 2 * time.Second

// checkOwnClock warns if the caller's clock agrees with no node. Only this check notices that all nodes have the same wrong time.
func (d *diagnosis) checkOwnClock() {
	var differences []time.Duration
	for _, node := range d.answered() {
		now := node.response.GetNow().AsTime() // the node read its clock between sent and received
		differences = append(differences, max(node.sent.Sub(now), now.Sub(node.received)))
	}
	if len(differences) > 0 && slices.Min(differences) > clockTolerance {
		d.local = append(d.local, warningFinding(warderv1.Check_CHECK_CLOCK,
			fmt.Sprintf("the clock differs from every node's by at least %s", slices.Min(differences).Round(time.Second)),
			"synchronise the clocks of this machine and of the nodes: timedatectl set-ntp true"))
	}
}

// checkOwnCertificate checks the validity period of the caller's certificate.
func checkOwnCertificate(path string) *warderv1.Finding {
	const check = warderv1.Check_CHECK_CERTIFICATES
	certificate, err := certfile.Read(path)
	if err != nil {
		return warningFinding(check, err.Error(), "store the certificate in a file of its own, so that it can be renewed")
	}
	switch now, end := time.Now(), certificate.NotAfter.UTC().Format(time.RFC3339); {
	case now.After(certificate.NotAfter):
		return faultFinding(check, "your certificate expired at "+end,
			session.AdviceAfterExpiry(certificate,
				"let another operator run warder identity issue, or run warder operator certificate as root on a node's machine"))
	case now.Before(certificate.NotBefore):
		return faultFinding(check, "your certificate is not valid yet", "synchronise the clock of this machine: timedatectl set-ntp true")
	case now.After(certfile.RenewalDueAt(certificate)):
		return warningFinding(check, "your certificate expires at "+end, "run warder identity renew")
	default:
		return okFinding(check, "your certificate is valid until "+end)
	}
}
