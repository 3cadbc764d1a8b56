package process

import (
	"os"
	"os/signal"
	"sync"
	"unsafe"

	"golang.org/x/sys/unix"
)

// inheritsOrphans reports whether this is process 1 or a subreaper, see PR_SET_CHILD_SUBREAPER(2const).
func inheritsOrphans() bool {
	var isSubreaper int32
	_, _, _ = unix.Syscall(unix.SYS_PRCTL, unix.PR_GET_CHILD_SUBREAPER, uintptr(unsafe.Pointer(&isSubreaper)), 0) //nolint:gosec // it writes one int
	return os.Getpid() == 1 || isSubreaper != 0
}

// watchOrphans collects orphans until the process ends.
var watchOrphans = sync.OnceFunc(func() {
	if !inheritsOrphans() {
		return
	}
	ended := make(chan os.Signal, 1)
	signal.Notify(ended, unix.SIGCHLD)
	go func() {
		for range ended {
			collectOrphans()
		}
	}()
})

// childInfo is the start of siginfo_t for SIGCHLD, see sigaction(2).
type childInfo struct {
	_   [3]int32
	_   [0]uintptr // the union that follows is aligned like a pointer
	pid int32
}

// collectOrphans removes the zombies among the children. It stops at a program from [Start], whose [Wait] calls it again.
func collectOrphans() {
	started.Lock()
	defer started.Unlock()
	for inheritsOrphans() {
		var info unix.Siginfo
		err := unix.Waitid(unix.P_ALL, 0, &info, unix.WEXITED|unix.WNOHANG|unix.WNOWAIT, nil)
		pid := int((*childInfo)(unsafe.Pointer(&info)).pid) //nolint:gosec // unix.Siginfo hides this field
		if err != nil || pid == 0 || started.pids[pid] {
			return
		}
		if _, err := unix.Wait4(pid, nil, unix.WNOHANG, nil); err != nil {
			return
		}
	}
}
