package cli

import (
	"io"
	"strings"

	"github.com/spf13/cobra"

	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/exit"
)

// bashHelpers are the two functions that the script for bash takes from the
// package bash-completion, for systems without it. What bash takes apart at
// colons and equals signs is one word to us: lock:orders:42.
const bashHelpers = `declare -F _get_comp_words_by_ref >/dev/null || _get_comp_words_by_ref() {
    local rest=$COMP_LINE i word n=-1
    words=() cword=0
    for i in "${!COMP_WORDS[@]}"; do
        word=${COMP_WORDS[i]}
        if [[ $n -ge 0 && -n $word && $rest == "$word"* ]]; then
            words[n]+=$word
        else
            words[++n]=$word
            rest=${rest#"${rest%%[![:space:]]*}"}
        fi
        rest=${rest#"$word"}
        [[ $i -eq $COMP_CWORD ]] && cword=$n
    done
    words=("${words[@]:0:cword+1}")
    cur=${words[cword]} prev=${words[cword-1]}
}
declare -F __ltrim_colon_completions >/dev/null || __ltrim_colon_completions() {
    local before=${1%"${1##*:}"} i
    [[ $COMP_WORDBREAKS == *:* ]] || return 0
    for i in "${!COMPREPLY[@]}"; do COMPREPLY[i]=${COMPREPLY[i]#"$before"}; done
}
`

// addCompletion adds cobra's completion command and makes it refuse what it
// would otherwise answer with a page of help and exit code 0.
func addCompletion(root *cobra.Command) {
	root.InitDefaultCompletionCmd()
	for _, c := range root.Commands() {
		if c.Name() != "completion" {
			continue
		}
		c.Long = `Print the script that completes dlock's commands and options in a shell.

"dlock completion SHELL --help" says how to load the script in every session.
The .deb and .rpm packages install it for bash, zsh and fish.

See docs/install.md.`
		c.Example = `  source <(dlock completion bash)
  source <(dlock completion zsh)
  dlock completion fish > ~/.config/fish/completions/dlock.fish`
		c.Args = cobra.ArbitraryArgs
		c.Annotations = cmdutil.Traits{cmdutil.TraitNeeds: cmdutil.NeedsNothing}
		c.RunE = func(*cobra.Command, []string) error {
			return exit.Usagef("completion needs a shell: bash, zsh, fish or powershell")
		}
		for _, shell := range c.Commands() {
			shell.Args = cmdutil.NoArgs
			shell.Annotations = c.Annotations
			if shell.Name() == "bash" {
				shell.Long = strings.Replace(shell.Long, "If it is not installed already, you can install it via",
					"If it is missing, install it with", 1)
				generate := shell.RunE
				shell.RunE = func(c *cobra.Command, args []string) error {
					if _, err := io.WriteString(root.OutOrStdout(), bashHelpers); err != nil {
						return err
					}
					return generate(c, args)
				}
			}
		}
	}
}
