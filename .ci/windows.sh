# shellcheck shell=bash
# The part of .ci/run that runs the Windows build under Wine.

# Starts a new installation of Wine, which ends with the step.
start_wine() {
  # The variables of other steps require servers that Windows lacks, and the others name folders of Linux.
  unset DISPLAY WAYLAND_DISPLAY "${!DLOCK_REQUIRE_@}" DLOCK_TEST_POSTGRES XDG_CONFIG_HOME XDG_STATE_HOME
  WINEPREFIX=$(mktemp -d -p "$work")
  export WINEPREFIX WINEDEBUG=-all LC_ALL=C.UTF-8
  export WINEDLLOVERRIDES='mscoree,mshtml,winemenubuilder.exe=' # no downloads of .NET or a browser, and no menu entries
  trap 'wineserver --kill; wineserver --wait' EXIT              # for this installation only

  # Wine's services would keep the output of the first test open, and go test would wait for them.
  if ! { wineserver --persistent && wine wineboot --init && wine winecfg -v win10; } </dev/null >"$work/wine.log" 2>&1; then
    fail "Wine does not start: $(tail -n 5 "$work/wine.log")"
  fi
  provide_random_numbers
  adapt_standard_library
}

# Go's runtime needs ProcessPrng, which Wine 8 lacks. This library forwards it to RtlGenRandom.
provide_random_numbers() {
  local library=$WINEPREFIX/drive_c/windows/system32/bcryptprimitives.dll
  [ ! -e "$library" ] || return 0
  echo 'EXPORTS ProcessPrng = advapi32.SystemFunction036' >"$work/random.def"
  x86_64-w64-mingw32-as -o "$work/random.o" /dev/null
  x86_64-w64-mingw32-ld --shared --entry 0 -o "$library" "$work/random.o" "$work/random.def"
}

# Go's standard library makes two calls that Wine 8 lacks, so an overlay edits them. Go allows that only for a
# toolchain outside its module cache.
adapt_standard_library() {
  local removal sockets
  # os.RemoveAll falls back to an older call after some statuses, and Wine's STATUS_NOT_IMPLEMENTED is not among them.
  removal=$(overlay_entry internal/syscall/windows/at_windows.go 's/case STATUS_INVALID_INFO_CLASS,/& NTStatus(0xC0000002),/')
  # Package net sets two options on each UDP socket, and Wine knows only one.
  sockets=$(overlay_entry net/fd_windows.go 's/windows.SIO_UDP_NETRESET/syscall.SIO_UDP_CONNRESET/')
  echo "{\"Replace\": {$removal, $sockets}}" >"$work/overlay.json"
}

# overlay_entry FILE EDIT makes an edited copy of a file of the standard library, and prints its member of an overlay.
overlay_entry() {
  local original copy=$work/${1##*/}
  original=$(go env GOROOT)/src/$1
  sed "$2" "$original" >"$copy"
  if cmp -s "$original" "$copy"; then fail "the edit $2 does not match $original; adapt it in .ci/windows.sh"; fi
  echo "\"$original\": \"$copy\""
}

go_for_windows() { GOOS=windows GOARCH=amd64 go "$1" -overlay "$work/overlay.json" "${@:2}"; }
