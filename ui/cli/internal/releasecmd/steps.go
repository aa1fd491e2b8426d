package releasecmd

import (
	"cmp"
	"crypto/sha1"
	"fmt"
	"strconv"
	"strings"

	"dlock/inspect"
	"dlock/ui/cli/internal/output"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// scriptPrinter prints the commands of plans, and each script once for a node. Later commands name it by its
// hash, so that redis-cli can still run them in their order.
type scriptPrinter struct {
	showsSource bool
	hashes      map[string]string // by quoted source
	loaded      map[nodeScript]bool
	described   map[text.Safe]bool
}

type nodeScript struct{ node, hash string }

func newScriptPrinter(showsSource bool) *scriptPrinter {
	return &scriptPrinter{showsSource, make(map[string]string), make(map[nodeScript]bool), make(map[text.Safe]bool)}
}

func (p *scriptPrinter) command(g words.StepGroup) string {
	if !p.showsSource {
		return words.WithoutScript(g.Command, "see --show-script")
	}
	rest, isEval := strings.CutPrefix(g.Command, "EVAL ")
	quoted, err := strconv.QuotedPrefix(rest)
	if !isEval || err != nil {
		return g.Command
	}
	if p.hashes[quoted] == "" {
		source, _ := strconv.Unquote(quoted) // QuotedPrefix has checked it
		p.hashes[quoted] = fmt.Sprintf("%x", sha1.Sum([]byte(source)))
	}
	hash := p.hashes[quoted]
	isLoaded := true
	for _, node := range g.Nodes {
		isLoaded = isLoaded && p.loaded[nodeScript{node, hash}]
		p.loaded[nodeScript{node, hash}] = true
	}
	if isLoaded {
		return "EVALSHA " + hash + rest[len(quoted):]
	}
	return g.Command
}

// writeSteps adds what a plan sends where, and what to think of before. Prose is
// wrapped, commands are never broken.
func (p *scriptPrinter) writeSteps(pg *output.Page, plan *inspect.Plan) {
	for _, g := range words.Steps(plan) {
		pg.Line("  %s\n    %s", words.Listed(g.Nodes), cmp.Or(g.LeftAlone, text.Escaped(p.command(g))))
	}
	does := words.Does(plan)
	if plan.Does != "" {
		pg.Prose("effect", does, output.Plain)
		pg.Prose("including", pg.Also(plan, len(plan.Also)), output.Warning)
	} else {
		if !p.described[does] {
			pg.Prose("script", does, output.Plain)
		}
		p.described[does] = true
		pg.Prose("keys", pg.Changes(plan), output.Plain)
		db := words.Number(plan.ID.DB)
		if plan.ID.DB != 0 {
			pg.Prose("database", db+" (redis-cli -n "+db+")", output.Plain)
		}
	}
	for _, w := range plan.Warnings {
		pg.Prose("warning", words.Prose(w), output.Plain)
	}
}
