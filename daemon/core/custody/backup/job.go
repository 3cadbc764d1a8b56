package backup

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	warderv1 "warder/api/warder/v1"
)

// ProgressFunc receives the progress of an operation, on the goroutine that runs the operation. It may be nil.
type ProgressFunc func(*warderv1.Progress)

const (
	reportInterval = 500 * time.Millisecond

	// While the node serves requests, a job pauses after each timeSlice, for pauseFactor times as long as it has worked.
	// docs/reference/performance.md shows the effect on requests.
	timeSlice   = 300 * time.Microsecond
	pauseFactor = 24
	maxPause    = 150 * time.Millisecond // a longer slice has waited for the network or the disk
	// busyRate is the number of requests per second from which a job pauses.
	busyRate = 10
	// A job stops pausing after maxSlowTime, or when the cluster has applied maxBacklog more Raft entries. Otherwise changes could arrive
	// faster than backups save them, and each backup would take longer than the one before.
	maxSlowTime = 10 * time.Minute
	maxBacklog  = 1000
)

// unit says what a step counts.
type unit string

const (
	bytesUnit   unit = "MiB" // counted in bytes, reported in MiB
	filesUnit   unit = "files"
	recordsUnit unit = "records"
)

// job reports the progress of one operation. On a node that serves requests, it also throttles the operation.
type job struct {
	copyOwnLogFrom *uint64 // see Service.ArchiveAuditLog; usually nil
	mayBeginAnew   bool    // in a destination without the earlier backups; only an operator decides that

	report ProgressFunc
	load   *loadMeter // nil if the job never pauses

	step              string
	done, total       uint64
	unit              unit
	reported, resumed time.Time
}

// newJob returns a job that pauses while the node is busy with requests.
func (s *Service) newJob(report ProgressFunc) *job {
	return &job{report: report, load: newLoadMeter(s.cfg.Requests, s.cfg.DB.Store().Applied)}
}

// loadMeter counts the node's requests in windows of one second.
type loadMeter struct {
	requests func() uint64
	counted  uint64    // the result of requests at the start of this window
	since    time.Time // the start of this window
	wasBusy  bool      // in the previous window
	isLate   func() bool
}

// newLoadMeter returns the meter of a job that starts now. applied returns the index of the node's last Raft entry.
func newLoadMeter(requests, applied func() uint64) *loadMeter {
	start, firstIndex := time.Now(), applied()
	return &loadMeter{requests: requests, counted: requests(), since: start, isLate: func() bool {
		return time.Since(start) >= maxSlowTime || applied() >= firstIndex+maxBacklog
	}}
}

func (l *loadMeter) shouldPause() bool {
	count := l.requests()
	busy := count-l.counted >= busyRate
	if time.Since(l.since) >= time.Second {
		l.counted, l.since, l.wasBusy = count, time.Now(), busy
	}
	return (busy || l.wasBusy) && !l.isLate()
}

// begin starts the next step. total is 0 if it is not known.
func (j *job) begin(step string, total int, unit unit) {
	j.step, j.done, j.total, j.unit, j.resumed = step, 0, uint64(total), unit, time.Now()
	j.reportNow()
}

// advance counts finished work, and may pause. It returns an error if ctx has ended.
func (j *job) advance(ctx context.Context, amount int) error {
	j.done += uint64(amount)
	worked := time.Since(j.resumed)
	if worked < timeSlice {
		return nil
	}
	if time.Since(j.reported) >= reportInterval {
		j.reportNow()
	}
	if j.load != nil && j.load.shouldPause() && ctx.Err() == nil {
		time.Sleep(min(pauseFactor*worked, maxPause))
	}
	j.resumed = time.Now()
	return ctx.Err()
}

// throttle returns a function that lets the job pause until ctx ends. It returns nil for a job that never pauses.
func (j *job) throttle(ctx context.Context) func() {
	if j.load == nil {
		return nil
	}
	return func() { _ = j.advance(ctx, 0) } // the job's next step notices that ctx has ended
}

// removeAll deletes a folder file by file, because freeing many blocks at once stalls the disk.
func (j *job) removeAll(ctx context.Context, dir string) error {
	_ = filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error { // RemoveAll deletes what an error leaves
		if err != nil || entry.IsDir() {
			return err
		}
		return errors.Join(os.Remove(path), j.advance(ctx, 0))
	})
	return os.RemoveAll(dir)
}

func (j *job) reportNow() {
	if j.report == nil {
		return
	}
	progress := &warderv1.Progress{Step: j.step, Done: j.done, Total: j.total, Unit: string(j.unit)}
	if j.unit == bytesUnit {
		progress.Done, progress.Total = j.done>>20, j.total>>20
	}
	j.reported = time.Now()
	j.report(progress)
}

// meterWrites returns a writer that advances the job by the bytes written to w.
func (j *job) meterWrites(ctx context.Context, w io.Writer) io.Writer {
	return transferFunc(func(data []byte) (int, error) {
		if err := j.advance(ctx, len(data)); err != nil {
			return 0, err
		}
		return w.Write(data)
	})
}

// meterReads returns a reader that advances the job by the bytes read from r. Its reads are short, so that the job can pause often.
func (j *job) meterReads(ctx context.Context, r io.Reader) io.Reader {
	const maxRead = 32 << 10
	return transferFunc(func(to []byte) (int, error) {
		n, err := r.Read(to[:min(len(to), maxRead)])
		if err != nil {
			return n, err
		}
		return n, j.advance(ctx, n)
	})
}

// transferFunc turns a function into an io.Reader or an io.Writer.
type transferFunc func([]byte) (int, error)

func (f transferFunc) Read(to []byte) (int, error)    { return f(to) }
func (f transferFunc) Write(data []byte) (int, error) { return f(data) }
