# Every line has its reason; what is not here is left to vet, staticcheck and review.
version: "2"
linters:
  default: none
  enable:
    - bidichk       # no characters that make code read as it is not
    - copyloopvar   # copies that Go no longer needs
    - depguard      # one blessed package a job; the floors are held by a test
    - durationcheck # a duration times a duration
    - errcheck      # an error that is dropped is written as dropped
    - errorlint     # wrapped errors are found by errors.Is and AsType
    - fatcontext    # contexts that grow in a loop
    - forbidigo     # no printing and no sleeping in the server
    - gochecknoinits # wiring is written out
    - govet         # what the compiler lets pass
    - ineffassign   # assignments that nobody reads
    - misspell      # comments are read too
    - modernize     # the standard library's own words
    - nilerr        # an error that is looked at and not returned
    - nolintlint    # an exception says why
    - reassign      # variables of other packages stay what they are
    - revive        # exported names have comments
    - staticcheck   # bugs and dead code
    - sloglint      # attributes, not pairs that may not match
    - unconvert     # conversions to the same type
    - unused        # dead code
    - usetesting    # temporary folders and contexts from the test
  settings:
    depguard:
      rules:
        murmur:
          files: ["!**/storage/answer/*.go"] # digests that only nodes of one release compare
          deny:
            - pkg: github.com/spaolacci/murmur3
              desc: Cassandra's tail differs; cql/token has the hash of tokens and Bloom filters
    forbidigo:
      forbid:
        - pattern: ^fmt\.Print
          msg: the server logs through slog; commands write to cmd.OutOrStdout
        - pattern: ^time\.Sleep
          msg: wait for an event or a timer that can be stopped
    nolintlint:
      require-explanation: true
    revive:
      rules:
        - name: exported
        - name: package-comments
        - name: receiver-naming
        - name: context-as-argument
    misspell:
      ignore-rules: [specifed, unkown, substract, substraction, simultanously, permissons] # Cassandra's own, in names and texts that clients see
    sloglint:
      attr-only: true
      no-global: all
    staticcheck:
      checks: ["all", "-QF*", "-ST1005", "-ST1000", "-ST1003", "-ST1016", "-ST1020", "-ST1021", "-ST1022"] # no suggestions; errors begin as Cassandra's do
  exclusions:
    rules:
      - path: _test\.go|^integration/|^cmd/|^cluster/instance/|^cql/(bench|client/(script|remote|display))/|^internal/(progressbar|testutil/faults)/ # they print for people
        linters: [forbidigo, errcheck]
      - path: ^integration/ # what is printed for people, and attacks that are meant to fail
        linters: [nilerr]
      - path: ^integration/
        linters: [errorlint]
        text: non-wrapping
      - path: ^cql/bench/load\.go # the end of the load is no error of its
        linters: [nilerr]
      - path: ^planner/termassign\.go # a literal that fails its own check does not suit
        linters: [nilerr]
      - path: _test\.go # the speed of a test's strings does not matter
        linters: [modernize]
        text: stringsbuilder|fmtappendf
      - path: ^cluster/tables/viewbuild/viewbuilder\.go # the value is used for its length
        linters: [staticcheck]
        text: "SA4006: this value of id "
issues:
  max-same-issues: 0 # one run shows all
formatters:
  enable:
    - gofmt
run:
  build-tags: [invariants, faults, outside, kubernetes] # the tests compile the same packages; the campaign staticcheck sees the program without tags
