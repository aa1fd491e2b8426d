# shellcheck shell=bash
# The part of .ci/run that reads its arguments, runs and times steps, and cleans up.

fail() { echo "$*" >&2; exit 1; }
clock() { printf '%d:%02d' $(($1 / 60)) $(($1 % 60)); }

steps=()
declare -A purpose needs background

# step NAME PURPOSE [PROGRAMS] declares a step. programs.sh knows the programs.
step() {
  steps+=("$1")
  purpose[$1]=$2 needs[$1]=${3:-}
}

# Runs each step in a subshell, so that its variables do not reach the next one.
run() {
  local name start status result
  for name; do
    printf '\n== %s %s: %s\n' "$(clock $SECONDS)" "$name" "${purpose[$name]}"
    start=$SECONDS
    # Before || or in an if, bash would ignore set -e in the whole step.
    set +e
    (set -e; "step_$name")
    status=$?
    set -e
    if [ $status = 0 ]; then result=ok; else result=FAILED; fi
    printf '%-10s %5s  %s\n' "$name" "$(clock $((SECONDS - start)))" $result | tee -a "$work/times"
    [ $status = 0 ] || exit $status
  done
}

# in_background JOB COMMAND... starts the command in a process group of its own, so that
# clean_up can stop its children too.
in_background() {
  set -m
  ("${@:2}") </dev/null >"$work/$1.log" 2>&1 &
  set +m
  background[$1]=$!
}

# when_idle COMMAND... is for a background job that only computes: tests on real time would time out at this priority.
when_idle() {
  renice -n 19 -p $BASHPID >/dev/null
  "$@"
}

# await JOB... waits for background jobs, prints their output and fails if one has failed.
await() {
  local job status=0
  for job; do
    wait "${background[$job]}" || status=$?
    unset "background[$job]"
    cat "$work/$job.log"
    [ $status = 0 ] || fail "the background job $job failed with exit code $status"
  done
}

default_steps() { printf '%s\n' "${steps[@]}" | grep -vxF "${on_request[@]/#/-e}"; }

# Guards against a step that is declared but missing from run_all, and a job that is not awaited.
require_all_ran() {
  local name
  for name in $(default_steps); do
    grep -q "^$name .* ok$" "$work/times" || fail "run_all does not run the step $name"
  done
  [ -z "${!background[*]}" ] || fail "run_all does not await ${!background[*]}"
}

# keep_output COMMAND... runs tests, and keeps their output for repeat_failures.
keep_output() { "$@" 2>&1 | tee -a "$work/test-output"; }

# The goroutine dump after a timeout has thousands of lines, and the test's name comes before them.
repeat_failures() { grep -saE -m 8 -A 5 '^(--- FAIL|panic:|fatal error:)' "$work/test-output" | cut -c1-300; }

clean_up() {
  local pid job
  set +e
  for pid in "${background[@]}"; do
    kill -- "-$pid"
    wait "$pid"
  done 2>/dev/null
  # A step of theirs may have failed too.
  for job in "${!background[@]}"; do cat "$work/$job.log"; done
  stop_postgres
  repeat_failures
  printf '\n== %s in all\n' "$(clock $SECONDS)"
  cat "$work/times"
  rm -rf "$work"
}

# Runs share the cache's copy of the tree, and PostgreSQL's port. A coprocess holds the lock until this
# shell exits and its input ends. A descriptor of this shell would pass to servers that a test leaves behind.
lock_cache() {
  mkdir -p "$cache"
  flock --nonblock "$cache/lock" true || echo "waiting for another run of .ci/run"
  coproc lock_holder { flock "$cache/lock" sh -c 'echo locked; exec cat'; }
  read -r <&"${lock_holder[0]}" || fail "cannot lock $cache/lock"
}

list_steps() {
  local name
  echo "usage: .ci/run [--fresh] [quick | STEP...]; quick is ${quick[*]}"
  for name in "${steps[@]}"; do printf '  %-10s  %s\n' "$name" "${purpose[$name]}"; done
  echo
  sed -n '/^# Downloads/,/^set / s/^# \?//p' .ci/run
}

main() {
  local name chosen=() to_run programs=() fresh=
  for name; do
    case $name in
      --list | --help | -h) list_steps; return ;;
      --fresh) fresh=1 ;;
      quick) chosen+=("${quick[@]}") ;;
      *)
        [[ $name && ${purpose[$name]:-} ]] || fail "there is no step '$name'; .ci/run --list shows the steps"
        chosen+=("$name")
        ;;
    esac
  done

  lock_cache
  work=$(mktemp -d)
  : >"$work/times"
  trap clean_up EXIT

  to_run=("${chosen[@]}")
  [ ${#chosen[@]} -gt 0 ] || mapfile -t to_run < <(default_steps)
  prepare_cache
  choose_generation
  update_copy
  mapfile -t programs < <(for name in "${to_run[@]}"; do echo "${needs[$name]}"; done | xargs -rn 1 | sort -u)
  provide "${programs[@]}"
  if [ ${#chosen[@]} -gt 0 ]; then run "${chosen[@]}"; else run_all; fi
}
