# Go code for the SQL in queries/, checked against the schema in ledger/migrations and ledger/functions.
# `make generate` writes ledger/db; `make check` refuses a difference. No database is needed for either.
version: "2"
sql:
  - engine: postgresql
    schema: [ledger/migrations, ledger/functions]
    queries: queries
    analyzer:
      database: false
    rules:
      - no-delete
    gen:
      go:
        package: db
        out: ledger/db
        sql_package: database/sql
        sql_driver: github.com/lib/pq
        query_parameter_limit: 5
        emit_exported_queries: true
        emit_empty_slices: true
        omit_unused_structs: true
        output_files_suffix: .gen
        output_db_file_name: db.gen.go
        output_models_file_name: models.gen.go
        rename: {api_addr: APIAddr}
        overrides:
          - {column: ledger.rooms.number, go_type: uint32}
          - {column: ledger.events.id, go_type: ticketrush/stockd/stock.EventID}
          - {column: ledger.order_*.event, go_type: string}
          - {column: ledger.*.event, go_type: ticketrush/stockd/stock.EventID}
          - {column: ledger.*.segment, go_type: ticketrush/stockd/stock.SegmentNo}
          - {column: ledger.*.home, go_type: ticketrush/stockd/stock.SegmentNo}
          - {column: ledger.*.from_seg, go_type: ticketrush/stockd/stock.SegmentNo}
          - {column: ledger.*.to_seg, go_type: ticketrush/stockd/stock.SegmentNo}
          - {column: ledger.*.allocation, go_type: ticketrush/stockd/stock.Allocation}
          - {column: ledger.*.seat, go_type: ticketrush/stockd/stock.SeatID}
rules:
  - name: no-delete
    message: "rows are deleted in queries/retention.sql only"
    rule: |
      query.sql.contains("DELETE FROM")
