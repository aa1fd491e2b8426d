# What a release consists of. .ci/release runs goreleaser with this file; see docs/internals/release-process.md.
version: 2
project_name: dlock

snapshot:
  version_template: '{{ envOrDefault "DLOCK_VERSION" "0.0.0-dev" }}'

before:
  hooks:
    - go run -trimpath ./ui/cli/internal/manual .manual v{{ .Version }}

builds:
  - env: [CGO_ENABLED=0]
    # On one line, which .ci/release replaces when it is given targets.
    targets: [linux_amd64, linux_arm64, darwin_amd64, darwin_arm64, windows_amd64, windows_arm64]
    flags: [-trimpath]
    ldflags: ["-s -w -X {{ .ModulePath }}/ui/cli.packagedVersion=v{{ .Version }}"]
    mod_timestamp: "{{ .CommitTimestamp }}"

archives:
  - formats: [tar.gz]
    format_overrides:
      - {goos: windows, formats: [zip]}
    wrap_in_directory: true
    files:
      - README.md
      - docs
      - {src: .manual/completions/*, dst: completions}
      - {src: .manual/man/man1/*, dst: man/man1}

nfpms:
  - formats: [deb, rpm]
    section: admin
    license: no licence chosen yet
    maintainer: no maintainer named yet
    # A .deb has no standard field for the licence.
    description: |-
      See, hold and release distributed locks
      An inspector for the locks in Redis, Valkey, PostgreSQL, MySQL, etcd and ZooKeeper,
      a lock for cron jobs and scripts, and a demo.
      Licence: no licence chosen yet.
    mtime: "{{ .CommitDate }}"
    rpm:
      buildhost: localhost # instead of the name of somebody's machine
    contents:
      - {src: README.md, dst: /usr/share/doc/dlock/README.md}
      - {src: docs, dst: /usr/share/doc/dlock/docs, type: tree}
      - {dst: /usr/share/doc/dlock, type: dir, packager: rpm}
      - {src: .manual/man/man1/*, dst: /usr/share/man/man1/}
      - {src: .manual/completions/dlock.bash, dst: /usr/share/bash-completion/completions/dlock}
      - {src: .manual/completions/dlock.fish, dst: /usr/share/fish/vendor_completions.d/dlock.fish}
      - {src: .manual/completions/_dlock, dst: /usr/share/zsh/vendor-completions/_dlock, packager: deb}
      - {src: .manual/completions/_dlock, dst: /usr/share/zsh/site-functions/_dlock, packager: rpm}

checksum:
  name_template: checksums.txt

# Nothing is published before the owner has chosen a licence.
release:
  disable: true
changelog:
  disable: true
