package holds

import (
	"cmp"
	"iter"
	"slices"
	"strings"

	"dlock/inspect/dialect"
)

// An exporter reports a group whose pattern is not plain text under a mask. Whoever has one of its keys can find it.

// Masked returns the groups with [dialect.MaskGroup] applied to their patterns. No two become one.
func (gs Groups) Masked() Groups {
	out := slices.Clone(gs)
	for i, g := range out {
		out[i] = g.renamed(dialect.MaskGroup(g.Pattern))
	}
	slices.SortFunc(out, byPattern)
	return out
}

func (g *Group) renamed(pattern string) *Group {
	if pattern == g.Pattern {
		return g
	}
	out := *g
	out.Pattern = pattern
	return &out
}

// hasMasks is quick, since masks sort together.
func (gs Groups) hasMasks() bool {
	i, _ := slices.BinarySearchFunc(gs, dialect.MaskedGroup, func(g *Group, start string) int {
		return strings.Compare(g.Pattern, start)
	})
	return i < len(gs) && strings.HasPrefix(gs[i].Pattern, dialect.MaskedGroup)
}

// unmasked returns the groups under their real patterns, as far as those are known.
func (gs Groups) unmasked(known iter.Seq[string]) Groups {
	if !gs.hasMasks() {
		return gs
	}
	patterns := make(map[string]string)
	for pattern := range known {
		patterns[dialect.MaskGroup(pattern)] = pattern
	}
	out := slices.Clone(gs)
	for i, g := range out {
		out[i] = g.renamed(cmp.Or(patterns[g.Pattern], g.Pattern))
	}
	return out
}

func (gs Groups) patterns(yield func(string) bool) {
	for _, g := range gs {
		if !yield(g.Pattern) {
			return
		}
	}
}

// withoutMasks is for a list, in which a mask would say nothing.
func (gs Groups) withoutMasks(known []string) Groups {
	if !gs.hasMasks() {
		return gs
	}
	return slices.DeleteFunc(Groups{}.Merged(gs.unmasked(slices.Values(known))), func(g *Group) bool {
		_, isMasked := dialect.Masked(g.Pattern)
		return isMasked
	})
}

// underMask returns the group that contains a pattern and was reported under a mask, or nil.
func (gs Groups) underMask(pattern string) *Group {
	if !gs.hasMasks() {
		return nil
	}
	for _, wider := range slices.AppendSeq([]string{pattern}, widerPatterns(pattern)) {
		g := gs.named(dialect.MaskGroup(wider))
		if g != nil && (wider == pattern || g.Folded) {
			return g.renamed(wider)
		}
	}
	return nil
}
