package client

import (
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"net"
	"os"
	"runtime"
	"sync"
	"syscall"
)

// origin tells the cluster which database users were left by earlier starts of this program. The zero value is ready.
type origin struct {
	once           sync.Once
	program, start string
	lock           net.PacketConn // or nil
}

// get returns the program's name, and that of this start. The first consists of the machine, the command and a number. Replicas on one
// machine hold their numbers as abstract sockets (unix(7)), which the kernel frees after a crash. Without these, both names are empty.
func (o *origin) get() (program, start string) {
	o.once.Do(func() {
		host, err := os.Hostname()
		if err != nil || runtime.GOOS != "linux" {
			return
		}
		dir, _ := os.Getwd() // it only tells programs apart
		for number := range 10_000 {
			name := fmt.Sprintf("%.16x", sha256.Sum256(fmt.Appendf(nil, "%q %q %q %d", host, dir, os.Args, number)))
			o.lock, err = net.ListenPacket("unixgram", "@warder-program-"+name)
			if err == nil {
				o.program, o.start = name, rand.Text()
			}
			if !errors.Is(err, syscall.EADDRINUSE) {
				return
			}
		}
	})
	return o.program, o.start
}

func (o *origin) close() {
	o.once.Do(func() {}) // waits for get
	if o.program != "" {
		_ = o.lock.Close() // nothing was sent
	}
}
