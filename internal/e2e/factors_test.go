//go:build e2e

package e2e_test

import (
	"bufio"
	"context"
	"encoding/base32"
	"fmt"
	"image"
	"image/draw"
	"io"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/makiuchi-d/gozxing"
	"github.com/makiuchi-d/gozxing/qrcode"

	"warder/daemon/signin/factor/factortest"
	"warder/internal/testkit/testcluster"
)

// dialogue is a running program that the test reads from and types into.
type dialogue struct {
	t       *testing.T
	command *exec.Cmd
	input   io.WriteCloser
	output  *bufio.Reader
}

func startDialogue(t *testing.T, env []string, program string, args ...string) *dialogue {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), 4*time.Minute)
	command := exec.CommandContext(ctx, program, args...)
	input, _ := command.StdinPipe()
	output, _ := command.StdoutPipe()
	command.Env, command.Stderr = append(os.Environ(), env...), command.Stdout
	t.Cleanup(func() { cancel(); command.Wait() })
	if err := command.Start(); err != nil {
		t.Fatal(err)
	}
	return &dialogue{t, command, input, bufio.NewReader(output)}
}

// expect reads until the output matches a pattern, and returns the pattern's last group.
func (d *dialogue) expect(pattern string) string {
	d.t.Helper()
	expression, seen := regexp.MustCompile(pattern), ""
	for {
		next, _, err := d.output.ReadRune()
		if err != nil {
			d.t.Fatalf("%s: want %q, got:\n%s", d.command, pattern, seen)
		}
		seen += string(next)
		if match := expression.FindStringSubmatch(seen); match != nil {
			return match[len(match)-1]
		}
	}
}

func (d *dialogue) answer(prompt, line string) *dialogue {
	d.t.Helper()
	d.expect(prompt)
	fmt.Fprintln(d.input, line)
	return d
}

// finish is like expect, and also checks the exit code.
func (d *dialogue) finish(code int, pattern string) string {
	d.t.Helper()
	found := d.expect(pattern)
	rest, _ := io.ReadAll(d.output)
	if d.command.Wait(); d.command.ProcessState.ExitCode() != code {
		d.t.Fatalf("%s: %s, want %d\n%s", d.command, d.command.ProcessState, code, rest)
	}
	return found
}

// newTerminal returns a function that runs warder at the terminal of a person with an empty home directory.
func newTerminal(t *testing.T) func(args string) *dialogue {
	env := []string{"XDG_CONFIG_HOME=" + t.TempDir(), "BROWSER=true"}
	return func(args string) *dialogue {
		return startDialogue(t, env, "script", "--quiet", "--return", "--command", os.Getenv(testcluster.BinaryEnv)+" --timeout 1m "+args, os.DevNull)
	}
}

// scanQRCode reads the secret from a QR code in a terminal, as an authenticator app does.
func scanQRCode(t *testing.T, screen string) []byte {
	const scale = 4
	picture := image.NewGray(image.Rect(0, 0, 80*scale, 80*scale))
	draw.Draw(picture, picture.Rect, image.White, image.Point{}, draw.Src)
	for y, line := range regexp.MustCompile("\x1b\\[30;107m([ ▀▄█]+)").FindAllStringSubmatch(screen, -1) {
		for x, block := range []rune(line[1]) {
			rows := map[rune][2]int{'▀': {0, 1}, '▄': {1, 2}, '█': {0, 2}}[block]
			draw.Draw(picture, image.Rect(x*scale, (2*y+rows[0])*scale, (x+1)*scale, (2*y+rows[1])*scale), image.Black, image.Point{}, draw.Src)
		}
	}
	bitmap, _ := gozxing.NewBinaryBitmapFromImage(picture)
	result, err := qrcode.NewQRCodeReader().Decode(bitmap, map[gozxing.DecodeHintType]any{gozxing.DecodeHintType_PURE_BARCODE: true})
	if err != nil {
		t.Fatalf("%v\n%s", err, screen)
	}
	link, _ := url.Parse(result.GetText())
	secret, _ := base32.StdEncoding.DecodeString(link.Query().Get("secret"))
	return secret
}

// TestPeopleSignInWithFactors follows docs/guides/sign-in.md with terminals, Chromium and a virtual security key.
//
//suite:smoke
func TestPeopleSignInWithFactors(t *testing.T) {
	t.Parallel()
	const invitationPattern, passwordPattern = `wfi1\.\w{26}`, `wfp1\.\w{26}`
	browser := startDialogue(t, nil, "node", "clients/securitykey.mjs", "/usr/bin/chromium-headless-shell")
	useKey := func(d *dialogue, mistake, wantPage string) *dialogue {
		t.Helper()
		fmt.Fprintln(browser.input, d.expect(`http://localhost:\d+/\w+/`), mistake)
		if page := browser.expect(`.* \| .*\n`); !regexp.MustCompile(wantPage).MatchString(page) {
			t.Fatalf("the page shows %q, want %q", page, wantPage)
		}
		return d
	}
	c := testcluster.New(t, testcluster.Options{})
	root, alice, bob := newTerminal(t), newTerminal(t), newTerminal(t)
	socket, asAdmin := " --socket "+c.Nodes[0].Socket(), " --context "+c.ContextFile()
	cluster := " --endpoint " + c.Nodes[1].Endpoint() + " --ca " + filepath.Join(c.Dir, "operator", "ca.pem")
	c.Run(t, "identity", "create", "operator:system/alice", "--group", "admins")
	c.Run(t, "identity", "create", "operator:system/bob", "--group", "admins")

	t.Log("Root invites Alice. She adds a security key and signs in.")
	root("factor invite operator:system/alice"+asAdmin).finish(2, "you have no security key")
	invitation := root("factor invite operator:system/alice"+socket).finish(0, invitationPattern)
	useKey(alice("factor add --name blue"+cluster).answer("Invitation: ", invitation), "", "for operator:system/alice . Done").finish(0, "added +blue")
	useKey(alice("login --security-key"+cluster), "wrong-pin", "Sign in . The key was not used.* Done").finish(0, "operator:system/alice")
	alice("factor list").finish(0, "blue +security-key")

	t.Log("Alice invites Bob. He adds an authenticator app and signs in.")
	invitation = useKey(alice("factor invite operator:system/bob"), "", "invitation of operator:system/bob . Done").finish(0, invitationPattern)
	adding := bob("factor add --totp"+cluster).answer("Invitation: ", invitation)
	secret := scanQRCode(t, adding.expect(`(?s)^.*Set-up key`))
	password := adding.answer("Code from", "123").answer("That code is wrong", factortest.Code(secret, time.Now())).finish(0, passwordPattern)
	code, typed := factortest.Code(secret, time.Now().Add(30*time.Second)), filepath.Join(t.TempDir(), "typed")
	os.WriteFile(typed, []byte(password+"\n"+code), 0o600)
	bob("login --totp"+cluster+" <"+typed).finish(0, "operator:system/bob")
	bob("factor verify").answer("Password: ", password).answer("Code from", code).finish(2, "already used")

	t.Log("A policy demands a recent factor. Alice's ordinary certificates have none.")
	var contexts []string
	for range 2 {
		dir := t.TempDir()
		c.Run(t, "identity", "issue", "operator:system/alice", "--out", dir)
		contexts = append(contexts, " --linearizable --context "+filepath.Join(dir, "context.yaml"))
	}
	alice("credential put default/db --profile static --field secret=-").answer(": ", "correct-horse").finish(0, "db")
	page, _ := os.ReadFile("../../docs/guides/sign-in.md")
	_, policy, _ := strings.Cut(string(page), "```cedar")
	policy, _, _ = strings.Cut(policy, "```")
	os.WriteFile(typed, []byte(policy), 0o600)
	alice("policy put system/second-factor "+typed).finish(0, "second-factor")
	const reveal = "credential show default/db --reveal"
	alice(reveal).finish(0, "correct-horse")
	useKey(alice(reveal+contexts[0]), "", "Confirm that you are operator:system/alice . Done").finish(0, "correct-horse")
	alice(reveal+contexts[1]+" </dev/null").finish(2, "warder factor verify")
	useKey(alice("audit tail --limit 1"+contexts[1]), "", "Done").finish(0, "allow") // a stream

	t.Log("Removed factors no longer work.")
	bob("factor remove operator:system/alice blue --yes").finish(0, "removed")
	alice("factor list").finish(2, "SESSION_ENDED")
	bob("factor list").finish(0, "totp")
	useKey(alice("login --security-key"), "", "That did not work").finish(2, "FACTOR_REFUSED")
	root("factor reset operator:system/bob --yes"+socket).finish(0, "removed")
	root("factor list operator:system/bob --format json"+socket).finish(0, `"factors": \[\]`)
	bob("factor list --linearizable").finish(2, "SESSION_ENDED")
	browser.input.Close()
	browser.command.Wait()
}
