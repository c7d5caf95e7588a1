# Linters that find bugs or keep one way of doing things; taste is left to review.
version: "2"
run:
  build-tags: [browser, compat, deploy, fault, load, nobadger, nomysql, nopgx] # the last three are the Makefile's
linters:
  default: none
  enable:
    - bodyclose       # a forgotten Body.Close leaks a connection
    - copyloopvar
    - errcheck
    - errorlint       # errors.Is and %w
    - govet
    - ineffassign
    - misspell
    - nilerr
    - noctx           # contexts first
    - predeclared
    - rowserrcheck    # an unread rows.Err hides a cut connection
    - sqlclosecheck
    - sloglint
    - staticcheck
    - unconvert
    - unused
    - usestdlibvars
    - wastedassign
  settings:
    errcheck:
      exclude-functions:
        - (io.Closer).Close
        - (*database/sql.Rows).Close
        - (*database/sql.DB).Close
        - (*database/sql.Conn).Close
        - (*ticketrush/ledger.DB).Close
        - (*ticketrush/ledger.Lane).Close # called only after the connection has failed
        - (*database/sql.Tx).Rollback # always fails after a commit
        - (net/http.ResponseWriter).Write # fails only when the client has disconnected
        - (*os.File).Close
        - (net.Conn).Close
        - (net.Listener).Close
        - fmt.Fprint
        - fmt.Fprintf
        - fmt.Fprintln
        - io.WriteString
    staticcheck:
      checks: ["all", "-ST1000", "-ST1003", "-ST1016", "-ST1020", "-ST1021", "-ST1022"]
  exclusions:
    generated: lax
    rules:
      - path: ledger/statements\.go
        linters: [sqlclosecheck] # its statements live as long as the pool
      - path: stockd/internal/rest/boxoffice/guest_(status|table)\.go
        linters: [misspell] # headings and values in ten languages
      - path: _test\.go
        linters: [noctx, bodyclose, errcheck, usestdlibvars] # tests are short-lived, and status numbers read better
