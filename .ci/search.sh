# shellcheck shell=bash
# The part of .ci/run that gives the random tests new cases. A plain go test always draws the same ones.

# Prints "FOLDER TEST" for each test that follows rapid's seed.
random_tests() {
  # shellcheck disable=SC2016 # the fields are awk's
  find . -name '*_test.go' -exec awk '
    /^func / { name = $2; sub(/\(.*/, "", name) }
    /(rapid\.(Make)?Check|seedtest\.Seed)\(/ {
      if (name !~ /^Test/) {
        print FILENAME ":" FNR ": cannot tell which test makes this call; move it into the test" >"/dev/stderr"
        exit 1
      }
      folder = FILENAME
      sub(/\/[^\/]*$/, "", folder)
      print folder, name
    }' {} + | sort -u
}

# search FOLDER TEST LIMIT runs a test with new seeds, LIMIT times or for LIMIT seconds, since the cost of a case
# varies widely. With -timeout as the limit, a test that hangs would look like one that has used up its time.
search() {
  local folder=$1 name=$2 limit=$3 start seed runs=0
  local binary=$work/search/$folder/tests output=$work/search/output
  [ -e "$binary" ] || go test -vet=off -c -o "$binary" "$folder"
  start=$SECONDS
  while ((runs < limit && SECONDS - start < limit)); do
    seed=$(od -An -N8 -tu8 /dev/urandom | tr -d ' ')
    runs=$((runs + 1))
    if ! (cd "$folder" && "$binary" -test.run "^$name\$" -test.timeout 30m -rapid.seed "$seed") >"$output" 2>&1; then
      cat "$output"
      echo "  DLOCK_LONG_TESTS=1 go test $folder -run '^$name\$' -rapid.seed=$seed" | tee -a "$work/search/failures"
      return
    fi
  done
  printf 'ok  %3d runs  %s %s\n' "$runs" "$folder" "$name"
}

# search_all PATTERN LIMIT searches with each random test that matches, also after a failure.
search_all() {
  local pattern=$1 limit=$2 tests folder name
  [[ $limit =~ ^[1-9][0-9]*$ ]] || fail "the limit '$limit' is not a positive number; use one such as 30"
  tests=$(random_tests)
  tests=$(grep -E -e "$pattern" <<<"$tests") || fail "no random test matches '$pattern'; name its folder or function"
  export DLOCK_LONG_TESTS=1
  export RAPID_NOFAILFILE=true # the next run would delete the file from the copy of the tree
  while read -r folder name; do
    search "$folder" "$name" "$limit" </dev/null
  done <<<"$tests"
  [ ! -e "$work/search/failures" ] || fail $'\nThese commands repeat the failures:\n'"$(<"$work/search/failures")"
}
