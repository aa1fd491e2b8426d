version: "2"
linters:
  enable: [gocyclo]
  settings:
    gocyclo:
      min-complexity: 40
    errcheck:
      exclude-functions: # a bufio.Writer keeps its first error for Flush
        - (*bufio.Writer).Write
        - (*bufio.Writer).WriteString
  exclusions:
    presets:
      - std-error-handling # closing what was only read from is not worth a check
    rules:
      - linters: [staticcheck]
        text: as of Redis 7\.0\.0 # what it recommends is missing on servers before that
      - linters: [errcheck] # a bare receive from a channel of errors only waits for a goroutine
        text: ^Error return value is not checked$
        source: '(^|[{;]|\bcase)\s*<-'
