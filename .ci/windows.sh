# shellcheck shell=bash
# The part of .ci/run that runs the Windows build under Wine.

# Starts a new installation of Wine, which ends with the step. Its windows_exec runs a Go program there.
start_wine() {
  windows_exec=$work/windows-exec
  GOWORK=off go -C .ci build -o "$windows_exec" ./wine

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
}

# Go's runtime needs ProcessPrng, which Wine 8 lacks. This library forwards it to RtlGenRandom.
provide_random_numbers() {
  local library=$WINEPREFIX/drive_c/windows/system32/bcryptprimitives.dll
  [ ! -e "$library" ] || return 0
  echo 'EXPORTS ProcessPrng = advapi32.SystemFunction036' >"$work/random.def"
  x86_64-w64-mingw32-as -o "$work/random.o" /dev/null
  x86_64-w64-mingw32-ld --shared --entry 0 -o "$library" "$work/random.o" "$work/random.def"
}

go_for_windows() { GOOS=windows GOARCH=amd64 go "$@"; }
