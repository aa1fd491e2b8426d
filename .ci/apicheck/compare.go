package main

import (
	"fmt"
	"go/constant"
	"go/token"
	"go/types"
	"maps"
	"slices"
	"strings"
)

// comparison pairs each defined type of the released module with the one that takes its place.
// The pair is fixed where the type is first met, whatever its new name and package. Every
// other use must agree, so an alias passes and a second definition of the type does not.
type comparison struct {
	released    *module
	successor   map[*types.Named]*types.Named
	predecessor map[*types.Named]*types.Named
	pending     []*types.Named // paired, and their members not yet compared
	breaks      []string
}

// compare returns how many package-level names the release exports, and what is incompatible.
// Of the functions in testHooks it compares only the names.
func compare(released, current *module, testHooks ...string) (names int, breaks []string) {
	c := &comparison{
		released:    released,
		successor:   map[*types.Named]*types.Named{},
		predecessor: map[*types.Named]*types.Named{},
	}

	var typeNames, values [][2]types.Object
	for _, path := range slices.Sorted(maps.Keys(released.packages)) {
		oldPkg := released.packages[path]
		newPkg := current.packages[path]
		if !importable(oldPkg) {
			continue
		}
		if newPkg == nil {
			c.report(path, "package removed")
			continue
		}

		for _, name := range oldPkg.Scope().Names() {
			if !token.IsExported(name) {
				continue
			}
			names++
			switch old, now := oldPkg.Scope().Lookup(name), newPkg.Scope().Lookup(name); {
			case now == nil:
				c.report(fullName(old), "removed")
			case kind(old) != kind(now):
				c.report(fullName(old), "was a %s, is a %s", kind(old), kind(now))
			case kind(old) == "type":
				typeNames = append(typeNames, [2]types.Object{old, now})
			case !slices.Contains(testHooks, fullName(old)):
				values = append(values, [2]types.Object{old, now})
			}
		}
	}

	// Types come first, so that a changed signature is reported and not the types in it.
	for _, pair := range slices.Concat(typeNames, values) {
		c.object(pair[0], pair[1])
	}
	for i := 0; i < len(c.pending); i++ {
		c.members(c.pending[i], c.successor[c.pending[i]])
	}
	slices.Sort(c.breaks)
	return names, c.breaks
}

func (c *comparison) report(name, format string, args ...any) {
	c.breaks = append(c.breaks, name+": "+fmt.Sprintf(format, args...))
}

func (c *comparison) requireSame(name string, old, now types.Type) {
	if !c.same(old, now) {
		c.report(name, "was %s, is %s", types.Unalias(old), types.Unalias(now))
	}
}

func fullName(o types.Object) string { return o.Pkg().Path() + "." + o.Name() }

func kind(o types.Object) string {
	switch o.(type) {
	case *types.Const:
		return "constant"
	case *types.Var:
		return "variable"
	case *types.Func:
		return "function"
	}
	return "type"
}

func (c *comparison) object(old, now types.Object) {
	c.requireSame(fullName(old), old.Type(), now.Type())
	if !c.sameTypeParams(typeParams(old.Type()), typeParams(now.Type())) {
		c.report(fullName(old), "type parameters changed")
	}
	if old, ok := old.(*types.Const); ok {
		was := old.Val()
		is := now.(*types.Const).Val()
		// A text of several lines is for people, like the example config, and grows with the program.
		prose := was.Kind() == constant.String && strings.Contains(constant.StringVal(was), "\n")
		if was.Kind() != is.Kind() || !prose && !constant.Compare(was, token.EQL, is) {
			c.report(fullName(old), "value was %s, is %s", was, is)
		}
	}
}

// members compares what a program can do with a defined type.
func (c *comparison) members(old, now *types.Named) {
	name := fullName(old.Obj())
	if types.Comparable(old) && !types.Comparable(now) {
		c.report(name, "no longer comparable")
	}

	_, isStruct := now.Underlying().(*types.Struct)
	newInterface, isInterface := now.Underlying().(*types.Interface)
	switch was := old.Underlying().(type) {
	case *types.Struct:
		if !isStruct {
			c.report(name, "no longer a struct")
			return
		}
		c.fields(old, now)
	case *types.Interface:
		if !isInterface {
			c.report(name, "no longer an interface")
			return
		}
		c.addedMethods(name, was, newInterface)
	default:
		c.requireSame(name, was, now.Underlying())
	}
	c.methods(old, now)
}

func (c *comparison) fields(old, now *types.Named) {
	for _, field := range fieldNames(old, map[types.Type]bool{}) {
		was, oldPath, _ := types.LookupFieldOrMethod(old, true, nil, field)
		if _, ok := was.(*types.Var); !ok {
			continue // ambiguous, or hidden by a method
		}
		name := fullName(old.Obj()) + "." + field
		is, newPath, _ := types.LookupFieldOrMethod(now, true, nil, field)
		switch _, ok := is.(*types.Var); {
		case !ok:
			c.report(name, "removed")
		case len(oldPath) == 1 && len(newPath) > 1:
			c.report(name, "moved into an embedded struct, so a literal cannot set it")
		default:
			c.requireSame(name, was.Type(), is.Type())
		}
	}
}

// fieldNames returns the exported fields of a struct and of those embedded in it, sorted.
func fieldNames(t types.Type, seen map[types.Type]bool) (names []string) {
	if p, ok := t.Underlying().(*types.Pointer); ok {
		t = p.Elem()
	}
	s, ok := t.Underlying().(*types.Struct)
	if !ok || seen[s] {
		return nil
	}
	seen[s] = true
	for f := range s.Fields() {
		if f.Exported() {
			names = append(names, f.Name())
		}
		if f.Embedded() {
			names = append(names, fieldNames(f.Type(), seen)...)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

func (c *comparison) methods(old, now *types.Named) {
	oldValue := types.NewMethodSet(old)
	newValue := types.NewMethodSet(now)
	oldAll := oldValue
	newAll := newValue
	if !types.IsInterface(old) {
		oldAll = types.NewMethodSet(types.NewPointer(old))
		newAll = types.NewMethodSet(types.NewPointer(now))
	}

	for was := range oldAll.Methods() {
		method := was.Obj().Name()
		if !token.IsExported(method) {
			continue
		}
		name := fullName(old.Obj()) + "." + method
		switch is := newAll.Lookup(nil, method); {
		case is == nil:
			c.report(name, "removed")
		case oldValue.Lookup(nil, method) != nil && newValue.Lookup(nil, method) == nil:
			c.report(name, "needs a pointer receiver")
		default:
			c.requireSame(name, was.Type(), is.Type())
		}
	}
}

// addedMethods reports what a program's own implementation of the interface would lack.
func (c *comparison) addedMethods(name string, old, now *types.Interface) {
	had := map[string]bool{}
	for m := range old.Methods() {
		if !m.Exported() {
			return // no other package can implement it
		}
		had[m.Name()] = true
	}
	for m := range now.Methods() {
		if !had[m.Name()] {
			c.report(name+"."+m.Name(), "added to an interface")
		}
	}
	if !c.sameTerms(old, now) {
		c.report(name, "was %s, is %s", old, now)
	}
}
