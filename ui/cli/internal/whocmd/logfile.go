package whocmd

import (
	"cmp"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"time"
)

const (
	// maxLogBytes bounds what a log gets while its run lasts. The summary is added beyond that.
	maxLogBytes = 4 << 20
	// maxLogs is the number of logs that the state folder keeps.
	maxLogs = 50
	// touchInterval is how often a log's modification time is set. That time then shows until when a
	// killed run lasted, and keeps other runs from deleting the log of a quiet one.
	touchInterval = time.Minute
)

const logFullNotice = "This log has reached its size limit. Only the summary will be added.\n"

// logFile is the copy of one run's output in the state folder. It is plain text that only its owner can read.
type logFile struct {
	file    *os.File
	size    int
	touched time.Time
	// closing lifts the size limit, for the summary.
	closing bool
}

// createLog starts a log, and deletes the oldest ones.
func createLog(stateDir string, now time.Time) (*logFile, error) {
	if stateDir == "" {
		return nil, errors.New("there is no state folder; set HOME or XDG_STATE_HOME")
	}
	dir := filepath.Join(stateDir, "dlock", "who")
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	file, err := os.CreateTemp(dir, now.Format("2006-01-02-150405")+"-*.log")
	if err != nil {
		return nil, err
	}
	pruneLogs(dir, now)
	return &logFile{file: file, touched: now}, nil
}

// pruneLogs deletes the logs beyond maxLogs that were written least recently, except those of running processes.
func pruneLogs(dir string, now time.Time) {
	entries, _ := os.ReadDir(dir) // what cannot be listed or deleted is left to the next run
	var logs []os.FileInfo
	for _, e := range entries {
		ours, _ := filepath.Match("????-??-??-??????-*.log", e.Name())
		if info, err := e.Info(); ours && err == nil {
			logs = append(logs, info)
		}
	}
	slices.SortFunc(logs, func(a, b os.FileInfo) int { return b.ModTime().Compare(a.ModTime()) })
	for _, info := range logs[min(len(logs), maxLogs):] {
		if now.Sub(info.ModTime()) > 3*touchInterval {
			_ = os.Remove(filepath.Join(dir, info.Name()))
		}
	}
}

func (l *logFile) name() string { return l.file.Name() }

// write adds whole lines without buffering, so that they outlast the process.
func (l *logFile) write(lines string) error {
	if l.size >= maxLogBytes && !l.closing {
		return nil
	}
	l.size += len(lines)
	if l.size >= maxLogBytes && !l.closing {
		lines += logFullNotice
	}
	_, err := l.file.WriteString(lines)
	return err
}

func (l *logFile) touch(now time.Time) {
	if now.Sub(l.touched) >= touchInterval {
		l.touched = now
		_ = os.Chtimes(l.name(), now, now) // the user may have deleted it
	}
}

func (l *logFile) close() error { return cmp.Or(l.file.Sync(), l.file.Close()) }
