package audit

import "golang.org/x/sys/unix"

// SetProbe sets a function that is called before each disk operation. It can copy the directory, as a crash at that moment
// would leave it, or return an error to make the operation fail.
func (c *Config) SetProbe(probe func(step string) error) { c.probe = probe }

// SetFree simulates a disk of 100 GiB with the given number of free bytes.
func (c *Config) SetFree(free func() uint64) {
	c.Statfs = func(_ string, stat *unix.Statfs_t) error {
		stat.Bsize, stat.Blocks, stat.Bavail = 1, 100<<30, free()
		return nil
	}
}

// DecodeStart parses the file "start".
var DecodeStart = decodeStart
