package cli

import (
	"context"
	"crypto/x509"
	"fmt"
	"math/rand/v2"
	"net"
	"time"
)

// renewer keeps one certificate valid by renewing it before each expiry.
type renewer struct {
	// current reads the certificate file, which other programs may replace too.
	current func() (*x509.Certificate, error)
	renew   func(context.Context) error
	// report sends a status message to the log and to the service manager.
	report func(format string, args ...any)
	// afterExpiry means that renew needs no valid certificate.
	afterExpiry bool
}

// maxPause is the longest time between two checks of the certificate. Timers stand still while a machine is suspended, so a
// longer pause could end after the certificate has expired.
const maxPause = time.Hour

// run renews the certificate until ctx ends, and then returns nil. It returns an error if the certificate cannot be read, or
// has expired and cannot be renewed any more.
func (r *renewer) run(ctx context.Context) error {
	early := rand.Float64() //nolint:gosec // only spreads the renewals of many clients over time
	var reported time.Time
	for failures := 0; ctx.Err() == nil; {
		own, err := r.current()
		if err != nil {
			return err
		}
		if !time.Now().Before(own.NotAfter) && !r.afterExpiry {
			return errorWithHint("ask an operator to issue a new one: warder identity issue", "the certificate expired at %s", own.NotAfter.UTC().Format(time.RFC3339))
		}
		due := renewalDueAt(own).Add(-time.Duration(early * float64(validityPeriod(own)/12)))
		pause := min(time.Until(due), maxPause)
		if pause > 0 && !due.Equal(reported) {
			r.report("the certificate expires at %s and will be renewed at %s", own.NotAfter.UTC().Format(time.RFC3339), due.UTC().Format(time.RFC3339))
			reported = due
		}
		if pause <= 0 {
			pause = time.Second
			if err := r.renew(ctx); err == nil {
				failures = 0
				r.report("renewed the certificate")
			} else if ctx.Err() == nil {
				pause = min(pause<<min(failures, 20), validityPeriod(own)/20, maxPause)
				failures++
				r.report("the certificate could not be renewed; next attempt in %s: %s", pause.Round(time.Second), shortError(err))
			}
		}
		_ = sleep(ctx, pause) // the loop ends with ctx
	}
	return nil
}

// keepRenewing renews the context file's certificate before each expiry.
func (a *app) keepRenewing(ctx context.Context, s settings, hook string) error {
	return a.runRenewer(ctx, renewer{
		current: func() (*x509.Certificate, error) { return readCertificate(s.Certificate) },
		renew: func(ctx context.Context) error {
			if _, err := a.renew(ctx, s); err != nil {
				return err
			}
			if err := a.runHook(ctx, hook); err != nil {
				a.printNotice(err.Error()) // the renewal itself succeeded
			}
			return nil
		},
	})
}

// runRenewer runs a renewer that reports its status to the log and to systemd (sd_notify(3)).
func (a *app) runRenewer(ctx context.Context, r renewer) error {
	r.report = func(format string, args ...any) {
		text := fmt.Sprintf(format, args...)
		a.printNotice(text)
		a.notifySystemd("READY=1\nSTATUS=" + terminalSafe(text))
	}
	err := r.run(ctx)
	a.notifySystemd("STOPPING=1")
	return err
}

func (a *app) notifySystemd(state string) {
	socket := a.env.Getenv("NOTIFY_SOCKET")
	if socket == "" {
		return
	}
	connection, err := net.Dial("unixgram", socket)
	if err != nil {
		return // status messages are optional: the renewer works without a service manager
	}
	_, _ = connection.Write([]byte(state)) // an error does not matter: status messages are optional
	_ = connection.Close()
}
