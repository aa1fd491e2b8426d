# shellcheck shell=bash
# The part of .ci/run that runs a command as on a new user's machine: not as root, with an empty
# HOME, none of this shell's variables, and only Go and the base system on the PATH.

# run_bare COMMAND_LINE runs it in the tree. Call it in a subshell, at whose exit its files are removed.
run_bare() {
  local as_user=() tree=$copy goroot build_cache module_cache
  goroot=$(go env GOROOT)
  build_cache=$(go env GOCACHE)
  module_cache=$(go env GOMODCACHE)

  # Unlike /tmp, /var/tmp is usually on the file system of the caches, as hard links require.
  bare=$(mktemp -d /var/tmp/dlock-bare.XXXXXX)
  trap 'rm -rf "$bare"' EXIT
  mkdir "$bare/home" "$bare/bin"
  link_base_system "$bare/bin"

  # No other user can enter root's home, so the user nobody gets copies of what is there.
  if [ "$(id -u)" = 0 ]; then
    as_user=(setpriv --reuid=nobody --regid="$(id -g nobody)" --clear-groups)
    chmod 755 "$bare"
    cp -a "$tree" "$bare/tree"
    chown -R nobody "$bare/tree" "$bare/home"
    tree=$bare/tree
    share "$module_cache" "$bare/modules"
    module_cache=$bare/modules
    share "$build_cache" "$bare/build"
    build_cache=$bare/build
    rm -f "$build_cache/trim.txt" # which Go rewrites once a day
    if ! "${as_user[@]}" test -x "$goroot/bin/go"; then
      share "$goroot" "$bare/go"
      goroot=$bare/go
    fi
  fi

  cd "$tree" || exit
  echo "\$ $1"
  # The tests are not given the time limit and the parallelism of the other steps, since a user has Go's defaults.
  keep_output "${as_user[@]}" env -i HOME="$bare/home" PATH="$goroot/bin:$bare/bin" \
    GOCACHE="$build_cache" GOMODCACHE="$module_cache" GOPROXY=off \
    CGO_ENABLED=0 GOFLAGS="$GOFLAGS -vet=off -count=1" ${GOMAXPROCS:+"GOMAXPROCS=$GOMAXPROCS"} \
    bash -ec "$1" </dev/null
}

# link_base_system FOLDER links the programs that every Debian system has. /usr/bin itself also has
# the servers and shells that the other steps have installed.
link_base_system() {
  dpkg-query -W -f '${binary:Package} ${db:Status-Status} ${Priority} ${Essential}\n' |
    awk '$2 == "installed" && ($3 == "required" || $NF == "yes") { print $1 }' |
    xargs dpkg-query -L | grep -E '^(/usr)?/bin/[^/]+$' | xargs -n 1 ln -sf -t "$1"
  ln -sf -t "$1" /usr/bin/awk # a link that belongs to no package
}

# share FOLDER COPY makes a copy in which the user nobody can add files, but not change the present ones.
# Those are hard links if possible.
share() {
  local how=(-a) needed free errors
  if ln -f "$(find "$1/" -type f -print -quit)" "$bare/link" 2>/dev/null; then
    how+=(--link)
  else
    needed=$({ du -sm "$1/" 2>/dev/null || true; } | cut -f 1)
    needed=$((needed + 2048)) # for what the tests build
    free=$(df -Pm "$bare" | awk 'NR == 2 { print $4 }')
    [ "$free" -ge "$needed" ] || fail "a copy of $1 needs $needed MB in /var/tmp, which has $free MB; run this as another user than root"
  fi
  # Background jobs may remove their temporary files meanwhile. Any other error ends the step.
  errors=$(LC_ALL=C cp "${how[@]}" "$1/." "$2" 2>&1 | grep -v 'No such file or directory$' || true)
  [ -z "$errors" ] || fail "$1 could not be copied: $(head -n 3 <<<"$errors")"
  find "$2" -type d -exec chown nobody {} +
}
