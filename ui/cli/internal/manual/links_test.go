package main

import (
	"go/scanner"
	"go/token"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	repository = os.DirFS("../../../..")

	fencedCode     = regexp.MustCompile("(?ms)^```.*?^```")
	inlineCode     = regexp.MustCompile("`[^`\n]*`")
	markdownLink   = regexp.MustCompile(`\]\(([^)\s]+)\)`)
	markdownTitle  = regexp.MustCompile(`(?m)^#+ (.*)$`)
	notInAnchor    = regexp.MustCompile(`[^\pL\pN _-]`)
	pathIntoManual = regexp.MustCompile(`(?:^|[^\w/])(?:\.\./)*(docs/[\w./-]+\.(?:md|json|yml)(?:#[\w-]+)?)`)
)

func TestLinksInTheManualResolve(t *testing.T) {
	t.Parallel()
	for _, page := range append(filesUnder(t, "docs", ".md"), "README.md") {
		text := inlineCode.ReplaceAllString(prose(t, page), "")
		for _, link := range markdownLink.FindAllStringSubmatch(text, -1) {
			switch target := link[1]; {
			case strings.Contains(target, "://"):
			case strings.HasPrefix(target, "#"):
				checkTarget(t, page, page+target)
			default:
				checkTarget(t, page, path.Join(path.Dir(page), target))
			}
		}
	}
}

// What a user needs belongs in a chapter or in the reference.
func TestLinksOfUsersPagesAvoidTheInternals(t *testing.T) {
	t.Parallel()
	alsoForContributors := []string{"docs/README.md", "docs/reference/benchmarks.md"}
	for _, page := range filesUnder(t, "docs", ".md") {
		if path.Dir(page) == "docs/internals" || slices.Contains(alsoForContributors, page) {
			continue
		}
		for _, link := range markdownLink.FindAllStringSubmatch(prose(t, page), -1) {
			if strings.Contains(link[1], "internals/") {
				t.Errorf("%s links to %s", page, link[1])
			}
		}
	}
}

// Help texts and errors send users to pages by their paths.
func TestLinksInGoStringsResolve(t *testing.T) {
	t.Parallel()
	found := 0
	for _, name := range filesUnder(t, ".", ".go") {
		source := repositoryFile(t, name)
		if !strings.Contains(source, "docs/") {
			continue
		}
		var s scanner.Scanner
		s.Init(token.NewFileSet().AddFile(name, -1, len(source)), []byte(source), nil, 0)
		for _, kind, text := s.Scan(); kind != token.EOF; _, kind, text = s.Scan() {
			if kind != token.STRING {
				continue
			}
			for _, link := range pathIntoManual.FindAllStringSubmatch(text, -1) {
				found++
				checkTarget(t, name, link[1])
			}
		}
	}
	if found == 0 {
		t.Error("no Go string names a page")
	}
}

// checkTarget checks a path from the repository's root, and its anchor as GitHub derives it.
func checkTarget(t *testing.T, from, target string) {
	t.Helper()
	file, anchor, _ := strings.Cut(target, "#")
	if _, err := fs.Stat(repository, file); err != nil {
		t.Errorf("%s: %s does not exist", from, file)
		return
	}
	if anchor != "" && !slices.ContainsFunc(markdownTitle.FindAllStringSubmatch(prose(t, file), -1), func(title []string) bool {
		return anchor == strings.ReplaceAll(notInAnchor.ReplaceAllString(strings.ToLower(title[1]), ""), " ", "-")
	}) {
		t.Errorf("%s: %s has no heading for #%s", from, file, anchor)
	}
}

func prose(t *testing.T, page string) string {
	t.Helper()
	return fencedCode.ReplaceAllString(repositoryFile(t, page), "")
}

func repositoryFile(t *testing.T, name string) string {
	t.Helper()
	text, err := fs.ReadFile(repository, name)
	if err != nil {
		t.Fatal(err)
	}
	return strings.ReplaceAll(string(text), "\r\n", "\n")
}

func filesUnder(t *testing.T, dir, extension string) (names []string) {
	t.Helper()
	err := fs.WalkDir(repository, dir, func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && name != dir && (strings.HasPrefix(entry.Name(), ".") || entry.Name() == "testdata"):
			return fs.SkipDir
		case path.Ext(name) == extension:
			names = append(names, name)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return names
}
