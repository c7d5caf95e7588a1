-- The records that a checkpoint covers besides postings; docs/finance/signatures.md specifies the format.

-- Returns the row count and digest of each table in each period. ends has the last day of each period in order, and
-- the periods before number first (from 0) are skipped. Hashing in 256 buckets bounds the size of each aggregate.
-- Stored signatures depend on these column lists: to cover another column, add a section with a new name. The hashing
-- is here and not in a function or view, so that the schema's owner cannot replace it.
-- name: RecordDigests :many
WITH periods AS (
    SELECT array_agg(e.day::date + 1 ORDER BY e.n) AS starts,
           coalesce(max(e.day::date) FILTER (WHERE e.n = sqlc.arg(first)::int) + 1, '-infinity') AS first_day,
           max(e.day::date) AS last_day
      FROM unnest(sqlc.arg(ends)::text[]) WITH ORDINALITY e(day, n)),
hashed AS (
    SELECT r.name, width_bucket(coalesce(r.day, '-infinity'), (SELECT starts FROM periods)) AS period,
           sha256(convert_to(r.fields::text, 'UTF8')) AS hash
      FROM (
        SELECT 'audit_log' AS name, a.signing_day AS day,
               json_build_array(a.signing_day, a.id, extract(epoch FROM a.at), a.actor, a.action, a.subject,
                   -- as ledger.refund_reasons_erase leaves it
                   CASE WHEN a.action = 'order.refund' AND a.detail ->> 'detail' LIKE '%; reason: %'
                        THEN a.detail || jsonb_build_object('detail',
                            split_part(a.detail ->> 'detail', '; reason: ', 1))
                        ELSE a.detail END::text, a.from_addr, a.event) AS fields
          FROM ledger.audit_log a
        UNION ALL
        SELECT 'desk_payments', d.signing_day, json_build_array(d.signing_day, d.payment, d.person, d.method, d.amount,
                   d.waived, d.reference, extract(epoch FROM d.at))
          FROM ledger.desk_payments d
        UNION ALL
        SELECT 'desk_deposits', x.day, json_build_array(x.day, x.id, x.method, x.currency, x.amount, x.reference,
                   x.reverses, x.actor, extract(epoch FROM x.at))
          FROM ledger.desk_deposits x
        UNION ALL
        SELECT 'desk_invoice_payments', x.day, json_build_array(x.day, x.id, x.order_id, x.currency, x.amount,
                   x.reference, x.reverses, x.actor, extract(epoch FROM x.at))
          FROM ledger.desk_invoice_payments x
        UNION ALL
        SELECT 'events', x.signing_day, json_build_array(x.signing_day, e.id, e.uid, e.organiser)
          FROM (SELECT DISTINCT i.signing_day, o.event
                  FROM ledger.invoices i JOIN ledger.orders o ON o.id = i.order_id) x
          JOIN ledger.events e ON e.id = x.event
        UNION ALL
        SELECT 'invoices', i.signing_day, json_build_array(i.signing_day, i.series, i.number, i.kind, i.order_id,
                   i.refund, i.currency, i.net, i.tax, i.issuer, extract(epoch FROM i.at))
          FROM ledger.invoices i
        UNION ALL
        SELECT 'order_lines', i.signing_day, json_build_array(i.series, i.number, l.seat, l.type, l.face, l.fee, l.tax,
                   l.tax_rate, l.fee_tax_rate, l.fee_tax, l.list_face, l.list_fee, l.list_tax)
          FROM ledger.invoices i
          JOIN ledger.order_lines l ON l.order_id = i.order_id AND (i.refund IS NULL OR i.refund = l.refund)
        UNION ALL
        SELECT 'payouts', p.signing_day, json_build_array(p.signing_day, p.id, p.organiser, p.currency, p.amount,
                   p.reference, p.actor, extract(epoch FROM p.paid_at))
          FROM ledger.payouts p) r
     WHERE coalesce(r.day, '-infinity') BETWEEN (SELECT first_day FROM periods) AND (SELECT last_day FROM periods)
    OFFSET 0), -- computes each hash once
buckets AS (
    SELECT h.name, h.period, get_byte(h.hash, 0) AS bucket, count(*) AS n,
           sha256(string_agg(h.hash, ''::bytea ORDER BY h.hash)) AS hash
      FROM hashed h GROUP BY 2, 3, 1)
SELECT b.name::text AS name, b.period::int AS period, sum(b.n)::bigint AS count,
       sha256(string_agg(b.hash, ''::bytea ORDER BY b.bucket))::bytea AS digest
  FROM buckets b GROUP BY 1, 2;

-- Counts the rows of days after a signed one that are dated before a time, or whose day is no business day.
-- name: RecordsMisdated :many
SELECT r.name::text AS name, (to_json(r.day) #>> '{}')::text AS day, (b.day IS NOT NULL)::boolean AS known,
       count(*)::bigint AS count, min(r.id)::text AS example
  FROM (SELECT 'audit_log' AS name, a.signing_day AS day, a.at, a.id::text AS id FROM ledger.audit_log a
        UNION ALL SELECT 'desk_payments', d.signing_day, d.at, d.payment::text FROM ledger.desk_payments d
        UNION ALL SELECT 'desk_deposits', x.day, x.at, x.id::text FROM ledger.desk_deposits x
        UNION ALL SELECT 'desk_invoice_payments', x.day, x.at, x.id::text FROM ledger.desk_invoice_payments x
        UNION ALL SELECT 'invoices', i.signing_day, i.at, i.series || ' ' || i.number FROM ledger.invoices i
        UNION ALL SELECT 'payouts', p.signing_day, p.paid_at, p.id::text FROM ledger.payouts p) r
  LEFT JOIN ledger.business_days b ON b.day = r.day
 WHERE r.day > sqlc.arg(signed)::text::date AND (r.at < sqlc.arg(before)::timestamptz OR b.day IS NULL)
 GROUP BY 1, 2, 3 ORDER BY 2, 1 LIMIT 1000;

-- Returns the transactions that hold a write lock on one of the tables.
-- name: RecordWriters :one
SELECT ARRAY(SELECT DISTINCT l.virtualtransaction FROM pg_catalog.pg_locks l
              WHERE l.locktype = 'relation' AND l.mode = 'RowExclusiveLock' AND l.granted
                AND l.database = (SELECT d.oid FROM pg_catalog.pg_database d WHERE d.datname = current_database())
                AND l.relation = ANY (sqlc.arg(tables)::text[]::regclass[]))::text[] AS writers;

-- Returns when a day was closed. The closer's clock set closed_at, so the database's clock limits it.
-- name: DayClosedAt :one
SELECT least(closed_at, clock_timestamp())::timestamptz FROM ledger.business_days WHERE day = sqlc.arg(day);

-- Returns each closing with the digest of its stored journal heads, as ClosingPartsInsert computes it. The length
-- condition repeats a constraint, because records.Binding relies on it.
-- name: ClosingRecords :many
SELECT c.day, c.transfers, c.tree_size, c.tree_root, c.breaks, coalesce(c.accepted, '')::text AS accepted, c.checkpoint,
       coalesce(c.records, '')::text AS records,
       (SELECT sha256(coalesce(string_agg(int4send(p.part) || int8send(p.seq) || p.head, ''::bytea ORDER BY p.part),
                   ''::bytea))
          FROM ledger.day_closing_parts p WHERE p.day = c.day AND length(p.head) = 32)::bytea AS stock
  FROM ledger.day_closings c ORDER BY c.day;
