package document

import (
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
)

// omitted has the fields of a lock that its JSON does not give back, each with the reason.
// An entry covers the fields below it.
var omitted = map[string]string{
	"ID.DB":               "a document is about one database",
	"MayBeStated":         "only a release needs it",
	"OnlyFound":           "the member of the document that has the lock says that",
	"Anonymous":           ofLibrary,
	"WaitersAreProcesses": ofLibrary,
	"Habits.Careless":     ofLibrary,
	"Habits.Consequence":  ofLibrary,
	"Habits.Endless":      ofLibrary,
	"Habits.Enqueued":     ofLibrary,
	"Habits.Lingers":      ofLibrary,
	"Habits.Recreates":    ofLibrary,
	"Habits.Renews":       ofLibrary,
	"Findings.Undated":    "only reports use it, and they read recordings",
	"Companion.Role":      "companion_of has only the key",
	"Copies.Error":        ofNode,
	"Copies.RTT":          ofNode,
	"Copies.SampledAt":    "read as the document's time",
	"Copies.Tokens":       "owners lists the nodes of each token",
	"Copies.Type":         "written once, for the lock",
	"Copies.Change":       overTime,
	"Copies.ChangedAt":    overTime,
	"Copies.AbsentAt":     overTime,
	"History":             overTime,
	"Traced":              overTime,
	"Stats":               overTime,
	"GoneAt":              overTime,
}

const (
	ofLibrary = "a property of the library, which is named"
	ofNode    = "the target has each node's error and round trip"
	overTime  = "a document is one snapshot; recordings have the history"
)

var sampleTime = time.UnixMilli(1772600767089)

// fillFields gives every exported field below v a value of its own that is not zero, so that
// a field that is added later is tested too.
func fillFields(v reflect.Value, n *int) {
	*n++
	step := time.Duration(*n) * time.Second
	switch x := v.Addr().Interface().(type) {
	case *time.Time:
		*x = sampleTime.Add(-step)
		return
	case *evidence.Moment:
		*x = evidence.MomentOf(sampleTime.Add(-step))
		return
	case *time.Duration:
		*x = step
		return
	case *inspect.Expiry:
		x.At = sampleTime.Add(step)
		return
	}
	switch kind := v.Kind(); {
	case kind == reflect.Struct:
		for f, value := range v.Fields() {
			if f.IsExported() {
				fillFields(value, n)
			}
		}
	case kind == reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		fillFields(v.Index(0), n)
	case kind == reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		fillFields(v.Elem(), n)
	case kind == reflect.String:
		v.SetString(fmt.Sprint("text", *n))
	case kind == reflect.Bool:
		v.SetBool(true)
	case v.CanUint():
		v.SetUint(uint64(*n))
	case v.CanFloat():
		v.SetFloat(float64(*n))
	default:
		v.SetInt(int64(*n))
	}
}

// fullLock has every field set, and those that must agree with each other do. A lock ends
// either with its session or by its TTL.
func fullLock(session bool) *inspect.Lock {
	l := new(inspect.Lock)
	fillFields(reflect.ValueOf(l).Elem(), new(int))
	l.State, l.Copies[0].Answer = inspect.Held, inspect.AnswerHeld
	l.Confidence, l.Habits.Store = dialect.Certain, dialect.Etcd
	l.Habits.Session = session
	if session {
		l.Expiry = inspect.Expiry{Never: true}
	}
	l.Companion.Key, l.Companion.Type, l.Companions[0].Of = l.ID.Key, l.Type, l.ID.Key
	l.Owners[0].Expiry = l.Owners[0].Loss
	return l
}

// flatten adds the values of the exported fields below v by their paths, such as Owners.Token.
func flatten(values map[string]string, path string, v reflect.Value) {
	switch x := v.Interface().(type) {
	case time.Time:
		values[path] += fmt.Sprintln(x.UTC())
		return
	case inspect.Expiry:
		values[path] += fmt.Sprintln(x.At.UTC(), x.Never)
		return
	}
	switch v.Kind() {
	case reflect.Struct:
		for f, value := range v.Fields() {
			if f.IsExported() {
				flatten(values, strings.TrimPrefix(path+"."+f.Name, "."), value)
			}
		}
	case reflect.Slice:
		for i := range v.Len() {
			flatten(values, path, v.Index(i))
		}
	case reflect.Pointer:
		if !v.IsNil() {
			flatten(values, path, v.Elem())
		}
	default:
		values[path] += fmt.Sprintln(v)
	}
}

func writeAndParse(t *testing.T, l *inspect.Lock) (written string, parsed jsonLock) {
	t.Helper()
	var out jsonText
	out.lock(l, sampleTime)
	if err := json.Unmarshal(out.b, &parsed); err != nil {
		t.Fatalf("%v in %s", err, out.b)
	}
	return string(out.b), parsed
}

func TestEveryLockFieldIsReadBackOrListedAsOmitted(t *testing.T) {
	want, got := map[string]string{}, map[string]string{}
	for _, l := range []*inspect.Lock{fullLock(false), fullLock(true)} {
		_, parsed := writeAndParse(t, l)
		flatten(want, "", reflect.ValueOf(l))
		flatten(got, "", reflect.ValueOf(parsed.lock(sampleTime)))
	}

	stale := maps.Clone(omitted)
	for _, path := range slices.Sorted(maps.Keys(want)) {
		if got[path] == want[path] {
			continue
		}
		listed := false
		for entry := range omitted {
			if strings.HasPrefix(path+".", entry+".") {
				listed = true
				delete(stale, entry)
			}
		}
		if !listed {
			t.Errorf("Lock.%s is %q and is read back as %q; add it to the writer and the reader in lock.go, or to omitted", path, want[path], got[path])
		}
	}
	for entry := range stale {
		t.Errorf("Lock.%s is listed as omitted, but is read back or does not exist", entry)
	}
}

func TestTheLockWriterAgreesWithTheStruct(t *testing.T) {
	for _, l := range []*inspect.Lock{{}, fullLock(false), fullLock(true)} {
		written, parsed := writeAndParse(t, l)
		if marshalled, err := json.Marshal(parsed); err != nil || string(marshalled) != written {
			t.Errorf("jsonText.lock writes\n%s\nand jsonLock\n%s\n%v", written, marshalled, err)
		}
	}
}
