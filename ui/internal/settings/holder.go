package settings

import (
	"fmt"

	"dlock/ui/internal/holder"
)

func (s *Settings) resolveHolder() (err error) {
	if s.holderCommand == "" || s.holderCommand == "none" {
		return nil
	}
	from := s.From("holder-command")
	if s.Holder, err = holder.NewCommand(s.holderCommand, s.Runner()); err != nil {
		return fmt.Errorf("%s: %w", from, err)
	}
	return s.trusted(from)
}
