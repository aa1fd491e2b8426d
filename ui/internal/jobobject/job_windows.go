package jobobject

import (
	"errors"
	"fmt"
	"os/exec"
	"runtime"
	"syscall"
	"unsafe"

	"golang.org/x/sys/windows"
)

// Job is a command and its descendants. Windows kills them when this program ends, however it ends.
//
// No process may leave the job: the shells of Git Bash and Cygwin would take every child out if that were allowed.
type Job struct{ handle windows.Handle }

// Start starts the command in a new job. The caller waits for the command, and closes the job.
func Start(cmd *exec.Cmd) (*Job, error) {
	handle, err := windows.CreateJobObject(nil, nil)
	if err != nil {
		return nil, fmt.Errorf("cannot create a job object: %w", err)
	}
	j := &Job{handle}
	if err := j.start(cmd); err != nil {
		j.Close()
		return nil, err
	}
	return j, nil
}

func (j *Job) start(cmd *exec.Cmd) error {
	if err := j.setLimits(windows.JOB_OBJECT_LIMIT_KILL_ON_JOB_CLOSE); err != nil {
		return fmt.Errorf("cannot configure a job object: %w", err)
	}
	if cmd.SysProcAttr == nil {
		cmd.SysProcAttr = &syscall.SysProcAttr{}
	}
	// A child that the command started before its assignment would be outside the job.
	cmd.SysProcAttr.CreationFlags |= windows.CREATE_SUSPENDED
	if err := cmd.Start(); err != nil {
		return err
	}

	pid := uint32(cmd.Process.Pid)
	err := j.assign(pid)
	if err == nil {
		err = resume(pid)
	}
	if err != nil {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
		return fmt.Errorf("cannot run it in a job object: %w", err)
	}
	return nil
}

func (j *Job) setLimits(flags uint32) error {
	var info windows.JOBOBJECT_EXTENDED_LIMIT_INFORMATION
	info.BasicLimitInformation.LimitFlags = flags
	var pinner runtime.Pinner // the address is passed as a number, which would not follow a stack that moves
	pinner.Pin(&info)
	defer pinner.Unpin()
	_, err := windows.SetInformationJobObject(j.handle, windows.JobObjectExtendedLimitInformation,
		uintptr(unsafe.Pointer(&info)), uint32(unsafe.Sizeof(info)))
	return err
}

func (j *Job) assign(pid uint32) error {
	process, err := windows.OpenProcess(windows.PROCESS_SET_QUOTA|windows.PROCESS_TERMINATE, false, pid)
	if err != nil {
		return err
	}
	defer func() { _ = windows.CloseHandle(process) }()
	return windows.AssignProcessToJobObject(j.handle, process)
}

// resume continues a process that was started suspended. Go has closed the handle of its main thread, and
// security software may have added other threads, so all are looked up.
func resume(pid uint32) error {
	threads, err := windows.CreateToolhelp32Snapshot(windows.TH32CS_SNAPTHREAD, 0)
	if err != nil {
		return err
	}
	defer func() { _ = windows.CloseHandle(threads) }()

	resumed := false
	entry := windows.ThreadEntry32{Size: uint32(unsafe.Sizeof(windows.ThreadEntry32{}))}
	for err := windows.Thread32First(threads, &entry); err == nil; err = windows.Thread32Next(threads, &entry) {
		if entry.OwnerProcessID == pid && resumeThread(entry.ThreadID) {
			resumed = true
		}
	}
	if !resumed {
		return errors.New("its main thread cannot be resumed")
	}
	return nil
}

func resumeThread(id uint32) (wasSuspended bool) {
	thread, err := windows.OpenThread(windows.THREAD_SUSPEND_RESUME, false, id)
	if err != nil {
		return false
	}
	defer func() { _ = windows.CloseHandle(thread) }()
	suspensions, err := windows.ResumeThread(thread)
	return err == nil && suspensions > 0
}

// Kill ends all processes with exit code 1. It does not wait for them.
func (j *Job) Kill() error { return windows.TerminateJobObject(j.handle, 1) }

// accounting is JOBOBJECT_BASIC_ACCOUNTING_INFORMATION.
type accounting struct {
	_               [4]int64  // processor times
	_               [2]uint32 // page faults, and all processes so far
	activeProcesses uint32
	_               uint32 // terminated processes
}

// Alive reports whether a process may be left.
func (j *Job) Alive() bool {
	var info accounting
	var pinner runtime.Pinner // as in setLimits
	pinner.Pin(&info)
	defer pinner.Unpin()
	err := windows.QueryInformationJobObject(j.handle, windows.JobObjectBasicAccountingInformation,
		uintptr(unsafe.Pointer(&info)), uint32(unsafe.Sizeof(info)), nil)
	return err != nil || info.activeProcesses > 0
}

// Detach lets the remaining processes outlive Close and this program.
func (j *Job) Detach() { _ = j.setLimits(0) }

// Close kills the remaining processes, unless they are detached.
func (j *Job) Close() { _ = windows.CloseHandle(j.handle) }
