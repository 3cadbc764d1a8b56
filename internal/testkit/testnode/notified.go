package testnode

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"warder/internal/testkit/stubreceiver"
)

// NotifiedFixture is a single node that may reach the receivers on loopback.
type NotifiedFixture struct {
	*Fixture
	Receivers *stubreceiver.Server
}

func NewNotifiedFixture(t *testing.T) NotifiedFixture {
	f := NotifiedFixture{NewBackupFixture(t), stubreceiver.New(t)}
	f.Node.Config.Notify.PrivateNetworks = []string{"127.0.0.0/8"}
	f.Restart(0)
	return f
}

func (f NotifiedFixture) Restart(pause time.Duration) {
	f.Check(f.Run.End())
	f.ClockOffset.Add(int64(pause))
	f.Run = f.Node.Launch(f.T)
	Eventually(f.T, "the node serves requests", func() error {
		if _, stderr, code := f.Try("notify list", ""); code != 0 {
			return fmt.Errorf("%s", stderr)
		}
		return nil
	})
}

// AddReceiver adds a receiver with the fields of its stub, and further ones as NAME=VALUE.
func (f NotifiedFixture) AddReceiver(name, kind string, more ...string) {
	f.T.Helper()
	fields, command := f.Receivers.Fields(kind), "credential put "+name+" --profile static"
	for _, field := range more {
		key, value, _ := strings.Cut(field, "=")
		fields[key] = value
	}
	for key, value := range fields {
		f.Check(os.WriteFile(filepath.Join(f.Dir, "field-"+key), []byte(value), 0o600))
		command += fmt.Sprintf(" --field %s=@$DIR/field-%[1]s", key)
	}
	f.Warder(command)
	f.Warder("notify add " + name + " --type " + kind)
}

// Await advances the node's clock until a receiver has a message.
func (f NotifiedFixture) Await(kind, text string) {
	f.T.Helper()
	Eventually(f.T, "the receiver has "+text, func() error {
		if len(f.Receivers.Messages(kind, text)) > 0 {
			return nil
		}
		f.ClockOffset.Add(int64(200 * time.Millisecond))
		return fmt.Errorf("it has %v", f.Receivers.Messages(kind, ""))
	})
}
