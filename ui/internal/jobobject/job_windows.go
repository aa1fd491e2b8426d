package jobobject

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"syscall"
	"unsafe"

	"golang.org/x/sys/windows"
)

// Job is a command and its descendants. Windows kills them when this program ends, however it ends.
//
// No process may leave the job: the shells of Git Bash and Cygwin would take every child out if that were allowed.
type Job struct {
	handle  windows.Handle
	command *os.Process
	refusal error
}

// Start starts the command in a new job. The caller waits for the command, and closes the job.
func Start(cmd *exec.Cmd) (*Job, error) {
	j, err := create(windows.JOB_OBJECT_LIMIT_KILL_ON_JOB_CLOSE)
	if err != nil {
		return nil, fmt.Errorf("cannot create a job object: %w", err)
	}
	if err := j.start(cmd); err != nil {
		j.Close()
		return nil, err
	}
	return j, nil
}

func create(limits uint32) (*Job, error) {
	handle, err := windows.CreateJobObject(nil, nil)
	if err != nil {
		return nil, err
	}
	j := &Job{handle: handle}
	if err := j.setLimits(limits); err != nil {
		j.Close()
		return nil, err
	}
	return j, nil
}

func (j *Job) start(cmd *exec.Cmd) error {
	if cmd.SysProcAttr == nil {
		cmd.SysProcAttr = &syscall.SysProcAttr{}
	}
	// A child that the command started before its assignment would be outside the job.
	cmd.SysProcAttr.CreationFlags |= windows.CREATE_SUSPENDED
	if err := cmd.Start(); err != nil {
		return err
	}

	j.command = cmd.Process
	pid := uint32(cmd.Process.Pid)
	j.refusal = j.assign(pid)
	if j.refusal == nil {
		acceptBreakaway(pid)
	}
	if err := resume(pid); err != nil {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
		return fmt.Errorf("cannot run it in a job object: %w", err)
	}
	return nil
}

// Refusal is why the command runs outside the job, or nil. Windows can refuse the assignment if this program is
// itself in a restricted job. Kill then ends only the command, and Close ends nothing.
func (j *Job) Refusal() error { return j.refusal }

// acceptBreakaway puts a process into a nested job that its children may leave. A start with
// CREATE_BREAKAWAY_FROM_JOB then succeeds, and that child stays in the outer job. Few commands need this, so errors
// are ignored.
func acceptBreakaway(pid uint32) {
	inner, err := create(windows.JOB_OBJECT_LIMIT_BREAKAWAY_OK)
	if err != nil {
		return
	}
	defer inner.Close() // a job lasts as long as its processes
	_ = inner.assign(pid)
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
func (j *Job) Kill() error {
	if j.refusal != nil {
		return j.command.Kill()
	}
	return windows.TerminateJobObject(j.handle, 1)
}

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

// processList is JOBOBJECT_BASIC_PROCESS_ID_LIST.
type processList struct {
	_      uint32 // assigned processes
	listed uint32
	ids    [1024]uintptr
}

// Processes returns the IDs of the running processes; none if they cannot be listed.
func (j *Job) Processes() []uint32 {
	var list processList
	var pinner runtime.Pinner // as in setLimits
	pinner.Pin(&list)
	defer pinner.Unpin()
	err := windows.QueryInformationJobObject(j.handle, windows.JobObjectBasicProcessIdList,
		uintptr(unsafe.Pointer(&list)), uint32(unsafe.Sizeof(list)), nil)
	if err != nil {
		return nil
	}
	var ids []uint32
	for _, id := range list.ids[:list.listed] {
		ids = append(ids, uint32(id))
	}
	return ids
}

// Detach lets the remaining processes outlive Close and this program.
func (j *Job) Detach() { _ = j.setLimits(windows.JOB_OBJECT_LIMIT_BREAKAWAY_OK) }

// Close kills the remaining processes, unless they are detached.
func (j *Job) Close() { _ = windows.CloseHandle(j.handle) }
