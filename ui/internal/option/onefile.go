package option

import (
	"errors"

	"github.com/spf13/pflag"
)

// OneFileName is [FileName] for an input. A second file is rejected, since it would replace the first unnoticed.
func OneFileName(to *string) pflag.Value {
	file := FileName(to)
	return &checked{kind: file.Type(), show: file.String, set: func(name string) error {
		if *to != "" {
			return errors.New("takes one file; run the command once for each")
		}
		return file.Set(name)
	}}
}
