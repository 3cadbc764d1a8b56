package input

import "golang.org/x/sys/unix"

const (
	countInput               = 0x4004667f // FIONREAD
	getTerminal, setTerminal = unix.TIOCGETA, unix.TIOCSETA
)
