package cli

import (
	"fmt"
	"regexp"
	"runtime"
	"runtime/debug"

	"github.com/spf13/cobra"

	"dlock/ui/cli/internal/cmdutil"
)

// sourceVersion is the version of this source. .ci/release reads it from this line.
const sourceVersion = "0.27.0"

// packagedVersion is set by the linker for a release (.goreleaser.yaml), so that
// the program says what its package says.
var packagedVersion string

// version is the release. In other builds it is the commit's tag, or else the
// source's version, with the commit where there is one.
func version() string {
	if packagedVersion != "" {
		return packagedVersion
	}
	info, ok := debug.ReadBuildInfo()
	if !ok {
		info = &debug.BuildInfo{}
	}
	return versionOf(info)
}

func versionOf(info *debug.BuildInfo) string {
	var commit, dirty string

	// For a commit without a tag, the Go tool records a pseudo-version, which ends in its time and hash.
	v := info.Main.Version
	pseudo := regexp.MustCompile(`[-.]\d{14}-([[:xdigit:]]{12})(\+|$)`).FindStringSubmatch(v)
	if pseudo != nil {
		commit = pseudo[1]
	} else if v != "" && v != "(devel)" {
		return v
	}

	for _, s := range info.Settings {
		switch s.Key {
		case "vcs.revision":
			commit = s.Value[:min(12, len(s.Value))]
		case "vcs.modified":
			if s.Value == "true" {
				dirty = ".changes"
			}
		}
	}
	if commit == "" {
		return "v" + sourceVersion
	}
	return "v" + sourceVersion + "+" + commit + dirty
}

// addVersionOption makes --version print the version, whatever the other settings are. cobra's own option
// needs a template for this format; see printUsage.
func addVersionOption(root *cobra.Command, version string) {
	wanted := root.Flags().BoolP("version", "v", false, "version for dlock")
	prepare := root.PersistentPreRunE
	root.PersistentPreRunE = func(c *cobra.Command, args []string) error {
		if *wanted {
			return nil
		}
		return prepare(c, args)
	}
	run := root.RunE
	root.RunE = func(c *cobra.Command, args []string) error {
		if !*wanted {
			return run(c, args)
		}
		_, err := fmt.Fprintln(c.OutOrStdout(), "dlock", version)
		return err
	}
}

func newCmdVersion(p *cmdutil.Factory) *cobra.Command {
	return &cobra.Command{
		Use:         "version",
		Short:       "Print the version",
		Long:        "Print the version of dlock, the version of Go that built it, and the platform.",
		Args:        cmdutil.NoArgs,
		Annotations: cmdutil.Traits{cmdutil.TraitFormats: "text", cmdutil.TraitNeeds: cmdutil.NeedsNothing},
		RunE: func(*cobra.Command, []string) error {
			_, err := fmt.Fprintf(p.Stdout, "dlock %s %s %s/%s\n", p.Version, runtime.Version(), runtime.GOOS, runtime.GOARCH)
			return err
		},
	}
}
