package virtualtime

import (
	"os"
	"os/signal"
)

// The first call of signal.Notify starts goroutines that never end. They must not belong to a test in virtual time.
func init() {
	unused := make(chan os.Signal, 1)
	signal.Notify(unused, os.Interrupt)
	signal.Stop(unused)
}
