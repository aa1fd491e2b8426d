package lockrows

import (
	"fmt"
	"strings"
)

// Syntax is a server's kind of SQL.
type Syntax uint8

// The kinds of SQL. MySQL includes MariaDB.
const (
	PostgreSQL Syntax = iota + 1
	MySQL
)

func (s Syntax) identifier(name string) string {
	quote := `"`
	if s == MySQL {
		quote = "`"
	}
	return quote + strings.ReplaceAll(name, quote, quote+quote) + quote
}

func (s Syntax) tableName(t *table) string {
	return s.identifier(t.schema) + "." + s.identifier(t.name)
}

func needsEscape(b byte) bool { return b < ' ' || b > '~' || b == '\\' }

// text returns a string literal in printable ASCII. Its meaning depends neither on the client's encoding, nor on
// standard_conforming_strings or NO_BACKSLASH_ESCAPES.
func (s Syntax) text(value string) string {
	var escaped strings.Builder
	isPlain := true
	for _, b := range []byte(strings.ReplaceAll(value, "'", "''")) {
		if needsEscape(b) {
			isPlain = false
			fmt.Fprintf(&escaped, `\x%02x`, b)
		} else {
			escaped.WriteByte(b)
		}
	}
	switch {
	case isPlain:
		return "'" + escaped.String() + "'"
	case s == MySQL:
		return fmt.Sprintf("_utf8mb4 X'%x'", value)
	}
	return "E'" + escaped.String() + "'" // the bytes are in the database's encoding, as they were read
}

// asText is the expression that reads a column. Bytes are read as hex digits.
func (s Syntax) asText(c *column) string {
	name := s.identifier(c.name)
	switch {
	case s == MySQL && c.kind == kindBinary:
		return "LOWER(HEX(" + name + "))"
	case s == MySQL:
		return "CAST(" + s.comparable(c) + " AS char)"
	case c.kind == kindBinary:
		return "encode(" + name + ", 'hex')"
	}
	return s.comparable(c) + "::text"
}

// comparable is a column in a form that can be compared with a literal.
func (s Syntax) comparable(c *column) string {
	name := s.identifier(c.name)
	switch {
	case c.kind == kindBit && s == MySQL:
		return name + " + 0"
	case c.kind == kindBit:
		return name + "::int8"
	case c.kind == kindDocument && s == MySQL:
		return "CAST(" + name + " AS char)"
	case c.kind == kindDocument:
		return name + "::text"
	}
	return name
}

const (
	integerValue pattern = `^-?[0-9]+$`
	hexValue     pattern = `^[0-9a-f]*$`
)

// equals is the condition that a column has the value that was read by asText.
func (s Syntax) equals(c *column, v value) string {
	left := s.comparable(c)
	isInteger := (c.kind == kindInteger || c.kind == kindBit) && integerValue.match(v.String)
	isBytes := c.kind == kindBinary && hexValue.match(v.String)
	isBool := c.kind == kindBool && (v.String == "true" || v.String == "false")
	switch {
	case !v.Valid:
		return left + " IS NULL"
	case isBool, isInteger: // MySQL may compare a number with a string as floating point
		return left + " = " + v.String
	case isBytes && s == MySQL:
		return left + " = X'" + v.String + "'"
	case isBytes:
		return left + " = decode('" + v.String + "', 'hex')"
	}
	return left + " = " + s.text(v.String)
}

// isSet is the condition that a column has something else than NULL or its type's zero.
func (s Syntax) isSet(c *column) string {
	name := s.comparable(c)
	switch {
	case c.kind == kindBool:
		return name
	case c.isNumber() || c.kind == kindBit:
		return name + " <> 0"
	case c.isTimestamp(): // a day later, for the Unix epoch in any time zone
		return name + " > '1970-01-02'"
	case c.kind == kindText || c.kind == kindBinary:
		return name + " <> ''"
	}
	return name + " IS NOT NULL"
}

func join[T any](items []T, separator string, write func(T) string) string {
	parts := make([]string, len(items))
	for i, item := range items {
		parts[i] = write(item)
	}
	return strings.Join(parts, separator)
}
