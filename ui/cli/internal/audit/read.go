package audit

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"
	"time"
	"unicode/utf8"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/record"
	"dlock/inspect/textfile"
	"dlock/ui/cli/internal/output"
	"dlock/ui/cli/internal/shared"
	"dlock/ui/internal/document"
	"dlock/ui/internal/settings"
	"dlock/ui/internal/text"
)

// maxLineBytes bounds a line of an audit file, which may be any file by mistake.
const maxLineBytes = 16 << 20

// Trail is what a report takes from an audit file.
type Trail struct {
	WasRead    bool
	Releases   []record.Release // oldest first
	unreadable int              // lines
}

// Warning says how many lines could not be read. It is empty if all could.
func (t Trail) Warning() text.Safe {
	if t.unreadable == 0 {
		return ""
	}
	return text.Clean(output.Count(t.unreadable, "line") +
		" of the audit log cannot be read, so releases may be missing")
}

// Read returns the releases in an audit file. Lines of other deployments are left out,
// unless deployment is empty.
func Read(ctx context.Context, name, deployment string) (t Trail, err error) {
	if info, err := os.Stat(name); err == nil && !info.Mode().IsRegular() {
		return t, errNoFile
	}
	f, err := os.Open(name)
	if err != nil {
		return t, errors.New(settings.OSReason(err))
	}
	defer f.Close()
	in, _, err := textfile.Read(f)
	if err != nil {
		return t, err
	}

	compact, w := io.Pipe()
	defer compact.Close()
	go func() {
		recordStart := regexp.MustCompile(`^[ \t]*\{\s*"(schema|at)"`) // "at" is first after jq -S
		_, err := textfile.Compact(w, in, recordStart.Match)
		w.CloseWithError(err)
	}()

	lines := bufio.NewScanner(compact)
	attempts := make(map[string]int)
	records := 0
	leadingBlanks := 0 // lines
	heading := false
	zeros := 0
	for lines.Buffer(nil, maxLineBytes); lines.Scan(); {
		if err := ctx.Err(); err != nil {
			return t, err
		}
		line := bytes.Trim(lines.Bytes(), textfile.Padding)
		if bytes.HasPrefix(lines.Bytes(), []byte{0, 0}) {
			zeros = 1
		}
		if len(line) == 0 {
			if !heading && t.unreadable == 0 {
				leadingBlanks++
			}
			continue
		}
		// Zero bytes that are not at the end of the file may have been a line.
		t.unreadable += zeros
		zeros = 0
		if records == 0 && !bytes.ContainsAny(line, `{}"`) {
			heading = true
			continue
		}

		var rec entry
		isWhole := json.Unmarshal(line, &rec) == nil && !rec.Torn
		if !isWhole || rec.Operator == "" || rec.Outcome == "" {
			t.unreadable++
			continue
		}
		if !utf8.Valid(line) {
			return t, textfile.EncodingError(f)
		}
		records++
		if deployment != "" && rec.Deployment != "" && rec.Deployment != deployment {
			continue
		}

		if n, known := attempts[orEmpty(rec.Attempt)]; !known || rec.Attempt == nil {
			attempts[orEmpty(rec.Attempt)] = len(t.Releases)
			t.Releases = append(t.Releases, releaseOf(&rec))
		} else if rec.Outcome != outcomeSending {
			t.Releases[n] = releaseOf(&rec)
		}
	}
	if lines.Err() != nil {
		t.unreadable++
	}

	if records == 0 && (heading || t.unreadable > 0) {
		return t, fmt.Errorf("line %d is not a complete audit log entry, and none follows; "+
			"dlock config shows the path of the log", leadingBlanks+1)
	}
	slices.SortStableFunc(t.Releases, func(a, b record.Release) int { return a.At.Compare(b.At) })
	t.WasRead = true
	return t, nil
}

func releaseOf(rec *entry) record.Release {
	hash := orEmpty(rec.TokenSHA256)
	outcome := inspect.Outcome(rec.Outcome).Text()
	if rec.Outcome == outcomeSending {
		outcome = "unknown: dlock exited while sending"
	} else if rec.Detail != nil {
		outcome += ": " + *rec.Detail
	}
	// A hidden token cannot be compared, nor one without a hash, so its key and its time decide.
	return record.Release{
		At:       time.Time(rec.At),
		Key:      document.RawKey(rec.Key),
		Owner:    orEmpty(rec.Owner),
		Names:    func(token string) bool { return shared.TokenHash(token) == hash || dialect.IsHidden(token) },
		NamesAny: hash == "" && rec.Attempt != nil,
		Operator: Identity{rec.Operator, orEmpty(rec.SudoUser)}.String(),
		Reason:   orEmpty(rec.Reason),
		Outcome:  outcome,
		Undo:     rec.Undo,
		Done:     rec.Outcome == string(inspect.OutReleased) || rec.Outcome == string(inspect.OutPutBack),
	}
}

func orEmpty(s *string) string {
	if s == nil {
		return ""
	}
	return *s
}
