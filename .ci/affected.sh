# shellcheck shell=bash
# The part of .ci/run that finds the tests which a change can affect.

# affected_packages COMMIT prints the packages whose tests may have other results than in that commit.
affected_packages() {
  local changed
  changed=$(git diff --name-only --no-renames "$1" -- && git ls-files --others --exclude-standard) || return
  if grep -qxE 'go\.(mod|sum)' <<<"$changed"; then
    go list ./...
    return
  fi
  {
    packages_of <<<"$changed"
    sed '/_test\.go$/d' <<<"$changed" | packages_of | importers
    if grep -qE '^(docs/|README\.md|\.ci/run)' <<<"$changed"; then readers_of_the_manual; fi
  } | sort -u | comm -12 - <(go list ./... | sort)
}

# Prints the package of each file on its input: the nearest folder above it that has Go code.
# A file under testdata also belongs to the package that has that folder.
packages_of() {
  local file folder
  sed 'p; s|/testdata/.*|/testdata|' | while read -r file; do
    folder=$(dirname "$file")
    until [ "$folder" = . ] || compgen -G "$folder/*.go" >/dev/null; do folder=$(dirname "$folder"); done
    echo "dlock/$folder"
  done
}

# Prints the packages whose tests link one of the packages on its input.
importers() {
  awk 'FILENAME == "-" { isChanged[$0] = 1; next }
    sub(/\.test$/, "", $1) { for (i = 2; i <= NF; i++) if ($i in isChanged) { print $1; next } }' \
    - <(go list -test -f '{{.ImportPath}} {{join .Deps " "}}' ./...)
}

readers_of_the_manual() { git grep -lE '"docs"|docs/|README\.md' -- '*_test.go' | packages_of; }

# These tests read the code of other packages without importing it, so each change can affect them.
check_sources() {
  local files=(inspect/{layers,prose,repeatable}_test.go ui/internal/text/onlymaker_test.go ui/cli/internal/manual/findings_test.go)
  local names
  names=$(sed -n 's/^func \(Test[^(]*\).*/\1/p' "${files[@]}" | paste -sd '|' -)
  keep_output go test -run "^($names)\$" ./inspect ./ui/internal/text ./ui/cli/internal/manual
}
