package daemon_test

import (
	"encoding/base64"
	"fmt"
	"strings"
	"testing"
	"time"

	"warder/internal/testkit/judgetest"
	"warder/internal/testkit/seedtest"
	"warder/internal/testkit/testnode"
	"warder/keystore"
)

// secretChange returns a method and its body. If the request stores a value, it is this one.
func (w rightsWorld) secretChange(value string) (method, body string) {
	const secret, share = `"namespace":"shop","name":"prod-db"`, `"namespace":"system","name":"share"`
	metadata := `,"metadata":{` + w.pick(`"owner":"ann"`, `"neverExpires":true`, fmt.Sprintf(`"expiresAt":"209%d-01-01T00:00:00Z"`, w.IntN(9)))
	fields := fmt.Sprintf(`,"fields":[{"name":"a","value":%q}]%s}`, base64.StdEncoding.EncodeToString([]byte(value)), metadata)
	rotate := "CredentialService/RotateCredential " + secret + fields + w.pick("", `,"grace":"0s"`, `,"grace":"0.001s"`)
	annotate := "SecretService/AnnotateSecret " + secret + metadata + "}"
	restore := fmt.Sprintf(`SecretService/RestoreSecret %s,"version":%d`, secret, w.IntN(3))
	const text = `@share("read")
		permit (principal == Workload::"mail/web", action == Action::"credential.reveal", resource == Credential::"shop/prod-db");`
	method, body, _ = strings.Cut(w.pick(
		`CredentialService/PutCredential "profile":"static",`+secret+fields, rotate, rotate, annotate, annotate, restore, restore,
		"CredentialService/DeleteCredential "+secret+w.pick("", "", `,"destroy":true`),
		fmt.Sprintf(`CredentialService/DestroyCredentialVersion %s,"version":%d`, secret, 1+w.IntN(3)),
		`SecretService/SetRecoveryWindow "window":`+w.pick(`"0s"`, `"3600s"`, `"3600s"`, `"7200s"`),
		w.pick(fmt.Sprintf(`PolicyService/PutPolicy %s,"text":%q`, share, text), "PolicyService/DeletePolicy "+share),
	), " ")
	return method, "{" + body + "}"
}

// observeSecret adds to [rightsWorld.observe] which values can be read, and how late each one's reminder comes. It also returns the
// versions that are not lost, and the recovery window.
func (w rightsWorld) observeSecret() (passing, safe judgetest.Behaviour, window time.Duration) {
	_, err := w.credentials.Sweep(w.Context(), time.Now())
	testnode.FailOn(w, err)
	history, err := w.credentials.History(w.Context(), probedSecret, time.Now())
	testnode.FailOn(w, err)
	passing, safe = w.observe(), judgetest.Behaviour{}
	passing["old values stay"] = int64(history.Window)
	for _, v := range history.All() {
		if v.State == keystore.Active || !v.Until.IsZero() {
			safe[v.ID] = 0
		}
		if values, _, err := w.credentials.Reveal(w.Context(), probedSecret, v.Number, time.Now()); err == nil && !v.IsDeleted {
			key, year := "reads "+string(values["a"].Reveal()), int64(v.Expires.Year())
			if v.Expires.IsZero() {
				year = 10_000
			}
			passing[key] = max(passing[key], year)
		}
	}
	return passing, safe, history.Window
}

// TestNeutralChangesOfSecretsLoosenNothing also checks that a change which loses a value has context.destroys.
//
//suite:slow
func TestNeutralChangesOfSecretsLoosenNothing(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		w := openRightsWorld(t, seedtest.Rand(t))
		w.node.Workload(t, "mail", "web")
		careful := w.node.CreateOperator(t, w.node.Admin(), "system", "careful", "admins")
		w.node.Permit(t, "system", "careful", `forbid (principal == Operator::"system/careful", action, resource) when { context.destroys };`)
		before, wasSafe, _ := w.observeSecret()
		count, gaining, losing := judgetest.Count(t, 10), 0, 0
		for i := range count {
			method, body := w.secretChange(fmt.Sprint(i))
			verdict, err := checkChange(t, w.node.Client, method, body)
			testnode.FailOn(t, err)
			_, refusal := checkChange(t, careful.Client, method, body)
			w.node.Post(t, w.node.Operator, "/warder.v1."+method, body)
			time.Sleep(2 * time.Millisecond)
			after, isSafe, window := w.observeSecret()
			before[fmt.Sprint("reads ", i)] = after[fmt.Sprint("reads ", i)] // its writer knows a new value
			gains, lost := after.Gains(before), wasSafe.Gains(isSafe)
			if len(gains) > 0 && !strings.Contains(verdict.String(), "EFFECT_KIND_LOOSENS") {
				t.Errorf("%s %s is neutral, but admits: %s", method, body, gains)
			}
			isOnlyRemedy := window == 0 && (strings.Contains(method, "Rotate") || strings.Contains(method, "Destroy")) // for a leaked value
			if len(lost) > 0 && refusal == nil && !isOnlyRemedy {
				t.Errorf("%s %s does not count as destruction, but loses %s", method, body, lost)
			}
			before, wasSafe, gaining, losing = after, isSafe, gaining+min(1, len(gains)), losing+min(1, len(lost))
		}
		if gaining < count/40 || losing < count/40 {
			t.Errorf("of %d changes, only %d have given something, and %d have lost a value", count, gaining, losing)
		}
	})
}
