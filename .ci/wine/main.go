//go:build unix

// Command wine runs a Go program for Windows under Wine. It is for go test -exec.
//
// Go's standard library makes two calls that Wine 8 lacks, so two of its constants are first replaced in the
// program's file. An overlay of the source would need a second build of every package.
package main

import (
	"bytes"
	"encoding/binary"
	"log"
	"os"
	"os/exec"
	"slices"
	"syscall"
)

const (
	sioUDPConnReset = 0x9800000c
	sioUDPNetReset  = 0x9800000f

	statusNotImplemented   = 0xc0000002
	statusInvalidParameter = 0xc000000d
	statusNotSupported     = 0xc00000bb
)

// A patch replaces a constant, which the bytes around it identify in a program for amd64.
type patch struct {
	before, after []byte
	from, to      uint32
}

var patches = []patch{
	// Package net sets two options on each UDP socket, and Wine knows only one. The constant is loaded into EBX.
	{before: []byte{0xbb}, after: []byte{0x48}, from: sioUDPNetReset, to: sioUDPConnReset},
	// os.RemoveAll falls back to an older call after some statuses, and Wine's is not among them.
	{before: encode(statusInvalidParameter), from: statusNotSupported, to: statusNotImplemented},
}

func encode(n uint32) []byte { return binary.LittleEndian.AppendUint32(nil, n) }

func adapt(file string) error {
	program, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	for _, p := range patches {
		pattern := slices.Concat(p.before, encode(p.from), p.after)
		switch bytes.Count(program, pattern) {
		case 0: // the program does not make that call
		case 1:
			copy(program[bytes.Index(program, pattern)+len(p.before):], encode(p.to))
		default:
			log.Printf("%s has the constant %#x several times, so it is not replaced", file, p.from)
		}
	}
	return os.WriteFile(file, program, 0o700)
}

func main() {
	if len(os.Args) < 2 {
		log.Fatal("usage: wine PROGRAM.exe [ARG...]")
	}
	wine, err := exec.LookPath("wine")
	if err != nil {
		log.Fatal(err)
	}
	if err := adapt(os.Args[1]); err != nil {
		log.Fatal(err)
	}
	log.Fatal(syscall.Exec(wine, append([]string{wine}, os.Args[1:]...), os.Environ()))
}
