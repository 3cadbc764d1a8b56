package session

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/cli/internal/failure"
	"warder/cli/internal/input"
	"warder/cli/internal/output"
	"warder/cli/internal/pages"
)

// AddKeyVersionFlag adds --key-version.
func AddKeyVersionFlag(cmd *cobra.Command, version *uint32) {
	cmd.Flags().Uint32Var(version, "key-version", 0,
		"the version of a firmware key that the devices trust; signing needs it once the key has several")
}

// withKeyReader calls fn with a client that can read a key. It spares a token of the user's, whose uses may be counted.
func (c *Client) withKeyReader(namespace, name string, fn func(*Client) error) error {
	if c.Config.Token != nil {
		return failure.New("run it without --token", "the command does not spend your token on that")
	}
	reader, err := c.DialWithGrant(NewGrant("key.read", "key", namespace, name), time.Minute)
	if err != nil {
		return err
	}
	defer reader.Close()
	return fn(reader)
}

// ReadableKey returns a key. After a failure, it returns nil: whoever may use a key need not be allowed to read it.
func (c *Client) ReadableKey(namespace, name string) (key *warderv1.Key) {
	_ = c.withKeyReader(namespace, name, func(reader *Client) error {
		reply, err := reader.Keys.GetKey(c.Context(), &warderv1.GetKeyRequest{Namespace: namespace, Name: name})
		key = reply.GetKey()
		return err
	})
	return key
}

// FirmwareKey is like [Client.ReadableKey], but returns only a key for firmware.
func (c *Client) FirmwareKey(namespace, name string) *warderv1.Key {
	if key := c.ReadableKey(namespace, name); key.GetPurpose() == warderv1.KeyPurpose_KEY_PURPOSE_FIRMWARE {
		return key
	}
	return nil
}

// NoticeSignatures says what some versions of a firmware key have signed.
func (c *Client) NoticeSignatures(key *warderv1.Key, versions ...uint32) {
	var history *warderv1.ListSignaturesResponse
	err := c.withKeyReader(key.GetNamespace(), key.GetName(), func(reader *Client) (err error) {
		list := client.Service(reader.Client, warderv1connect.NewFirmwareServiceClient).ListSignatures
		request := &warderv1.ListSignaturesRequest{Namespace: key.GetNamespace(), Name: key.GetName()}
		history, err = pages.FetchAll(client.Linearizable(c.Context()), list, request)
		return err
	})
	if errors.Is(err, client.ErrProductOff) {
		return
	} else if err != nil {
		c.Notice("cannot list what the key has signed: " + failure.Summary(err))
		return
	}
	for _, version := range key.GetVersions() {
		if slices.Contains(versions, version.GetNumber()) {
			c.Notice(describeSignatures(version, history))
		}
	}
}

func describeSignatures(version *warderv1.KeyVersion, history *warderv1.ListSignaturesResponse) string {
	images, digests, lastImage, last := 0, 0, "", ""
	for _, record := range history.GetRecords() {
		switch {
		case record.GetKeyVersion() != version.GetNumber() || record.GetLevel() == "certificate":
			continue
		case record.GetImageVersion() != "":
			images, lastImage = images+1, " (the last has version "+record.GetImageVersion()+")"
		default:
			digests++
		}
		last = ", last at " + output.Time(record.GetTime())
	}
	count := func(n int, noun string) string {
		if n != 1 {
			noun += "s"
		}
		return fmt.Sprint(n, " ", noun)
	}
	text := fmt.Sprintf("version %d has signed %s%s and %s%s", version.GetNumber(), count(images, "image"), lastImage, count(digests, "digest"), last)
	if version.GetImported() || history.GetIncomplete() {
		text += "; it is older than its history, so it may have signed more"
	}
	return text
}

// UsableVersions returns the numbers of a key's versions that are not destroyed.
func UsableVersions(key *warderv1.Key) (numbers []uint32) {
	for _, version := range slices.Concat(key.GetVersions(), key.GetUnconfirmedVersions()) {
		if version.GetState() != warderv1.VersionState_VERSION_STATE_DESTROYED {
			numbers = append(numbers, version.GetNumber())
		}
	}
	return numbers
}

// AskKeyVersion asks at a terminal which version of a firmware key signs, if there is a choice and the user has made none. Otherwise it
// returns chosen.
func (c *Client) AskKeyVersion(namespace, name string, chosen uint32) (uint32, error) {
	if chosen != 0 || !input.IsTerminal(c.Stdin) {
		return chosen, nil
	}
	key := c.FirmwareKey(namespace, name)
	usable := UsableVersions(key)
	if len(usable) == 0 || slices.Equal(usable, []uint32{key.GetActiveVersion()}) {
		return 0, nil
	}
	c.NoticeSignatures(key, usable...)
	fmt.Fprintf(c.Prompts, "Which version of %s do the devices trust? Type one of %s:\n", output.FullName(namespace, name), strings.Trim(fmt.Sprint(usable), "[]"))
	number, err := strconv.ParseUint(c.ReadAnswer(), 10, 32)
	if err != nil || !slices.Contains(usable, uint32(number)) {
		return 0, failure.New("type its number, or give --key-version", "not done: you did not choose a version of the key")
	}
	return uint32(number), nil
}
