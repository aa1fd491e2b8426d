package lockcmd

import (
	"strconv"

	"github.com/spf13/cobra"

	"dlock/inspect/dialect"
	"dlock/lockcore"
	"dlock/lockcore/typed"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/internal/settings"
	"dlock/ui/internal/text"
)

// claim names a grant that an earlier command was given.
type claim struct {
	resource string
	typed    string // the token as it was given
	token    lockcore.Token
	// hash is set if the token was given as a list masks it. [Locker.resolve] then finds the token.
	hash  string
	fence int64
	// unlocks says that the user wants to free the lock, so that an error may suggest a release.
	unlocks bool
}

// notOwnToken is the error for a value in another format. It is not repeated: a password may have slipped in here.
func (by *claim) notOwnToken(source string) error {
	advice := "pass the token that it printed, since dlock extends only its own locks"
	if by.unlocks {
		advice = "to release another library's lock, use dlock release KEY --token T"
	}
	return exit.Usagef("%s is not a token from dlock acquire; %s", source, advice)
}

func (by *claim) registerToken(c *cobra.Command) {
	c.Flags().StringVar(&by.typed, "token", "", "the `token` that acquire or ls printed (default $"+envToken+")")
}

// read settles the claim from arguments, flags and environment. The fence of the
// environment belongs to the token of the environment and to no other.
func (by *claim) read(c *cobra.Command, args []string, prefix string, env settings.Environment) (err error) {
	if by.resource, err = heldResource(c, args, prefix); err != nil {
		return err
	}

	from := "--token"
	if !c.Flags().Changed("token") {
		by.typed = env[envToken]
		from = envToken
		fence := env[envFence]
		option := c.Flags().Lookup("fence") // nil for unlock, which needs no fence
		if fence != "" && option != nil && !option.Changed {
			n, err := strconv.ParseInt(fence, 10, 64)
			if err != nil || n < 0 {
				return exit.Usagef("%s must be a non-negative integer", envFence)
			}
			by.fence = n
		}
	}

	if by.fence < 0 {
		return exit.Usagef("--fence must be a non-negative integer")
	}
	if by.typed == "" {
		var other string
		if by.unlocks {
			other = "; to free a lock that another client holds, use dlock release KEY"
		}
		return exit.Usagef("%s needs the lock's token: use --token T, or set %s%s", c.CommandPath(), envToken, other)
	}

	word := typed.Word(by.typed)
	unquoted, err := text.Unquote(by.typed) // as get and ls -o wide print an unusual owner
	if err == nil && unquoted != by.typed {
		word = typed.Word(unquoted)
	}
	_, isMasked := dialect.Masked(word)
	if isMasked {
		by.hash = word
		return nil
	}

	token, ok := lockcore.ParseToken(word)
	if _, broken := lockcore.ParseToken(typed.Unbroken(by.typed)); !ok && broken {
		return exit.Usagef("%s contains whitespace; pass it exactly as dlock acquire printed it", from)
	}
	if !ok {
		return by.notOwnToken(from)
	}
	by.token = token
	return nil
}
