package harness

import (
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// Schema is the part of JSON Schema that the schemas of docs use. It is
// stricter than the standard in one point: a property that the schema does not
// name is an error, so that no field goes out undocumented.
type Schema map[string]any

// PublishedSchema reads the schema of ls.
func PublishedSchema(t testing.TB) Schema { return NamedSchema(t, "ls") }

// NamedSchema reads a schema of docs. It inlines the references to the schemas of ls and doctor.
func NamedSchema(t testing.TB, name string) Schema {
	t.Helper()
	raw, err := os.ReadFile(RepositoryFile("docs/" + name + ".schema.json"))
	if err != nil {
		t.Fatal(err)
	}
	var s Schema
	if err := json.Unmarshal(raw, &s); err != nil {
		t.Fatal(err)
	}
	if name != "ls" {
		ls := PublishedSchema(t)
		own, _ := s["$defs"].(map[string]any)
		maps.Copy(ls["$defs"].(map[string]any), own)
		s["$defs"] = ls["$defs"]
		for _, p := range s["properties"].(map[string]any) {
			p := p.(map[string]any)
			if from, ok := strings.CutPrefix(fmt.Sprint(p["$ref"]), "ls.schema.json#/properties/"); ok {
				delete(p, "$ref")
				maps.Copy(p, ls["properties"].(map[string]any)[from].(map[string]any))
			}
			if p["$ref"] == "doctor.schema.json#/properties/findings" {
				delete(p, "$ref")
				maps.Copy(p, NamedSchema(t, "doctor")["properties"].(map[string]any)["findings"].(map[string]any))
			}
		}
	}
	return s
}

// Check returns what is wrong with v, as paths and reasons.
func (root Schema) Check(s Schema, path string, v any) (faults []string) {
	fault := func(format string, args ...any) { faults = append(faults, path+": "+fmt.Sprintf(format, args...)) }
	for word := range s {
		if !slices.Contains([]string{"$schema", "$defs", "$ref", "title", "description", "type", "required",
			"properties", "items", "enum", "const", "minimum", "pattern", "oneOf", "default"}, word) {
			fault("the schema uses %s, which this check does not know", word)
		}
	}
	if ref, ok := s["$ref"].(string); ok {
		section, name, _ := strings.Cut(strings.TrimPrefix(ref, "#/"), "/")
		faults = append(faults, root.Check(root[section].(map[string]any)[name].(map[string]any), path, v)...)
	}
	if want, ok := s["const"]; ok && !reflect.DeepEqual(want, v) {
		fault("is %v, not %v", v, want)
	}
	if words, ok := s["enum"].([]any); ok && !slices.Contains(words, v) {
		fault("%v is not one of %v", v, words)
	}
	if choices, ok := s["oneOf"].([]any); ok {
		n := 0
		for _, c := range choices {
			if len(root.Check(Schema(c.(map[string]any)), path, v)) == 0 {
				n++
			}
		}
		if n != 1 {
			fault("%v matches %d of oneOf", v, n)
		}
	}
	if want, ok := s["type"]; ok && !slices.Contains(asList(want), any(typeOf(v))) {
		fault("is %s, not %v", typeOf(v), want)
		return faults
	}
	switch v := v.(type) {
	case float64:
		if least, ok := s["minimum"].(float64); ok && v < least {
			fault("%v is below %v", v, least)
		}
	case string:
		if pattern, ok := s["pattern"].(string); ok && !regexp.MustCompile(pattern).MatchString(v) {
			fault("%q does not match %s", v, pattern)
		}
	case []any:
		if items, ok := s["items"].(map[string]any); ok {
			for i, item := range v {
				faults = append(faults, root.Check(Schema(items), fmt.Sprintf("%s[%d]", path, i), item)...)
			}
		}
	case map[string]any:
		required, _ := s["required"].([]any)
		for _, name := range required {
			if _, ok := v[name.(string)]; !ok {
				fault("the field %s is missing", name)
			}
		}
		properties, ok := s["properties"].(map[string]any)
		if !ok {
			break // described by the reference
		}
		for name, value := range v {
			p, ok := properties[name].(map[string]any)
			if !ok {
				fault("the field %s is not in the schema", name)
				continue
			}
			faults = append(faults, root.Check(Schema(p), path+"."+name, value)...)
		}
		optional := 0
		choices, _ := s["oneOf"].([]any)
		for _, c := range choices {
			names, _ := c.(map[string]any)["required"].([]any)
			optional += len(names)
		}
		for _, p := range properties {
			if _, has := p.(map[string]any)["default"]; has {
				optional++
			}
		}
		if len(required)+optional != len(properties) {
			fault("the schema requires %d of %d fields", len(required), len(properties))
		}
	}
	return faults
}

func asList(v any) []any {
	if list, ok := v.([]any); ok {
		return list
	}
	return []any{v}
}

func typeOf(v any) string {
	switch v := v.(type) {
	case nil:
		return "null"
	case bool:
		return "boolean"
	case string:
		return "string"
	case []any:
		return "array"
	case map[string]any:
		return "object"
	case float64:
		if v == math.Trunc(v) {
			return "integer"
		}
	}
	return "number"
}

// WantDocument fails unless out is one document that matches the schema of ls.
func WantDocument(t testing.TB, out string) {
	t.Helper()
	WantJSON(t, "ls", out)
}

// WantJSON is [WantDocument] for the schema of the named command.
func WantJSON(t testing.TB, name, out string) {
	t.Helper()
	root := NamedSchema(t, name)
	var doc any
	if err := json.Unmarshal([]byte(out), &doc); err != nil {
		t.Errorf("no JSON: %v\n%s", err, out)
		return
	}
	for _, fault := range root.Check(root, "$", doc) {
		t.Error(fault)
	}
}
