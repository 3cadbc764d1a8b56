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

// endings finds the certificates that devices depend on, and that end soon.
type endings struct {
	node *feature.Node
	keys *signingkey.Keys
}

type ending struct {
	namespace identity.Name
	what      string // such as "the device CA plant/devices"
	subject   string
	at        time.Time
	warning   *attention.Condition
}

func (e endings) find(ctx context.Context) (found []ending, _ error) {
	var cas []ca.CA
	var profiles []ca.Profile
	var signers []signingkey.Certified
	former, formerErr := e.node.Authority.NextFormerEnd(ctx)
	err := e.node.DB.View(ctx, func(tx *kv.Tx) (err error) {
		if cas, err = ca.List(tx, identity.Name{}); err == nil {
			profiles, err = ca.ListProfiles(tx, identity.Name{})
		}
		if err == nil {
			signers, err = e.keys.ListCertified(tx)
		}
		return err
	})
	now := e.node.Clock()
	add := func(namespace identity.Name, what string, certificates [][]byte, since time.Time, warning *attention.Condition) {
		for _, der := range certificates {
			if one, err := x509.ParseCertificate(der); err == nil && one.NotAfter.After(since) && one.NotAfter.Sub(now) < firstNotice {
				found = append(found, ending{namespace, what, one.Subject.String(), one.NotAfter, warning})
			}
		}
	}
	for _, one := range cas {
		add(one.Namespace, fmt.Sprintf("the device CA %s/%s", one.Namespace, one.Name), one.Chain, now.Add(-lastNotice), &chainWarning)
	}
	for _, key := range signers {
		add(key.Namespace, fmt.Sprintf("version %d of the key %s/%s", key.Chosen, key.Namespace, key.Name), signingkey.DER(key.Chain), now.Add(-lastNotice), &signerWarning)
	}
	for _, p := range profiles {
		add(p.Namespace, fmt.Sprintf("the profile %s/%s", p.Namespace, p.Name), slices.Concat(p.Manufacturers, p.TPMMakers), now, &makerWarning)
		ofCluster := ending{p.Namespace, "the devices of " + p.Namespace.String(), "a former CA of the cluster", former, &formerWarning}
		if !former.IsZero() && former.Sub(now) < firstNotice && !slices.Contains(found, ofCluster) {
			found = append(found, ofCluster)
		}
	}
	return found, errors.Join(err, formerErr)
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
