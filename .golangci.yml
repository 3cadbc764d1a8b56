# Only linters that find mistakes are enabled, not those for style. Each exception has a reason.
version: "2"
run:
  build-tags: [e2e, mcp, root, breaking]
linters:
  default: none
  enable:
    - bodyclose
    - containedctx
    - copyloopvar
    - errcheck
    - errorlint
    - forbidigo
    - govet
    - ineffassign
    - makezero
    - misspell
    - nilerr
    - nolintlint
    - rowserrcheck
    - staticcheck
    - unconvert
    - unparam
    - unused
    - wastedassign
  settings:
    errcheck:
      # If printing to the terminal fails, there is nothing to do about it.
      exclude-functions:
        - fmt.Fprint
        - fmt.Fprintf
        - fmt.Fprintln
        # Writing to a hash never fails. A bufio.Writer returns the error again at Flush.
        - (hash.Hash).Write
        - (*bufio.Writer).Write
    forbidigo:
      forbid:
        - pattern: ^rapid\.(Check|MakeCheck)$
          msg: rapid chooses a new seed for each run; call seedtest.Check
        - pattern: ^errors\.As$
          msg: call errors.AsType, whose type the compiler checks
    staticcheck:
      # Quick fixes are only about style.
      checks: ["all", "-QF*", "-ST1000", "-ST1003", "-ST1005", "-ST1016", "-ST1020", "-ST1021", "-ST1022"]
    misspell:
      ignore-rules: [mosquitto] # the MQTT broker
    nolintlint:
      require-explanation: true
  exclusions:
    generated: strict
    rules:
      # Tests may ignore errors of their clean-up.
      - path: _test\.go|internal/testkit/testnode/
        linters: [errcheck, containedctx, unparam, bodyclose, misspell]
      # These tests use deprecated names on purpose.
      - path: deprecated_test\.go
        text: SA1019
      # Stored backups are compressed with S2.
      - path: api/archive/
        text: "SA1019: .*/s2\\."
      # Holders of shares may have keys that are not post-quantum, such as those on a YubiKey.
      - path: api/recovery/sharefile/|_test\.go
        text: "SA1019: filippo.io/age"
      # This package wraps rapid.Check.
      - path: internal/testkit/seedtest/
        linters: [forbidigo]
      # Closing a file that was only read loses no data.
      - source: "defer .*\\.Close\\(\\)"
        linters: [errcheck]
formatters:
  enable: [gofmt]
