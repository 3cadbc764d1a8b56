package devices_test

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"warder/cli"
	"warder/internal/testkit/testnode"
)

func TestFeedSignOutlivesItsTokens(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newFleetFixture(t, "")
		renew := "feed token --ttl 1m --max-uses 2 --out $DIR/token" + f.enrol("a")
		f.Warder(renew)
		stdin, meter := io.Pipe()
		var stdout, stderr testnode.LockedBuffer
		code := make(chan int, 1)
		go func() {
			defer stdin.Close()
			code <- cli.Run(t.Context(), cli.Env{
				Args:  []string{"feed", "sign", "--token-file", f.Dir + "/token"},
				Stdin: stdin, Stdout: &stdout, Stderr: &stderr, Getenv: func(string) string { return "" },
			})
		}()
		send := func(lines string) {
			fmt.Fprintln(meter, lines)
			time.Sleep(time.Second)
		}
		send("one")
		time.Sleep(time.Minute)
		send("two\nthree")
		time.Sleep(2 * time.Minute) // the next token does not cover their time
		f.Warder(renew)
		send("four")
		f.Warder(renew)
		send("five")
		f.Warder(renew)
		send("six")
		f.Check(os.Remove(f.Dir + "/token"))
		send("seven")
		send("dropped\neight\nnine" + strings.Repeat("\nspent", 9998))
		f.Warder(renew)
		meter.Close()
		if got := <-code; got != 2 {
			t.Errorf("exit code %d, although readings were left out", got)
		}
		f.Match("feed sign", stderr.String(), []string{
			"line 2 on.*warder feed token", "!line 3", "line 2 on.*again", "dropped, from line 8", "signed: 9999",
		})
		f.Warder(renew)
		signed, why, exit := f.Try("feed sign --exit-on-expiry --token-file $DIR/token", "a\nb\nc\nd\n")
		f.Match("--exit-on-expiry", fmt.Sprint(signed, why, exit), []string{`"data":"b"`, "line 3: .*spent", "!held", `2\z`})

		f.WriteFile("feed", []byte(stdout.String()))
		f.Warder("feed trust -n plant --out $DIR/trust")
		f.Check(f.Run.End())
		time.Sleep(12 * time.Minute)
		const verify = "feed verify --trust $DIR/trust $DIR/feed --from-start"
		f.Fails(verify, "stale.*older than 5m.*--max-age")
		f.Fails(verify+" --max-trust-age 1m", "warder feed trust.*--max-trust-age")
		f.Fails(verify+" --purpose order", "check --purpose")
		f.Warder(verify+" --max-age 1h", `\A.* one\n.* two\n.* three\n.* four\n.* 5 .* five\n.* six\n.* seven\n.* eight\n.* nine\n\z`)
	})
}

func TestInterruptedFeedSignAccountsForWhatItHolds(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newFleetFixture(t, "")
		renew := "feed token --max-uses 1 --out $DIR/token" + f.enrol("a")
		f.Warder(renew)
		stdin, meter := io.Pipe()
		defer meter.Close()
		ctx, interrupt := context.WithCancel(t.Context())
		var stdout, stderr testnode.LockedBuffer
		code := make(chan int, 1)
		go func() {
			code <- cli.Run(ctx, cli.Env{
				Args:  []string{"feed", "sign", "--token-file", f.Dir + "/token"},
				Stdin: stdin, Stdout: &stdout, Stderr: &stderr, Getenv: func(string) string { return "" },
			})
		}()
		fmt.Fprintln(meter, "one\ntwo\nthree")
		time.Sleep(time.Second)
		f.Warder(renew)
		interrupt()
		got := <-code
		f.Match("feed sign", fmt.Sprint(stdout.String(), stderr.String(), got), []string{`"data":"two"`, "!three", "not signed: 1", `2\z`})
	})
}

func TestExpiredDeviceEnrolsIntoItsOldDirectory(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newFleetFixture(t, "--lifetime 1m")
		asDevice := f.enrol("a")
		time.Sleep(61 * time.Second)
		f.WriteFile("token", []byte(f.token("a")))
		const enrol = "device enrol --enrolment-token @$DIR/token --out $DIR/a"
		files := []string{"a/certificate.pem", "a/ca.pem", "a/context.yaml"}
		f.Fails(enrol, append(files, "move these files away and repeat")...)
		for _, name := range files {
			f.Check(os.Remove(filepath.Join(f.Dir, name)))
		}
		f.Warder(enrol)
		f.Warder("identity renew" + asDevice)
	})
}

//suite:slow
func TestVerifierThatJoinsLateLosesNoReading(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newFleetFixture(t, "")
		sign := func(device string) (token, readings string) {
			f.Warder("feed token --out $DIR/token-" + device + f.enrol(device))
			token, readings, _ = strings.Cut(f.Pipe("one\ntwo\n", "feed sign --token-file $DIR/token-"+device), "\n")
			return token + "\n", readings
		}
		tokenOfA, readingsOfA := sign("a")
		tokenOfB, readingsOfB := sign("b")
		verify := func(lines string, patterns ...string) {
			f.Warder("feed trust -n plant --out $DIR/trust")
			stdout, stderr, code := f.Try("feed verify --trust $DIR/trust", lines)
			f.Match("feed verify", fmt.Sprintf("%s%sexit %d", stdout, stderr, code), patterns)
		}
		const validOfA = `\Adevice:plant/a 1 .* one\ndevice:plant/a 2 .* two\n`
		verify(readingsOfA+readingsOfB+tokenOfA+tokenOfB, validOfA+".*/b 1 .*\n.*/b 2 ", "line 1: waits", "!line 2", `exit 0\z`)
		verify(readingsOfA+readingsOfB+tokenOfA, validOfA, "!plant/b", "line 4: invalid token", "problems: 2", `exit 2\z`)
		verify(readingsOfA+readingsOfA+tokenOfA, validOfA, "line 3: repeated", "valid readings: 2,")
		verify(strings.Replace(readingsOfA, `"two"`, `"ten"`, 1)+tokenOfA, "!ten", "line 2: wrong signature")
		verify(readingsOfA+strings.ReplaceAll(readingsOfA, `"seq":`, `"number":`)+tokenOfA, validOfA, "line 3: malformed")
		damaged := tokenOfA[:len(tokenOfA)-20] + "AAAAAAAA" + tokenOfA[len(tokenOfA)-12:]
		verify(readingsOfA+damaged+tokenOfA, validOfA, "line 3: invalid token", "problems: 1")

		t.Log("Readings whose token never comes cannot fill the memory.")
		large := strings.Replace(readingsOfB, `"one"`, `"`+strings.Repeat("x", 60_000)+`"`, 1)
		verify(strings.Repeat(large, 300)+readingsOfA+tokenOfA, validOfA, "(?s)line 1: invalid token.*line 601: waits")

		f.Warder("device revoke plant/b --yes")
		verify(readingsOfB+tokenOfB, "!device:plant/b 1", "line 3: revoked token", "valid readings: 0,")
	})
}
