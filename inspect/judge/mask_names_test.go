package judge

import (
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/inspect/dialect"
)

// ownTexts are the strings of a Lock that no client can choose: dlock's words, and the names and addresses of machines.
var ownTexts = []string{
	".Library", ".Kind", ".Type", ".Candidates", ".Habits.Consequence", ".State", ".Flags", ".Owners.Votes",
	".Companion.Type", ".Companion.Role", ".Companions.Type", ".Companions.Role",
	".Copies.Node", ".Copies.Answer", ".Copies.Type", ".Copies.Change",
	".Findings.ID", ".Findings.Severity", ".Told.Details.Label", ".TraceResult.Holders.Addr", ".TraceResult.Waiters.Addr",
}

// eachString visits the exported strings below a value. With fills, it first gives each slice and pointer an element.
func eachString(t *testing.T, v reflect.Value, path string, fills bool, visit func(path string, s reflect.Value)) {
	switch v.Kind() {
	case reflect.String:
		visit(path, v)
	case reflect.Struct:
		for field, value := range v.Fields() {
			if field.IsExported() {
				eachString(t, value, path+"."+field.Name, fills, visit)
			}
		}
	case reflect.Slice, reflect.Array:
		if fills && v.Kind() == reflect.Slice {
			v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		}
		for i := range v.Len() {
			eachString(t, v.Index(i), path, fills, visit)
		}
	case reflect.Pointer:
		if fills {
			v.Set(reflect.New(v.Type().Elem()))
		}
		eachString(t, v.Elem(), path, fills, visit)
	case reflect.Map, reflect.Interface:
		t.Errorf("this test cannot fill Lock%s", path)
	}
}

// Each string of a lock is masked, also one that it did not have when this was written.
func TestEveryStringOfALockIsMaskedOrIsDlocksOwn(t *testing.T) {
	const secret = "Plum"
	for _, store := range []dialect.Store{dialect.Redis, dialect.Postgres} {
		l := new(Lock)
		eachString(t, reflect.ValueOf(l).Elem(), "", true, func(_ string, s reflect.Value) {
			s.SetString("postgres://etl:" + secret + "@db")
		})
		l.Habits.Store = store

		masked := Snapshot{Locks: []*Lock{l}}.WithMaskedNames().Locks[0]
		eachString(t, reflect.ValueOf(masked), "", false, func(path string, s reflect.Value) {
			if strings.Contains(s.String(), secret) && !slices.Contains(ownTexts, path) {
				t.Errorf("others can read Lock%s; mask it in withMaskedNames, or add it to ownTexts", path)
			}
		})
		eachString(t, reflect.ValueOf(l), "", false, func(path string, s reflect.Value) {
			if !strings.Contains(s.String(), secret) {
				t.Errorf("masking has changed Lock%s of the original", path)
			}
		})
	}
}

func TestAPlainLockIsNotCopied(t *testing.T) {
	l := &Lock{ID: ID{Key: "lock:a"}, Owners: []Owner{{Token: "web-3"}}, Stated: &Statement{Glob: "lock:?"}}
	if (Snapshot{Locks: []*Lock{l}}).WithMaskedNames().Locks[0] != l {
		t.Error("it was copied")
	}
}

func TestStatementsAreMaskedAlike(t *testing.T) {
	const glob = "lock:sync:postgres://etl:Plum@db/*"
	s := Snapshot{
		Statements: Statements{{Glob: glob, MaxHold: time.Hour}},
		Leaders:    []Leadership{{Glob: glob}},
		Scan:       Progress{Match: []string{glob}},
	}
	masked := s.WithMaskedNames()
	for _, got := range []string{masked.Statements[0].Glob, masked.Leaders[0].Glob, masked.Scan.Match[0]} {
		if got != "lock:sync:postgres:"+dialect.Mask("//etl:Plum@db/*") || s.Statements[0].Glob != glob {
			t.Errorf("%s is masked as %s", s.Statements[0].Glob, got)
		}
	}
}
