package mysqltest

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/lockcore/locktest/port"
)

// Flavor is a server program. A test that lacks it is skipped, or fails if DLOCK_REQUIRE_MARIADB or
// DLOCK_REQUIRE_MYSQL is 1.
type Flavor string

// The flavors.
const (
	MariaDB Flavor = "mariadb"
	MySQL   Flavor = "mysql"
)

// Flavors lists both.
var Flavors = []Flavor{MariaDB, MySQL}

// Server is a running server with the default settings for locks and monitoring.
type Server struct {
	Flavor Flavor
	Addr   string
	// Dir has the socket, and the data in its folder data.
	Dir string

	port     *port.Port
	guardian *exec.Cmd
	lifeline io.Closer
}

var shared = map[Flavor]func() (*Server, error){
	MariaDB: sync.OnceValues(func() (*Server, error) { return start(MariaDB) }),
	MySQL:   sync.OnceValues(func() (*Server, error) { return start(MySQL) }),
}

// Shared returns the server that all tests of this process share, since a start takes seconds. They see
// each other's locks.
func Shared(t testing.TB, flavor Flavor) *Server {
	t.Helper()
	need(t, flavor)
	s, err := shared[flavor]()
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// Start starts a server for one test, with further arguments.
func Start(t testing.TB, flavor Flavor, args ...string) *Server {
	t.Helper()
	need(t, flavor)
	s, err := start(flavor, args...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.port.Release) // not in Kill, after which a test expects that nothing answers
	t.Cleanup(s.Kill)
	return s
}

// Kill ends the server, and removes its files.
func (s *Server) Kill() {
	_ = s.lifeline.Close()
	_ = s.guardian.Wait()
}

func need(t testing.TB, flavor Flavor) {
	t.Helper()
	_, err := find(flavor)
	labtest.SkipFor(t, lab.Kind(flavor), err)
}

func find(flavor Flavor) (string, error) {
	if runtime.GOOS == "windows" {
		return "", errors.New("the tests of MySQL and MariaDB need Linux or macOS")
	}
	name := map[Flavor]string{MariaDB: "mariadbd", MySQL: "mysqld"}[flavor]
	for _, dir := range append(filepath.SplitList(os.Getenv("PATH")), "/usr/sbin") {
		// MariaDB installs a link named mysqld.
		path, err := filepath.EvalSymlinks(filepath.Join(dir, name))
		if err == nil && filepath.Base(path) == name {
			return path, nil
		}
	}
	return "", fmt.Errorf("%s is not installed: there is no %s on the PATH", flavor, name)
}

// guardian runs a server until its own input ends, which also happens if the test's process is killed.
const guardian = `trap '' INT HUP; "$@" >"$0/log" 2>&1 & read -r _; kill -9 $!; wait; rm -rf "$0"`

func start(flavor Flavor, args ...string) (*Server, error) {
	program, err := find(flavor)
	if err != nil {
		return nil, err
	}
	self, err := user.Current()
	if err != nil {
		return nil, err
	}
	dir, err := os.MkdirTemp("", "dlock-"+string(flavor))
	if err != nil {
		return nil, err
	}

	s := &Server{Flavor: flavor, Dir: dir}
	// Each server deletes the temporary tables that it finds in its tmpdir.
	common := []string{"--no-defaults", "--user=" + self.Username, "--datadir=" + dir + "/data", "--tmpdir=" + dir,
		"--innodb-buffer-pool-size=32M", "--innodb-flush-log-at-trx-commit=0", "--skip-innodb-doublewrite"}
	var install *exec.Cmd
	if flavor == MariaDB {
		common = append(common, "--innodb-log-file-size=8M", "--debug-no-sync")
		install = exec.Command("mariadb-install-db",
			append(common, "--skip-test-db", "--auth-root-authentication-method=normal")...)
		args = append(args, "--skip-name-resolve")
	} else {
		common = append(common,
			"--innodb-redo-log-capacity=32M", "--innodb-flush-method=nosync", "--skip-log-bin", "--loose-mysqlx=OFF")
		install = exec.Command(program, append(common, "--initialize-insecure")...)
	}

	output, err := install.CombinedOutput()
	if err == nil {
		err = s.run(slices.Concat([]string{program}, common, args))
	}
	if err != nil {
		_ = os.RemoveAll(dir)
		return nil, fmt.Errorf("%s does not start: %w\n%s", flavor, err, output)
	}
	return s, nil
}

func (s *Server) run(command []string) error {
	var err error
	if s.port, err = port.Reserve(); err != nil {
		return err
	}

	s.Addr = port.Addr(s.port.Number)
	network := []string{
		"--bind-address=" + port.Host,
		"--port=" + strconv.Itoa(s.port.Number),
		"--socket=" + s.Dir + "/socket",
		"--max-connections=500",
	}
	s.guardian = exec.Command("sh", slices.Concat([]string{"-c", guardian, s.Dir}, command, network)...)
	if s.lifeline, err = s.guardian.StdinPipe(); err != nil {
		return err
	}
	if err := s.guardian.Start(); err != nil {
		return err
	}

	db := s.open("")
	defer func() { _ = db.Close() }()
	for deadline := time.Now().Add(labtest.Patience); db.Ping() != nil; time.Sleep(50 * time.Millisecond) {
		log, _ := os.ReadFile(s.Dir + "/log")
		if time.Now().After(deadline) || strings.Contains(string(log), "Aborting") {
			s.Kill()
			s.port.Release()
			return errors.New(string(log))
		}
	}
	return nil
}
