# shellcheck shell=bash
# The part of .ci/run that lets go test reuse results. Go reuses a package's pass if its test binary,
# its arguments, and the variables and files that it read are unchanged. These functions add what Go does not know.

# Go identifies a file by its path and modification time, which differ in each clone. So tests
# run in one copy of the tree, in which only changed files are rewritten.
copy=$cache/tree
lint_cache=$cache/lint

update_copy() {
  local tree store=$cache/tree.git
  mkdir -p "$copy"
  git init -q --bare "$store"
  in_store() { git --git-dir="$store" -c core.autocrlf=false "$@"; }
  git ls-files -z --cached --others --exclude-standard |
    GIT_INDEX_FILE=$work/index in_store --work-tree=. update-index --add --remove -z --stdin
  tree=$(GIT_INDEX_FILE=$work/index in_store write-tree)
  (
    cd "$copy" || exit
    in_store --work-tree=. update-index -q --refresh
    in_store --work-tree=. read-tree --reset -u "$tree"
    in_store --work-tree=. clean -ffdxq
  )
}

# Every stored result depends on this value. It changes with --fresh, and after a week, when it expires.
choose_generation() {
  if [[ $fresh || ! -s $cache/generation ]]; then
    rm -rf "$lint_cache"
    echo "$(date +%s) $$" >"$cache/generation"
  fi
  generation=$(<"$cache/generation")
}

# The pattern of -skip is part of the key of a result. So a digest in it, which matches no test, ties the
# result to the servers' versions and to the variables that tests read before Go starts to record such reads.
# Call it after PATH and those variables are set. A step with a -skip of its own must add result_key to that.
key_test_results() {
  result_key=Key$({
    echo "$generation"
    program_versions
    env | sed -nE '/^(DLOCK_|RAPID_|GORACE=|GODEBUG=|GOMAXPROCS=|TZ=)/p' | sort
  } | sha256sum | cut -c1-40)
  GOFLAGS+=" -skip=$result_key"
}
