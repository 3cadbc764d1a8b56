// Package virtualtime lets tests that run in testing/synctest work with other processes, and with signals.
package virtualtime
