# shellcheck shell=bash
# The part of .ci/run that checks that a Go program still compiles if it follows the manual of a release.

# The manual refers to go doc for the lock, so all exported names of these packages count.
lock_packages=(dlock/lockcore dlock/lockcore/{fence,locklog,locktest,metrics})

# check_api COMMIT
check_api() {
  local released=$work/api
  mkdir "$released"
  git archive "$1" | tar -x -C "$released"
  compare_lock_packages "$released"
  compile_inspect_example "$released"
}

compare_lock_packages() {
  local package changes apidiff=$work/apidiff
  go -C .ci build -o "$apidiff" golang.org/x/exp/cmd/apidiff
  for package in "${lock_packages[@]}"; do
    (cd "$1" && "$apidiff" -w "$work/released.api" "$package")
    changes=$("$apidiff" -incompatible "$work/released.api" "$package")
    [ -z "$changes" ] || fail "programs that use $package may not compile any more:"$'\n'"$changes"
    echo "$package is compatible"
  done
}

# Of inspect and lockcore/node, the manual shows only what this example uses. It takes the place of the present one.
compile_inspect_example() {
  local example=inspect/example_test.go
  printf '{"Replace": {"%s": "%s"}}\n' "$PWD/$example" "$1/$example" >"$work/overlay.json"
  go vet -overlay "$work/overlay.json" "./$example"
  echo "the released $example compiles"
}
