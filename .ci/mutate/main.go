// Mutate checks that lockcore's tests catch each broken safeguard in its testdata/mutations.txt. It compiles
// all of them into one test binary, as switches. The edits go into an overlay, so the tree does not change.
//
//	go -C .ci run ./mutate [-build] ../lockcore [flags of go test]
//
// With -each, the edits have no switches. It compiles one at a time, and the given tests must fail:
//
//	go -C .ci run ./mutate -each [-build] ../inspect/judge -run WithoutASource . ../release
//
// It leaves the entries with a switch to -switched, which compiles them together and runs the tests once for each:
//
//	go -C .ci run ./mutate -switched ../inspect/judge [flags of the test binary]
package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
)

func main() {
	log.SetFlags(0)
	buildOnly := flag.Bool("build", false, "only check that the mutations apply and compile; with -each, that they apply")
	each := flag.Bool("each", false, "compile one mutation at a time, and expect the tests to fail")
	switched := flag.Bool("switched", false, "compile the mutations with a switch once, and expect the tests to fail with each")
	flag.Parse()
	if flag.NArg() == 0 {
		log.Fatal("usage: mutate [-each | -switched] [-build] PACKAGE-FOLDER [flags of go test]")
	}
	check := run
	if *each {
		check = runEach
	} else if *switched {
		check = runSwitched
	}
	if err := check(flag.Arg(0), *buildOnly, flag.Args()[1:]); err != nil {
		log.Fatal(err)
	}
}

func run(dir string, buildOnly bool, testFlags []string) error {
	pkg := os.DirFS(dir)
	mutations, err := readTable(pkg)
	if err != nil {
		return err
	}
	files, err := mutations.apply(pkg)
	if err != nil {
		return err
	}
	temporary, err := os.MkdirTemp("", "mutate")
	if err != nil {
		return err
	}
	defer os.RemoveAll(temporary)
	overlay, err := writeOverlay(temporary, files)
	if err != nil {
		return err
	}

	goTest := exec.Command("go", "test", "-overlay", overlay, "-vet=off")
	goTest.Dir = dir
	goTest.Env = append(goTest.Environ(), "DLOCK_LONG_TESTS=1")
	goTest.Stderr = os.Stderr
	if buildOnly {
		goTest.Args = append(goTest.Args, "-c", "-o", os.DevNull, ".")
		return goTest.Run()
	}

	tests, err := testPattern(pkg)
	if err != nil {
		return err
	}
	goTest.Args = append(goTest.Args, "-json", "-run", tests, ".")
	goTest.Args = append(goTest.Args, testFlags...)
	events, testErr := goTest.Output()
	return errors.Join(report(os.Stdout, bytes.NewReader(events), mutations.names), testErr)
}

// testPattern selects the tests that use a mutation. If it misses one, report names the mutation that did not run.
func testPattern(pkg fs.FS) (string, error) {
	test := regexp.MustCompile(`(?ms)^func (Test\w+)\(.*?^}`)
	use := regexp.MustCompile(`\b(Mutation|Variants|Outcomes)\(t,`)
	paths, err := fs.Glob(pkg, "*_test.go")
	if err != nil {
		return "", err
	}
	var names []string
	for _, path := range paths {
		text, err := fs.ReadFile(pkg, path)
		if err != nil {
			return "", err
		}
		for _, match := range test.FindAllSubmatch(text, -1) {
			if use.Match(match[0]) {
				names = append(names, string(match[1]))
			}
		}
	}
	return fmt.Sprintf("^(%s)$", strings.Join(names, "|")), nil
}

// writeOverlay stores the files in dir, and returns the argument of -overlay.
func writeOverlay(dir string, files map[string]string) (string, error) {
	replace := make(map[string]string)
	for name, text := range files {
		replace[name] = filepath.Join(dir, strings.ReplaceAll(name, "/", "-")) // it may be in a package below
		if err := os.WriteFile(replace[name], []byte(text), 0o600); err != nil {
			return "", err
		}
	}
	overlay, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		return "", err
	}
	path := filepath.Join(dir, "overlay.json")
	return path, os.WriteFile(path, overlay, 0o600)
}
