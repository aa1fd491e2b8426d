package dialect

import "slices"

// operatorScripts are all scripts of this package.
var operatorScripts = make([]script, 0, 64)

// IsOperatorScript reports whether a script, given by its text or its hash, is a forced release or its undo. It has the
// holder's token, but no holder sends it. The name of a connection cannot show that, since dlock run has the same.
func IsOperatorScript(textOrHash string) bool {
	return slices.ContainsFunc(operatorScripts, func(s script) bool {
		built := s.built()
		return built.text == textOrHash || built.run.Hash() == textOrHash
	})
}
