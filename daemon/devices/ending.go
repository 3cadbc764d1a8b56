package devices

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"time"

	"warder/daemon/core/base/attention"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/feature"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/core/storage/kvread"
	"warder/daemon/devices/ca"
	"warder/daemon/secrets/signingkey"
	"warder/keystore/kv"
)

// Operators get a message a year before a certificate ends, and another one 90 days before.
const (
	firstNotice = 365 * 24 * time.Hour
	lastNotice  = 90 * 24 * time.Hour
)

// What the status says, once for all namespaces that its caller sees.
var (
	chainWarning = attention.New("see warder device ca list, and install a new chain or run warder device ca rotate",
		"a certificate in the chain of a device CA ends within a year, or has ended")
	makerWarning = attention.New("see warder device profile show, and add its successor",
		"a certificate of a manufacturer in a device profile ends within a year")
	signerWarning = attention.New("see warder key show --pem, and run warder firmware certify --replace",
		"a certificate in the chain of a firmware key ends within a year, and devices then refuse updates")
	formerWarning = attention.New("devices that have not fetched cacerts or renewed with warder since its rotation must do so",
		"a former CA of the cluster ends within a year")
)

// endings reports the certificates that devices or services depend on, and that end soon.
type endings struct {
	node *feature.Node
	find func(context.Context) ([]ending, error)
}

func (e endings) sources() attention.Sources {
	return attention.Sources{attention.From(attention.Status, e.warnings), {For: attention.Messages, Find: e.troubles}}
}

type ending struct {
	namespace identity.Name
	what      string // such as "the device CA plant/devices"
	subject   string
	at        time.Time
	warning   *attention.Condition
}

// forEach returns an ending like this one for each certificate that ends after since, and within a year of now.
func (e ending) forEach(certificates [][]byte, since, now time.Time) (found []ending) {
	for _, der := range certificates {
		if one, err := x509.ParseCertificate(der); err == nil && one.NotAfter.After(since) && one.NotAfter.Sub(now) < firstNotice {
			e.subject, e.at = one.Subject.String(), one.NotAfter
			found = append(found, e)
		}
	}
	return found
}

func endingsOfCAs(n *feature.Node) endings {
	return endings{n, func(ctx context.Context) (found []ending, _ error) {
		cas, err := kvread.View(ctx, n.DB, func(tx *kv.Tx) ([]ca.CA, error) { return ca.List(tx, identity.Name{}) })
		now := n.Clock()
		for _, one := range cas {
			e := ending{namespace: one.Namespace, what: fmt.Sprintf("the device CA %s/%s", one.Namespace, one.Name), warning: &chainWarning}
			found = append(found, e.forEach(one.Chain, now.Add(-lastNotice), now)...)
		}
		return found, err
	}}
}

func endingsOfDevices(n *feature.Node, keys *signingkey.Keys) endings {
	return endings{n, func(ctx context.Context) (found []ending, _ error) {
		var profiles []ca.Profile
		var signers []signingkey.Certified
		former, formerErr := n.Authority.NextFormerEnd(ctx)
		err := n.DB.View(ctx, func(tx *kv.Tx) (err error) {
			if profiles, err = ca.ListDeviceProfiles(tx, identity.Name{}); err == nil {
				signers, err = keys.ListCertified(tx)
			}
			return err
		})
		now := n.Clock()
		for _, key := range signers {
			what := fmt.Sprintf("version %d of the key %s/%s", key.Chosen, key.Namespace, key.Name)
			e := ending{namespace: key.Namespace, what: what, warning: &signerWarning}
			found = append(found, e.forEach(signingkey.DER(key.Chain), now.Add(-lastNotice), now)...)
		}
		for _, p := range profiles {
			e := ending{namespace: p.Namespace, what: fmt.Sprintf("the profile %s/%s", p.Namespace, p.Name), warning: &makerWarning}
			found = append(found, e.forEach(slices.Concat(p.Manufacturers, p.TPMMakers), now, now)...)
			ofCluster := ending{p.Namespace, "the devices of " + p.Namespace.String(), "a former CA of the cluster", former, &formerWarning}
			if !former.IsZero() && former.Sub(now) < firstNotice && !slices.Contains(found, ofCluster) {
				found = append(found, ofCluster)
			}
		}
		return found, errors.Join(err, formerErr)
	}}
}

func (e endings) warnings(ctx context.Context) (warnings []attention.Condition) {
	found, _ := e.find(ctx) // a sealed node has its own warning
	for _, one := range found {
		if rpc.Sees(ctx, one.namespace) && !slices.ContainsFunc(warnings, func(c attention.Condition) bool { return c.Problem == one.warning.Problem }) {
			warnings = append(warnings, *one.warning)
		}
	}
	return warnings
}

func (e endings) troubles(ctx context.Context) (troubles []attention.Condition, _ error) {
	found, err := e.find(ctx)
	for _, one := range found {
		c, day := one.warning, one.at.UTC().Format(time.DateOnly)
		troubles = append(troubles, attention.Condition{
			Kind:      attention.CertificateEnding,
			Subject:   fmt.Sprintln(one.what, one.subject, day, one.at.Sub(e.node.Clock()) < lastNotice),
			Namespace: one.namespace,
			Title:     fmt.Sprintf("a certificate for %s ends on %s", one.what, day),
			Problem:   c.Problem, Remedy: c.Remedy + "; this concerns " + one.subject,
		})
	}
	return troubles, err
}
