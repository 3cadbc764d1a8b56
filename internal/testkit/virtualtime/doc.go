// Package virtualtime runs tests with testing/synctest, and avoids a crash of the race detector in Go 1.26.
//
// In Go 1.26, all timers of one synctest.Test share one state of the race detector. If two processors fire such timers at the same moment,
// they corrupt that state, and the test binary crashes or hangs. See https://go.dev/issue/78156.
//
// Go 1.27 does not have the bug. When go.mod requires Go 1.27, delete this package and call synctest.Test directly.
package virtualtime
