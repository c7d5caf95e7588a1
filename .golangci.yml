# Linters that find bugs or keep one way of doing things; taste is left to review.
version: "2"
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
        - (*ticketrush/ledger.DB).Close
        - (*ticketrush/ledger.Lane).Close # it is given up because it failed already
        - (*database/sql.Tx).Rollback # after a commit it says that there is nothing to roll back
        - (net/http.ResponseWriter).Write # the client is gone: nobody is left to tell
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
        linters: [noctx, bodyclose, errcheck, usestdlibvars] # tests end with their process; there a number reads better
