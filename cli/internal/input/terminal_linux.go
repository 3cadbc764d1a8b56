package input

import "golang.org/x/sys/unix"

const countInput, getTerminal, setTerminal = unix.TIOCINQ, unix.TCGETS, unix.TCSETS
