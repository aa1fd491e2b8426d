# shellcheck shell=bash
# The part of .ci/run that provides programs: from Debian, from conda-forge or from source.

cache=${XDG_CACHE_HOME:-$HOME/.cache}/dlock-ci

# cached FOLDER COMMAND... makes a folder of the cache unless it exists. The command gets an
# empty folder as its last argument. FOLDER becomes a link to that once it is complete, so an
# interrupted run leaves nothing that looks finished. A conda environment could not be renamed.
cached() {
  local made
  [ ! -d "$1" ] || return 0
  made=$(mkdir -p "$cache" && mktemp -d "$1.XXXXXX") || return
  "${@:2}" "$made" || { rm -rf "$made"; return 1; }
  touch "$made" && ln -sfn "$made" "$1"
}

# Entries expire, so that the newest versions are tested and unused builds do not pile up.
prepare_cache() {
  find "$cache" -mindepth 1 -maxdepth 1 -mtime +6 ! -name lock -exec rm -rf {} +
  # Tests read PATH, so it must be the same in each run for their results to be reused.
  rm -rf "$cache/bin"
  mkdir "$cache/bin"
  PATH="$cache/bin:$PATH:/usr/sbin"
}

# provide PROGRAM... installs what is missing, with one apt-get update at most, and sets the
# variables that make a test fail without its program instead of being skipped.
provide() {
  local program to_install=() to_unpack=()
  [ $# -gt 0 ] || return 0
  printf '== %s programs: %s\n' "$(clock $SECONDS)" "$*"

  for program; do choose_packages "$program"; done
  install_packages
  for program; do prepare "$program"; done
}

has() { command -v "$1" >/dev/null; }
as_root() { if [ "$(id -u)" = 0 ]; then "$@"; else sudo "$@"; fi; }

# Adds what a program lacks to to_install or to_unpack. A package is only unpacked if installing
# it would start a server.
choose_packages() {
  case $1 in
    redis) has redis-server || to_install+=(redis-server) ;; # the tests start their own, on free ports
    promtool) has promtool || to_unpack+=(prometheus) ;;
    etcd) has etcd && has etcdctl || to_unpack+=(etcd-server etcd-client) ;;
    lua) has lua5.4 || to_install+=(lua5.4) ;; # Dragonfly's version, which converts fewer strings to numbers
    shells) has fish && has zsh || to_install+=(fish zsh) ;; # in which printed commands must stay text
    spin) has spin && has gcc || to_install+=(spin gcc libc6-dev) ;;
    wine) has wine && has x86_64-w64-mingw32-ld || to_install+=(wine wine64 binutils-mingw-w64-x86-64) ;;
    zookeeper)
      # The server's classes and a client. None of these packages has a service.
      if ! has java || [ ! -e /usr/share/java/zookeeper.jar ] || ! /usr/bin/python3 -c 'import kazoo' 2>/dev/null; then
        to_install+=(default-jre-headless libzookeeper-java python3-kazoo)
      fi
      ;;
    sshd)
      has sshd && return
      # This file keeps Debian's service from opening port 22. The tests start sshd on loopback.
      as_root mkdir -p /etc/ssh
      as_root touch /etc/ssh/sshd_not_to_be_run
      to_install+=(openssh-server)
      ;;
    # These packages have the programs, and mariadb-server has the service.
    mariadb) has mariadbd && has mariadb-install-db && has my_print_defaults || to_install+=(mariadb-server-core mariadb-client-core) ;;
    postgres)
      [ -n "$(postgres_folder)" ] || to_install+=(postgresql)
      has pgbouncer && return
      to_unpack+=(pgbouncer)
      # Its libraries have no service.
      [ "$(ldconfig -p | grep -cE 'libevent-2\.1\.so\.7|libcares\.so\.2')" -ge 2 ] || to_install+=(libevent-2.1-7 libc-ares2)
      ;;
  esac
}

install_packages() {
  local package missing=("${to_install[@]}")
  for package in "${to_unpack[@]}"; do
    [ -d "$cache/debian-$package" ] || missing+=("$package")
  done
  [ ${#missing[@]} = 0 ] || as_root apt-get update -qq
  if [ ${#to_install[@]} -gt 0 ]; then
    as_root env DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "${to_install[@]}" >/dev/null
  fi
  for package in "${to_unpack[@]}"; do
    cached "$cache/debian-$package" unpack "$package"
    find "$cache/debian-$package/usr" -type f -regex '.*/usr/s?bin/[^/]*' -exec ln -s -t "$cache/bin" {} +
  done
}

unpack() {
  (cd "$work" && apt-get -o APT::Sandbox::User=root download -qq "$1" && dpkg-deb -x "$1"_*.deb "$2")
}

other_servers=() # folders that have a redis-server

prepare() {
  local package
  case $1 in
    redis) redis-server --version; export DLOCK_REQUIRE_REDIS=1 ;;
    promtool) promtool --version; export DLOCK_REQUIRE_PROMTOOL=1 ;;
    etcd) etcd --version; export DLOCK_REQUIRE_ETCD=1 ;;
    zookeeper) java -cp /usr/share/java/zookeeper.jar org.apache.zookeeper.Version; export DLOCK_REQUIRE_ZOOKEEPER=1 ;;
    lua) lua5.4 -v; export DLOCK_REQUIRE_LUA=1 ;;
    shells) fish --version; zsh --version; export DLOCK_REQUIRE_SHELLS=1 ;;
    spin) spin -V ;;
    wine) WINEDEBUG=-all wine --version ;;
    sshd)
      [ "$(id -u)" != 0 ] || mkdir -p /run/sshd # which the service would have made
      ssh -V
      export DLOCK_REQUIRE_SSHD=1
      ;;
    postgres) pgbouncer --version; start_postgres ;;
    mariadb) mariadbd --version; export DLOCK_REQUIRE_MARIADB=1 ;;
    mysql) # Debian's mysqld is MariaDB
      if from_conda mysql-server; then
        ln -sf "$cache/conda-mysql-server/bin/mysqld" "$cache/bin"
        "$cache/bin/mysqld" --version
        export DLOCK_REQUIRE_MYSQL=1
      fi
      ;;
    actionlint | goreleaser)
      if ! has "$1" && from_conda "$1"; then ln -s "$cache/conda-$1/bin/$1" "$cache/bin"; fi
      ;;
    other-servers)
      for package in redis-server=6.2 redis-server valkey-server; do
        if from_conda "$package"; then other_servers+=("$cache/conda-$package/bin"); fi
      done
      ;;
    *) fail "programs.sh does not know the program $1" ;;
  esac
}

# Identifies the programs that tests start. All of Debian's packages count, for the servers' libraries and the
# tools that scripts use. Servers and shells on the PATH may come from elsewhere, so their content counts too.
program_versions() {
  local program
  for program in redis-server redis-cli etcd etcdctl promtool lua5.4 ssh sshd postgres pgbouncer mariadbd mysqld java python3 sh bash fish zsh; do
    if has "$program"; then cksum <"$(command -v "$program")"; else echo "no $program"; fi
  done
  if has dpkg-query; then dpkg-query -W; fi
  if [ -n "${ZOOKEEPER_HOME:-}" ]; then cksum "$ZOOKEEPER_HOME"/lib/*.jar; fi
}

# Puts a package of conda-forge into the cache. The steps go on without one that is not available.
from_conda() {
  cached "$cache/conda-$1" conda_create "$1" && return
  echo "left out: $1, because micromamba is missing or cannot install it"
  return 1
}

conda_create() {
  has micromamba || return
  rmdir "$2" # micromamba rejects a folder that exists
  micromamba create -y -q -p "$2" --override-channels -c conda-forge "$1" >"$work/conda.log" 2>&1 && return
  tail -n 5 "$work/conda.log"
  return 1
}

has_program() {
  has "$1" && return
  echo "left out: what needs $1, which is not installed"
  return 1
}

postgres_folder() { printf '%s\n' /usr/lib/postgresql/*/bin/initdb | sort -V | sed -n '$ { /\*/! s|/initdb$||p }'; }

# PostgreSQL does not run as root.
as_postgres() { if [ "$(id -u)" = 0 ]; then (cd / && runuser -u postgres -- "$@"); else "$@"; fi; }

postgres_data=

# Starts a server in a folder of its own.
start_postgres() {
  local bin port=${CI_POSTGRES_PORT:-54329}
  bin=$(postgres_folder)
  postgres_data=$(mktemp -d)
  [ "$(id -u)" != 0 ] || chown postgres "$postgres_data"
  as_postgres "$bin/initdb" -D "$postgres_data/pg" -A trust -U dlock --no-sync >/dev/null
  as_postgres "$bin/pg_ctl" -D "$postgres_data/pg" -w -l "$postgres_data/log" \
    -o "-p $port -c listen_addresses=127.0.0.1 -c unix_socket_directories=$postgres_data -c fsync=off" start >/dev/null ||
    fail "PostgreSQL does not start on port $port (CI_POSTGRES_PORT sets another): $(tail -n 5 "$postgres_data/log")"
  "$bin/postgres" --version
  export DLOCK_TEST_POSTGRES="postgres://dlock@127.0.0.1:$port/postgres?sslmode=disable" DLOCK_REQUIRE_POSTGRES=1
}

stop_postgres() {
  [ -n "$postgres_data" ] || return 0
  if [ -e "$postgres_data/pg/postmaster.pid" ]; then
    as_postgres "$(postgres_folder)/pg_ctl" -D "$postgres_data/pg" -m immediate stop >/dev/null
  fi
  rm -rf "$postgres_data"
}

# Neither Debian nor conda-forge has etcd 3.7, so it is built from its module.
etcd_folder() { echo "$cache/etcd-$(cat .ci/etcd/{*.go,go.mod,go.sum} | git hash-object --stdin)"; }
build_etcd() { cached "$(etcd_folder)" compile_etcd; }
compile_etcd() { go -C .ci/etcd build -buildvcs=false -ldflags='-s -w' -o "$1/etcd" .; }

# golangci-lint rejects code for a newer Go than its own, and conda-forge's build lags, so it is built from its module.
linter=github.com/golangci/golangci-lint/v2/cmd/golangci-lint@v2.16.0
linter_folder() { echo "$cache/golangci-lint-${linter#*@}-$(go env GOVERSION)"; }
build_linter() { cached "$(linter_folder)" compile_linter; }
compile_linter() { GOBIN=$1 go install -ldflags='-s -w' "$linter"; }

release_folder() { echo "$cache/dlock-$1"; }

# build_release COMMIT FOLDER
build_release() {
  mkdir "$work/$1" && git archive "$1" | tar -x -C "$work/$1" && go -C "$work/$1" build -o "$2/dlock" .
}
