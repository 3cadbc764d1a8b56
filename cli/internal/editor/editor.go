// SPDX-License-Identifier: Apache-2.0

// Package editor lets a person change a secret text in their own editor.
package editor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"runtime"
	"syscall"
	"time"

	"warder/cli/agent/process"
	"warder/cli/internal/failure"
	"warder/cli/internal/input"
	"warder/cli/internal/session"
	"warder/internal/usertext"
)

// maxText lets a secret of 1 MiB consist of escaped characters.
const maxText = 8 << 20

// shortestEdit is the time within which an editor has probably only handed the file to a window.
const shortestEdit = 3 * time.Second

// Editor is the user's editor, with a private folder for its file.
type Editor struct {
	sess         *session.Session
	command, dir string
	stopSignals  func()
}

// Open creates the folder. Until Close, only SIGTERM and SIGHUP end the session's context, because Ctrl-C belongs to the editor.
func Open(sess *session.Session) (*Editor, error) {
	command, err := chooseCommand(sess)
	if err != nil {
		return nil, err
	}
	dir, err := makePrivateDir(sess.Getenv("XDG_RUNTIME_DIR"))
	if err != nil {
		return nil, failure.New("set TMPDIR to a folder that you can write to", "create a folder for the editor: %w", err)
	}
	sess.HandleSignals()
	interrupts := make(chan os.Signal, 1)
	signal.Notify(interrupts, os.Interrupt, syscall.SIGQUIT)
	ctx, stop := signal.NotifyContext(context.WithoutCancel(sess.Context()), syscall.SIGTERM, syscall.SIGHUP)
	before := sess.Context()
	sess.Cmd.SetContext(ctx)
	return &Editor{sess, command, dir, func() {
		sess.Cmd.SetContext(before)
		stop()
		signal.Stop(interrupts)
	}}, nil
}

func chooseCommand(sess *session.Session) (string, error) {
	switch chosen := cmp.Or(sess.Getenv("VISUAL"), sess.Getenv("EDITOR")); {
	case chosen != "":
		return chosen, nil
	case !input.IsTerminal(sess.Stdin):
		return "", failure.New("set EDITOR; in a script, use warder secret update", "there is no terminal, and no editor is chosen")
	case runtime.GOOS == "windows":
		return "notepad", nil
	}
	return "vi", nil
}

// makePrivateDir prefers a file system in memory. After sudo, the user's runtime directory can be another user's.
func makePrivateDir(runtimeDir string) (string, error) {
	for _, parent := range []string{runtimeDir, "/dev/shm"} {
		if parent == "" {
			continue
		}
		if dir, err := os.MkdirTemp(parent, "warder-"); err == nil {
			return dir, nil
		}
	}
	return os.MkdirTemp("", "warder-")
}

// Close removes the folder, with the swap files and backups that the editor has left there.
func (e *Editor) Close() error {
	defer e.stopSignals()
	if err := os.RemoveAll(e.dir); err != nil {
		return failure.New("delete "+e.dir+", which has the values", "remove the editor's folder: %w", err)
	}
	return nil
}

// Edit shows a text in a file with the given name, and returns it when the editor has ended. The result has LF as its line end.
func (e *Editor) Edit(name, text string) (string, error) {
	path := filepath.Join(e.dir, name)
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		return "", err
	}
	began := time.Now()
	if err := e.run(path); err != nil {
		return "", failure.New("check VISUAL and EDITOR, unless you have meant to cancel",
			"nothing was changed: the editor has failed: %w", err)
	}
	edited, err := usertext.ReadShortFile(path, maxText)
	if err != nil {
		return "", fmt.Errorf("nothing was changed: %w", err)
	}
	if string(edited) == text && time.Since(began) < shortestEdit {
		e.sess.Logf("the editor has ended at once; if its window is still open, add its flag for waiting, as in EDITOR='code --wait'")
	}
	return string(edited), nil
}

func (e *Editor) run(path string) error {
	args := []string{"/bin/sh", "-c", "exec " + e.command + ` "$1"`, "sh", path}
	if runtime.GOOS == "windows" {
		line := "& " + e.command + " $env:WARDER_FILE | Out-Default" // the pipe makes it wait
		args = []string{"powershell", "-NoProfile", "-Command", line}
	}
	command := exec.CommandContext(e.sess.Context(), args[0], args[1:]...) //nolint:gosec // the user's own command
	command.Env = append(os.Environ(), "WARDER_FILE="+path)
	command.Stdin, command.Stdout, command.Stderr = e.sess.Stdin, e.sess.Stderr, e.sess.Stderr // stdout is for the command's result
	command.Cancel = func() error { return command.Process.Signal(syscall.SIGTERM) }           // so that it restores the terminal
	command.WaitDelay = time.Second
	if err := process.Start(command); err != nil {
		return err
	}
	if err := process.Wait(command, e.sess.Env.WaitForProgram); !errors.Is(err, exec.ErrWaitDelay) {
		return err
	}
	return nil
}
