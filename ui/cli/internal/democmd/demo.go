package democmd

import (
	"slices"
	"time"

	"github.com/spf13/cobra"

	"dlock/demo"
	"dlock/demo/lab"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/cli/internal/livecmd"
	"dlock/ui/internal/option"
	"dlock/ui/internal/text"
)

const (
	defaultHeadless = 10 * time.Second
	kindAuto        = "auto"
)

type options struct {
	conf     demo.Config
	modes    []demo.Mode // in the order in which they are to run
	all      bool        // a mode whose program does not run here is left out
	duration time.Duration
	oneSale  bool // each mode runs for one flash sale, in place of duration
}

// spansModes reports whether the script is longer than one mode's run. If it restarted
// with each mode, it would never finish.
func (opts options) spansModes() bool {
	script, err := demo.ParseScript(opts.conf.Faults)
	isLonger := len(script) > 0 && script[len(script)-1].At > opts.duration
	return err == nil && len(opts.modes) > 1 && isLonger
}

// canShareLocker reports whether the run only measures the speed of modes whose locker can be shared.
func (opts options) canShareLocker() bool {
	otherMode := slices.ContainsFunc(opts.modes, func(m demo.Mode) bool {
		return m != demo.Single && m != demo.Redlock
	})
	return opts.conf.Scenario == "cost" && opts.conf.Faults == "" && !otherMode
}

const demoHelp = `Start Redis nodes, a database and workers that contend for locks, and show the
locks in the live view, or print them if there is no terminal.

The defaults above are those of the scenario contention. The demo stops its
servers and removes its temporary files when it exits.

Press n for the next scene, F to inject a fault, and ? for all keys.
docs/reference/demo.md lists the scenarios, modes and faults.

With --headless, the exit code is 9 if a mode violated its guarantee.

See docs/install.md.`

// wrapAt breaks text so that it fits beside a column of a width.
func wrapAt(s string, column int) text.Safe {
	return text.Join(text.Wrap(text.Clean(s), 80-column), "\n"+text.Repeat(" ", column))
}

const demoExamples = `  dlock demo
  dlock demo --tour
  dlock demo --scenario flash-sale
  dlock demo --headless --scenario flash-sale --mode all
  dlock demo --headless --faults '2s kill n2; 5s restart n2'`

// NewCmdDemo returns dlock demo.
func NewCmdDemo(f *cmdutil.Factory, run livecmd.Runner, start Starter, dlock Program) *cobra.Command {
	var (
		opts           options
		kind, modes    string
		headless, tour bool
		record         cmdutil.RecordOptions
	)
	conf := &opts.conf
	c := &cobra.Command{
		Use:         "demo [options]",
		Short:       "Start a local demo with lock contention and fault injection",
		Long:        demoHelp,
		Example:     demoExamples,
		Annotations: cmdutil.Traits{cmdutil.TraitFormats: "text json", cmdutil.TraitNeeds: cmdutil.NeedsAppearance},
		Args:        noArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			changed := c.Flags().Changed
			noTerminal := livecmd.RequireTerminal(f, "omit --record, which requires the live view")
			if noTerminal != nil && record.File != "" && !headless {
				return noTerminal
			}
			printsStages := !headless && fitsStages(c) && f.Settings.Output == ""
			impliesHeadless := noTerminal != nil && !headless && !tour && !printsStages
			headless = headless || impliesHeadless
			if err := checkOptions(c, f, *conf, record, headless); err != nil {
				return err
			}
			if kind != kindAuto {
				conf.Kind = lab.Kind(kind)
			}

			live := !headless && noTerminal == nil
			if tour && live {
				return tourLive(c.Context(), f, run, *conf, record, nil)
			}

			leaveToScenario(conf, changed)
			scenario, err := demo.FindScenario(conf.Scenario)
			if err != nil {
				return exit.Usagef("--scenario: %s", err)
			}
			if opts.modes, err = demo.ParseModes(modes, scenario); err != nil {
				return exit.Usagef("--mode: %s", err)
			}
			conf.Mode = opts.modes[0]
			opts.all = modes == "all"

			if err := conf.CheckURLs(); err != nil {
				return exit.Usagef("%s", err)
			}
			if conf.Faults, err = readFaults(f, conf.Faults); err != nil {
				return err
			}
			if conf.Faults == demo.FaultsRandom && conf.Nodes < 3 {
				f.Warnf("--faults random injects no faults with fewer than 3 nodes; increase --nodes")
			}
			if conf.SharedLocker && (!headless || !opts.canShareLocker()) {
				return exit.Usagef("--shared-locker requires --headless, --scenario cost, the modes single or redlock, and no --faults")
			}
			if !headless && len(opts.modes) > 1 {
				return exit.Usagef("multiple modes require --headless; the live view takes one mode")
			}

			if live {
				conf.Paced = true
				conf.SingleSale = true
				if scenario.Rate > 0 && !changed("mode") {
					conf.Mode = demo.None // the first of the four sales
				}
				return demoLive(c.Context(), f, run, start, *conf, record)
			}
			if tour {
				return demoTour(c.Context(), f, *conf)
			}
			if printsStages {
				return demoPrinted(c.Context(), f, start, dlock, *conf)
			}
			if impliesHeadless {
				f.Warnf("there is no terminal, so this runs as with --headless; omit the options to print the locks")
			}
			comparesSales := scenario.Rate > 0 && len(opts.modes) > 1
			opts.oneSale = comparesSales && !changed("duration") && conf.Faults == ""
			conf.ScriptOnce = opts.spansModes()
			warnLateFaults(f, opts)
			return demoHeadless(c.Context(), f, start, opts)
		},
	}

	flags := c.Flags()
	flags.StringVar(&conf.Scenario, "scenario", demo.Scenarios[0].Name, "scenario `name`, such as flash-sale")
	flags.StringVar(&modes, "mode", string(demo.DefaultMode),
		"locking mode `name`, such as none, single or redlock+fence; with --headless, a list or all")
	flags.StringVar(&conf.Faults, "faults", "",
		"fault `script` (inline or a file), or a preset: none, random, rough (random with data loss)")
	flags.StringVar(&conf.Store, "store", "",
		"database `URL` (postgres://…), instead of a temporary SQLite file; put the password in PGPASSWORD")
	flags.StringVar(&conf.Etcd, "etcd", "",
		"`URL` of an existing cluster for etcd mode (etcd://…), instead of starting a 3-node cluster")
	flags.StringVar(&conf.ZooKeeper, "zookeeper", "",
		"`URL` of an existing ensemble for zookeeper mode (zk://…), instead of starting a 3-node ensemble")
	flags.Var(option.Count(&conf.Nodes, demo.DefaultNodes, 1, demo.MaxNodes), "nodes", "Redis nodes to start")
	flags.Var(option.Count(&conf.Workers, demo.DefaultWorkers, 1, demo.MaxWorkers), "workers", "number of workers")
	flags.Var(option.Count(&conf.Resources, demo.DefaultResources, 1, demo.MaxResources), "resources",
		"number of locks; varies by scenario")
	flags.Var(option.Count(&conf.Rate, 5000, 1, demo.MaxRate), "rate", "requests per second in the flash sale")
	flags.Var(option.Choice(&kind, kindAuto, kindAuto, string(lab.Embedded), string(lab.Process)), "kind",
		"node `type`: embedded, redis-server or auto (scenarios use redis-server if installed)")
	flags.Var(option.Duration(&conf.TTL, demo.DefaultTTL, time.Second), "ttl", "lock TTL")
	flags.BoolVar(&conf.Quarantine, "quarantine", false, "enable restart protection, the default outside the demo: "+
		"restarted nodes are excluded from the quorum for one TTL, and fencing tokens are seeded from the current time")
	flags.BoolVar(&conf.SharedLocker, "shared-locker", false,
		"in the cost scenario: all workers use one locker, like the goroutines of one process")
	flags.Uint64Var(&conf.Seed, "seed", 0, "random `seed` for the workers' choices and random faults")
	flags.BoolVar(&headless, "headless", false, "run without the UI and print the results")
	flags.BoolVar(&tour, "tour", false, "start the step-by-step guided tour")
	flags.Var(option.Duration(&opts.duration, defaultHeadless, time.Millisecond), "duration",
		"with --headless: time per mode")
	record.Register(c)
	return c
}

// leaveToScenario clears the values that no option has set, so that those of the scenario apply.
func leaveToScenario(conf *demo.Config, changed func(option string) bool) {
	counts := map[string]*int{"workers": &conf.Workers, "resources": &conf.Resources, "rate": &conf.Rate}
	for name, to := range counts {
		if !changed(name) {
			*to = 0
		}
	}
	if !changed("ttl") {
		conf.TTL = 0
	}
}
