package main

import (
	"go/types"
	"iter"
	"slices"
)

// same is [types.Identical] for a type of the release and one of the current tree.
func (c *comparison) same(old, now types.Type) bool {
	now = types.Unalias(now)
	switch old := types.Unalias(old).(type) {
	case *types.Basic:
		now, ok := now.(*types.Basic)
		return ok && old.Kind() == now.Kind()
	case *types.Pointer:
		now, ok := now.(*types.Pointer)
		return ok && c.same(old.Elem(), now.Elem())
	case *types.Slice:
		now, ok := now.(*types.Slice)
		return ok && c.same(old.Elem(), now.Elem())
	case *types.Array:
		now, ok := now.(*types.Array)
		return ok && old.Len() == now.Len() && c.same(old.Elem(), now.Elem())
	case *types.Map:
		now, ok := now.(*types.Map)
		return ok && c.same(old.Key(), now.Key()) && c.same(old.Elem(), now.Elem())
	case *types.Chan:
		now, ok := now.(*types.Chan)
		return ok && old.Dir() == now.Dir() && c.same(old.Elem(), now.Elem())
	case *types.Tuple:
		now, ok := now.(*types.Tuple)
		return ok && equalSeqs(old.Variables(), now.Variables(), func(a, b *types.Var) bool {
			return c.same(a.Type(), b.Type())
		})
	case *types.Signature:
		now, ok := now.(*types.Signature)
		return ok && c.sameSignature(old, now)
	case *types.Struct:
		now, ok := now.(*types.Struct)
		return ok && equalSeqs(old.Fields(), now.Fields(), func(a, b *types.Var) bool {
			return a.Name() == b.Name() && a.Embedded() == b.Embedded() && c.same(a.Type(), b.Type())
		})
	case *types.Interface:
		now, ok := now.(*types.Interface)
		return ok && c.sameTerms(old, now) && equalSeqs(old.Methods(), now.Methods(), func(a, b *types.Func) bool {
			return a.Name() == b.Name() && c.same(a.Type(), b.Type())
		})
	case *types.Union:
		now, ok := now.(*types.Union)
		return ok && equalSeqs(old.Terms(), now.Terms(), func(a, b *types.Term) bool {
			return a.Tilde() == b.Tilde() && c.same(a.Type(), b.Type())
		})
	case *types.TypeParam:
		now, ok := now.(*types.TypeParam)
		return ok && old.Index() == now.Index()
	case *types.Named:
		now, ok := now.(*types.Named)
		return ok && c.pair(old.Origin(), now.Origin()) && slices.EqualFunc(typeArgs(old), typeArgs(now), c.same)
	}
	return false
}

func equalSeqs[T any](old, now iter.Seq[T], same func(a, b T) bool) bool {
	return slices.EqualFunc(slices.Collect(old), slices.Collect(now), same)
}

func (c *comparison) sameSignature(old, now *types.Signature) bool {
	if old.Variadic() != now.Variadic() {
		return false
	}
	return c.same(old.Params(), now.Params()) && c.same(old.Results(), now.Results())
}

// pair reports whether now takes the place of old, and fixes that if both are still unpaired.
func (c *comparison) pair(old, now *types.Named) bool {
	if pkg := old.Obj().Pkg(); pkg == nil || c.released.packages[pkg.Path()] == nil {
		// A type of the language or of a library is known by its name.
		return old.String() == now.String()
	}
	if c.successor[old] == nil && c.predecessor[now] == nil {
		c.successor[old] = now
		c.predecessor[now] = old
		c.pending = append(c.pending, old)
	}
	return c.successor[old] == now
}

// sameTerms compares what two constraints require beside methods.
func (c *comparison) sameTerms(old, now *types.Interface) bool {
	if old.IsMethodSet() || now.IsMethodSet() {
		return old.IsMethodSet() == now.IsMethodSet()
	}
	return equalSeqs(old.EmbeddedTypes(), now.EmbeddedTypes(), c.same)
}

func (c *comparison) sameTypeParams(old, now []*types.TypeParam) bool {
	return slices.EqualFunc(old, now, func(a, b *types.TypeParam) bool {
		return c.same(a.Constraint(), b.Constraint())
	})
}

// typeParams returns those of a generic function, type or alias that is not instantiated.
func typeParams(t types.Type) []*types.TypeParam {
	if instance, ok := t.(interface{ TypeArgs() *types.TypeList }); ok && instance.TypeArgs().Len() > 0 {
		return nil
	}
	if generic, ok := t.(interface{ TypeParams() *types.TypeParamList }); ok {
		return slices.Collect(generic.TypeParams().TypeParams())
	}
	return nil
}

// typeArgs takes a generic type as instantiated with its own parameters, which is how it
// appears behind a generic alias.
func typeArgs(t *types.Named) []types.Type {
	args := slices.Collect(t.TypeArgs().Types())
	for _, p := range typeParams(t) {
		args = append(args, p)
	}
	return args
}
