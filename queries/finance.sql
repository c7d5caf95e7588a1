-- Settlements, daily closings and finance reports. Functions are in ledger/functions/settlement.sql and posting.sql,
-- views in ledger/migrations/00009_finance.sql.

-- Registers a file and returns its ID, or 0 if it is already imported.
-- name: SettlementFile :one
SELECT coalesce(ledger.settlement_file(sqlc.arg(provider)::text, sqlc.arg(name)::text, sqlc.arg(sha256)::bytea,
    sqlc.arg(lines)::int, sqlc.arg(by)::text), 0)::bigint AS id;

-- name: SettlementFileBySum :one
SELECT name, lines, imported_by, imported_at FROM ledger.settlement_files
    WHERE provider = sqlc.arg(provider) AND sha256 = sqlc.arg(sha256) ORDER BY take DESC LIMIT 1;

-- name: SettlementAdd :many
SELECT (x.t).line_no::int AS line_no, (x.t).balance_txn::text AS balance_txn, (x.t).other_file::text AS other_file,
    (x.t).other_line::int AS other_line, (x.t).other_id::bigint AS other_id
  FROM (SELECT ledger.settlement_add(sqlc.arg(file)::bigint, sqlc.arg(numbers)::int[], sqlc.arg(txns)::text[],
      sqlc.arg(categories)::text[], sqlc.arg(refs)::text[], sqlc.arg(sources)::text[],
        sqlc.arg(payouts)::text[], sqlc.arg(gross)::bigint[], sqlc.arg(fees)::bigint[], sqlc.arg(currencies)::text[],
            sqlc.arg(sold)::bigint[], sqlc.arg(sold_currencies)::text[],
        sqlc.arg(moments)::timestamptz[]) AS t) x;

-- name: SettlementPost :exec
SELECT ledger.settlement_post(sqlc.arg(file)::bigint, NULL);

-- Returns no row if the file is unknown or already withdrawn.
-- name: SettlementWithdraw :one
SELECT (x.t).ended::bigint AS ended, (x.t).kept::bigint AS kept
    FROM (SELECT ledger.settlement_withdraw(sqlc.arg(file)::bigint, sqlc.arg(reason)::text, sqlc.arg(by)::text) AS t) x;

-- name: SettlementFiles :many
SELECT f.id, f.provider, f.name, f.lines, coalesce(l.n, 0)::bigint AS counts, f.imported_by, f.imported_at,
    coalesce(w.withdrawn_by, '')::text AS withdrawn_by, w.withdrawn_at, coalesce(w.reason, '')::text AS reason
  FROM ledger.settlement_files f LEFT JOIN ledger.settlement_withdrawals w ON w.file = f.id
  LEFT JOIN (SELECT s.file, count(*) AS n FROM ledger.settlement_lines s GROUP BY 1) l ON l.file = f.id ORDER BY f.id;

-- Returns the providers that have payments or settlement files. The box office and free orders have no settlements.
-- name: SettlementProviders :many
SELECT p.name::text FROM (SELECT unnest(ledger.payment_providers()) AS name
                           UNION SELECT f.provider FROM ledger.settlement_files f) p
 WHERE p.name NOT IN ('desk', 'free') ORDER BY 1;

-- Reports for each provider reference, in order, whether the ledger has the payment.
-- name: PaymentsKnown :many
SELECT (EXISTS (SELECT 1 FROM ledger.payments p WHERE p.provider = sqlc.arg(provider) AND p.provider_ref = r.name)
     OR EXISTS (SELECT 1 FROM ledger.payment_names n
         WHERE n.provider = sqlc.arg(provider) AND n.name = r.name))::boolean AS known
  FROM unnest(sqlc.arg(refs)::text[]) WITH ORDINALITY r(name, i) ORDER BY r.i;

-- Returns the totals of a file's lines by category and currency.
-- name: SettlementFileLines :many
SELECT category, currency, count(*)::bigint AS n, sum(gross)::bigint AS gross, sum(fee)::bigint AS fee,
    sum(net)::bigint AS net
  FROM ledger.settlement_lines WHERE file = sqlc.arg(file) GROUP BY 1, 2 ORDER BY 1, 2;

-- Returns the number of payments and their unsettled amount, by verdict. Only the number is limited to the event.
-- name: SettlementSums :many
SELECT provider::text AS provider, currency::text AS currency, verdict::text AS verdict,
    count(*) FILTER (WHERE sqlc.arg(event)::int = 0
        OR order_id IN (SELECT o.id FROM ledger.orders o WHERE o.event = sqlc.arg(event)::int))::bigint AS n,
    sum(ledger_net - settled_net)::bigint AS open
  FROM ledger.v_settlement_breaks GROUP BY 1, 2, 3 ORDER BY 1, 2, 3;

-- Returns the payments that disagree with their settlement. lines lists their files and line numbers.
-- name: SettlementBreaks :many
SELECT v.provider::text AS provider, v.provider_ref::text AS provider_ref, v.currency::text AS currency,
           coalesce(v.order_id::text, '')::text AS order_id, coalesce(v.captured, 0)::bigint AS captured,
       coalesce(v.settled, 0)::bigint AS settled, v.refunded::bigint AS refunded,
           v.settled_refunded::bigint AS settled_refunded, v.disputed::bigint AS disputed,
           v.settled_disputed::bigint AS settled_disputed,
       v.at::timestamptz AS at, v.verdict::text AS verdict,
       coalesce((SELECT string_agg(f.name || ' line ' || s.line_no, ', ' ORDER BY f.id, s.line_no)
           FROM ledger.settlement_lines s JOIN ledger.settlement_files f ON f.id = s.file
                  WHERE s.provider = v.provider AND (s.provider_ref = v.provider_ref
                      OR s.provider_ref IN (SELECT n.name FROM ledger.payment_names n
                          JOIN ledger.payments p ON p.id = n.payment
                          WHERE p.provider = v.provider AND p.provider_ref = v.provider_ref))), '')::text AS lines
  FROM ledger.v_settlement_breaks v WHERE v.verdict NOT IN ('matched', 'in_transit')
   AND (sqlc.arg(event)::int = 0 OR EXISTS (SELECT 1 FROM ledger.orders o
       WHERE o.id = v.order_id AND o.event = sqlc.arg(event)::int)) ORDER BY 1, 2, 3 LIMIT sqlc.arg(count);

-- Returns payouts that differ from the sum of their lines. It skips returned payouts, and those with a line that awaits
-- a corrected file.
-- name: PayoutBreaks :many
SELECT p.provider, p.provider_ref::text AS payout, p.currency, (-p.gross)::bigint AS paid, s.net::bigint AS net
  FROM (SELECT provider, provider_ref, currency, sum(gross)::bigint AS gross FROM ledger.settlement_lines
      WHERE category = 'payout' GROUP BY 1, 2, 3) p
  JOIN (SELECT provider, payout_ref, currency, sum(net) AS net FROM ledger.settlement_lines
      WHERE payout_ref IS NOT NULL AND category <> 'payout' GROUP BY 1, 2, 3) s
    ON s.provider = p.provider AND s.payout_ref = p.provider_ref AND s.currency = p.currency
 WHERE s.net <> -p.gross AND p.gross <> 0
   AND NOT EXISTS (SELECT 1 FROM ledger.v_settlement_awaited a
       WHERE a.provider = p.provider AND p.provider_ref IN (a.payout_ref, a.provider_ref))
 ORDER BY 1, 2, 3 LIMIT sqlc.arg(count);

-- name: ClearingBalances :many
SELECT substr(b.account, 6)::text AS provider, b.currency, b.balance, coalesce(s.net, 0)::bigint AS at_provider,
       (SELECT coalesce(-sum(e.amount), 0) FROM ledger.v_till_entries e WHERE b.account = '1100:desk'
           AND e.currency = b.currency AND e.kind IN ('deposit', 'invoice_payment'))::bigint AS banked
  FROM ledger.v_trial_balance b
  LEFT JOIN (SELECT l.provider, l.currency, sum(l.net) AS net FROM ledger.settlement_lines l
      GROUP BY 1, 2) s ON s.provider = substr(b.account, 6) AND s.currency = b.currency
 WHERE b.account LIKE '1100:%' ORDER BY 1, 2;

-- Returns the postings on clearing accounts that belong to no payment and no settlement.
-- name: ClearingUnknown :many
SELECT transfer, provider::text AS provider, source, currency, amount::bigint AS amount FROM ledger.v_clearing
 WHERE kind = 'unknown' OR (kind NOT IN ('settlement', 'banked') AND provider_ref IS NULL)
 ORDER BY 1 LIMIT sqlc.arg(count);

-- name: SettlementLineCount :one
SELECT count(*)::bigint FROM ledger.settlement_lines;

-- Returns all business days in order, with their signed closings.
-- name: BusinessDays :many
SELECT d.day, d.opened_at, d.closed_at, (c.day IS NOT NULL)::boolean AS signed,
    coalesce(c.transfers, (SELECT count(*) FROM ledger.transfers t WHERE t.day = d.day))::bigint AS transfers,
       coalesce(c.tree_size, 0)::bigint AS tree_size, coalesce(c.breaks, 0)::int AS breaks,
           coalesce(c.accepted, '')::text AS accepted, coalesce(c.checkpoint, '')::text AS checkpoint,
       coalesce(c.signed_by, '')::text AS signed_by, c.signed_at, ledger.business_day_end(d.day)::timestamptz AS ends_at
  FROM ledger.business_days d LEFT JOIN ledger.day_closings c ON c.day = d.day ORDER BY d.day;

-- name: BusinessDayAt :one
SELECT ledger.business_day_at(sqlc.arg(now)::timestamptz)::date;

-- name: BusinessDaySet :one
SELECT ledger.business_day_set(sqlc.arg(first_day)::date, sqlc.arg(time_zone)::text, sqlc.arg(ends_at)::text::time,
    sqlc.arg(by)::text)::smallint;

-- Returns the history of the day-end setting. Of several settings with the same first day, only the latest counts.
-- name: BusinessDayEnds :many
SELECT DISTINCT ON (r.first_day) r.first_day, r.time_zone, to_char(r.ends_at, 'HH24:MI')::text AS ends_at, r.set_by,
    r.set_at FROM ledger.business_day_ends r ORDER BY r.first_day, r.id DESC;

-- Returns the business time zone that applies at a given time.
-- name: BusinessZone :one
SELECT coalesce((SELECT r.time_zone FROM ledger.business_day_ends r
    WHERE r.first_day <= ledger.business_day_at(sqlc.arg(now)::timestamptz)
    ORDER BY r.first_day DESC, r.id DESC LIMIT 1), 'UTC')::text;

-- name: CloseOpenDay :one
SELECT ledger.close_open_day(sqlc.arg(day)::date, sqlc.arg(today)::date, sqlc.arg(now)::timestamptz)::boolean;

-- Serializes closings.
-- name: ClosingLock :exec
SELECT pg_advisory_xact_lock(hashtextextended('ticketrush/closing', 0));

-- name: LastClosing :one
SELECT day, tree_size, tree_root, checkpoint FROM ledger.day_closings ORDER BY day DESC LIMIT 1;

-- name: ClosingGet :one
SELECT day, transfers, tree_size, tree_root, breaks, coalesce(accepted, '')::text AS accepted, checkpoint, signed_by,
    signed_at FROM ledger.day_closings WHERE day = sqlc.arg(day);

-- name: Closings :many
SELECT day, transfers, tree_size, tree_root, checkpoint, coalesce(records, '')::text AS records
  FROM ledger.day_closings ORDER BY day;

-- Returns the Merkle leaf hashes of a day's transfers, sorted by ID.
-- name: TransferLeaves :many
SELECT t.id, sha256('\x00'::bytea || ledger.transfer_leaf(t))::bytea AS hash FROM ledger.transfers t
 WHERE t.day = sqlc.arg(day) AND t.id > sqlc.arg(after)::bigint ORDER BY t.id LIMIT sqlc.arg(count);

-- name: MerkleInsert :exec
INSERT INTO ledger.merkle_hashes(idx, hash) SELECT sqlc.arg(first)::bigint + h.i - 1, h.hash
    FROM unnest(sqlc.arg(hashes)::bytea[]) WITH ORDINALITY h(hash, i);

-- name: MerkleGet :many
SELECT idx, hash FROM ledger.merkle_hashes WHERE idx = ANY(sqlc.arg(indexes)::bigint[]);

-- Stores a day's balances: the closing balances of the last signed day plus this day's postings.
-- name: BalancesInsert :exec
INSERT INTO ledger.account_day_balances(day, account, currency, opening, debits, credits, closing)
SELECT sqlc.arg(day)::date, coalesce(b.account, m.account), coalesce(b.currency, m.currency), coalesce(b.closing, 0),
    coalesce(m.debits, 0), coalesce(m.credits, 0),
       coalesce(b.closing, 0) + coalesce(m.debits, 0) - coalesce(m.credits, 0)
  FROM (SELECT account, currency, closing FROM ledger.account_day_balances
      WHERE day = (SELECT max(c.day) FROM ledger.day_closings c WHERE c.day < sqlc.arg(day)::date)) b
  FULL JOIN (SELECT x.account, x.currency, sum(x.debit)::bigint AS debits, sum(x.credit)::bigint AS credits
               FROM (SELECT t.debit AS account, t.currency, t.amount AS debit, 0::bigint AS credit
                   FROM ledger.transfers t WHERE t.day = sqlc.arg(day)::date
                     UNION ALL SELECT t.credit, t.currency, 0, t.amount FROM ledger.transfers t
                         WHERE t.day = sqlc.arg(day)::date) x GROUP BY 1, 2) m ON m.account = b.account
                         AND m.currency = b.currency;

-- name: ClosingPartsInsert :one
WITH p AS (INSERT INTO ledger.day_closing_parts(day, part, seq, head)
    SELECT sqlc.arg(day)::date, x.part, x.applied_seq, x.head_hash FROM ledger.part x WHERE x.applied_seq > 0
    RETURNING part, seq, head)
SELECT sha256(coalesce(string_agg(int4send(p.part) || int8send(p.seq) || p.head, ''::bytea ORDER BY p.part),
    ''::bytea))::bytea AS digest FROM p;

-- name: ClosingInsert :exec
INSERT INTO ledger.day_closings(day, transfers, tree_size, tree_root, breaks, accepted, report, checkpoint, signed_by,
    signed_at, records)
VALUES (sqlc.arg(day), sqlc.arg(transfers), sqlc.arg(tree_size), sqlc.arg(tree_root), sqlc.arg(breaks),
    nullif(sqlc.arg(accepted)::text, ''), sqlc.arg(report), sqlc.arg(checkpoint), sqlc.arg(signed_by),
    sqlc.arg(signed_at), sqlc.arg(records)::text);

-- name: TransferGet :one
SELECT id, source, leg, debit, credit, currency, amount, order_id, day, effective_at,
    coalesce(reverses, 0)::bigint AS reverses, recorded_at FROM ledger.transfers WHERE id = sqlc.arg(id);

-- Returns the zero-based index of a transfer within its day.
-- name: TransferPlace :one
SELECT count(*)::bigint FROM ledger.transfers WHERE day = sqlc.arg(day) AND id < sqlc.arg(id);

-- Returns the transfers of closed days that were changed, added or removed since their leaf hashes were stored.
-- name: ClosedTransferBreaks :many
SELECT coalesce(t.id, 0)::bigint AS id, coalesce(t.day, '1970-01-01'::date)::date AS day,
    coalesce(t.n, m.n)::bigint AS leaf
  FROM (SELECT x.id, x.day, row_number() OVER (ORDER BY x.day, x.id) - 1 AS n,
      sha256('\x00'::bytea || ledger.transfer_leaf(x)) AS hash
          FROM ledger.transfers x WHERE x.day IN (SELECT c.day FROM ledger.day_closings c)) t
  FULL JOIN (SELECT g.n, h.hash FROM generate_series(0, (SELECT max(c.tree_size) FROM ledger.day_closings c) - 1) g(n)
               JOIN ledger.merkle_hashes h ON h.idx = 2 * g.n - bit_count(g.n::bit(64))) m ON m.n = t.n
 WHERE m.hash IS DISTINCT FROM t.hash ORDER BY 3 LIMIT sqlc.arg(count);

-- Returns the balances of closed days that differ from the sums of their transfers.
-- name: ClosedBalanceBreaks :many
SELECT coalesce(b.day, m.day)::date AS day, coalesce(b.account, m.account)::text AS account,
    coalesce(b.currency, m.currency)::text AS currency,
       coalesce(b.debits, 0)::bigint AS debits, coalesce(b.credits, 0)::bigint AS credits,
           coalesce(m.debits, 0)::bigint AS sum_debits, coalesce(m.credits, 0)::bigint AS sum_credits
  FROM (SELECT y.day, y.account, y.currency, y.debits, y.credits FROM ledger.account_day_balances y) b
  FULL JOIN (SELECT x.day, x.account, x.currency, sum(x.debit)::bigint AS debits, sum(x.credit)::bigint AS credits
               FROM (SELECT t.day, t.debit AS account, t.currency, t.amount AS debit, 0::bigint AS credit
                   FROM ledger.transfers t
                     UNION ALL SELECT t.day, t.credit, t.currency, 0, t.amount FROM ledger.transfers t) x
              WHERE x.day IN (SELECT c.day FROM ledger.day_closings c) GROUP BY 1, 2, 3) m ON m.day = b.day
                  AND m.account = b.account AND m.currency = b.currency
 WHERE (coalesce(b.debits, 0), coalesce(b.credits, 0)) IS DISTINCT FROM (coalesce(m.debits, 0), coalesce(m.credits, 0))
     ORDER BY 1, 2, 3 LIMIT sqlc.arg(count);

-- Returns the partitions whose hash chain differs from the one signed at the last closing.
-- name: ClosedPartBreaks :many
SELECT p.day, p.part, p.seq FROM ledger.day_closing_parts p LEFT
    JOIN ledger.flush_batches f ON f.part = p.part AND f.seq = p.seq
 WHERE p.day = (SELECT max(c.day) FROM ledger.day_closings c) AND f.hash IS DISTINCT FROM p.head
     ORDER BY 2 LIMIT sqlc.arg(count);

-- Exports are streamed, so callers use the query text instead of the generated methods. All columns are text, and times
-- are in the session's zone, UTC. The columns match ledger/finance/export_kinds.go.
-- name: ExportTransfers :many
SELECT t.id::text, t.day::text, t.source, t.leg::text, t.debit, t.credit, t.currency, t.amount::text, t.order_id::text,
    t.effective_at::text, t.recorded_at::text, t.reverses::text
  FROM ledger.transfers t
 WHERE t.day BETWEEN sqlc.arg(first_day)::date AND sqlc.arg(last_day)::date
   AND (sqlc.arg(event)::int = 0 OR t.order_id IN (SELECT o.id FROM ledger.orders o
       WHERE o.event = sqlc.arg(event)::int))
   AND ('2200:' || sqlc.arg(organiser)::text IN (t.debit, t.credit)
       OR (sqlc.arg(organiser)::text = '' OR t.order_id IN (
        SELECT o.id FROM ledger.orders o JOIN ledger.events e ON e.id = o.event
            WHERE e.organiser = sqlc.arg(organiser)::text)))
 ORDER BY t.day, t.id;

-- name: ExportMovements :many
SELECT m.part::text, m.seq::text, m.row_no::text, e.slug, m.seat::text,
    coalesce(s.label, g.name || '#' || (m.seat & 16777215))::text AS label, m.seat_ver::text, m.kind::text,
    m.from_state::text, m.to_state::text, m.hold::text, m.order_id::text, m.attempt::text,
       e.currency, m.price::text, m.occurred_at::text, m.recorded_at::text,
       (ARRAY['hold', 'extend', 'pin', 'unpin', 'release', 'expire', 'sell', 'refund', 'grant_out', 'grant_in', 'order',
           'note', 'leg', 'unleg', 'allot'])[m.kind]::text AS kind_name,
       (ARRAY['available', 'held', 'paying', 'sold'])[m.from_state + 1]::text AS from_state_name,
       (ARRAY['available', 'held', 'paying', 'sold'])[m.to_state + 1]::text AS to_state_name
  FROM ledger.seat_movements m JOIN ledger.events e ON e.id = m.event LEFT
      JOIN ledger.seats s ON s.event = m.event AND s.seat = m.seat
  LEFT JOIN ledger.segments g ON g.event = m.event AND g.segment = m.seat >> 24
 WHERE m.occurred_at >= (SELECT ledger.business_day_end(sqlc.arg(first_day)::date - 1))
     AND m.occurred_at < (SELECT ledger.business_day_end(sqlc.arg(last_day)::date))
     AND (sqlc.arg(event)::int = 0 OR m.event = sqlc.arg(event)::int)
   AND sqlc.arg(organiser)::text IN ('', e.organiser)
 ORDER BY m.part, m.seq, m.row_no;

-- The payment is the one that pays the order, or else the latest.
-- name: ExportOrders :many
SELECT o.id::text, e.slug, n.name, o.attempt::text, o.buyer_ref, o.currency, o.total::text, coalesce(l.seats, 0)::text,
    coalesce(p.captured, 0)::text, coalesce(p.refunded, 0)::text,
       o.created_at::text, o.updated_at::text, coalesce(d.disputed, 0)::text,
       (coalesce(d.charged_back, 0) + coalesce(f.charged_back, 0))::text, o.reference, o.metadata::text, w.provider,
       nullif(coalesce(k.reference, CASE WHEN w.provider <> 'free' THEN w.provider_ref END), '')::text
  FROM ledger.orders o JOIN ledger.events e ON e.id = o.event JOIN ledger.order_states n ON n.state = o.state
  LEFT JOIN (SELECT x.order_id, sum(x.amount) FILTER (WHERE x.state <> 'won') AS disputed,
                    sum((SELECT sum(t.amount) FROM ledger.transfers t WHERE t.source = 'dispute:' || x.id))
                        AS charged_back
               FROM ledger.disputes x GROUP BY 1) d ON d.order_id = o.id
  LEFT JOIN (SELECT x.order_id, sum(x.charged_back) AS charged_back FROM ledger.refunds x WHERE x.charged_back > 0
              GROUP BY 1) f ON f.order_id = o.id
  LEFT JOIN (SELECT x.order_id, count(*) AS seats FROM ledger.order_lines x GROUP BY 1) l ON l.order_id = o.id
  LEFT JOIN (SELECT y.order_id, sum(y.captured) AS captured, sum(y.refunded) AS refunded FROM ledger.payments y
      GROUP BY 1) p ON p.order_id = o.id
  LEFT JOIN (SELECT DISTINCT ON (y.order_id) y.order_id, y.id, y.provider, y.provider_ref FROM ledger.payments y
              ORDER BY y.order_id, y.placed DESC, y.attempt DESC, y.created_at DESC) w ON w.order_id = o.id
  LEFT JOIN ledger.desk_payments k ON k.payment = w.id
 WHERE o.created_at >= (SELECT ledger.business_day_end(sqlc.arg(first_day)::date - 1))
     AND o.created_at < (SELECT ledger.business_day_end(sqlc.arg(last_day)::date))
     AND (sqlc.arg(event)::int = 0 OR o.event = sqlc.arg(event)::int)
   AND sqlc.arg(organiser)::text IN ('', e.organiser)
 ORDER BY o.created_at, o.id;

-- Credit notes are negative. The tax rate is null if the document's lines have different rates, or if the amounts do
-- not determine it. Only an event with sale codes can have discounted lines that lack their list price.
-- name: ExportInvoices :many
SELECT upper(i.series) || '-' || lpad(i.number::text, greatest(6, length(i.number::text)), '0'), i.series,
    i.number::text, i.kind, i.order_id::text, e.slug, i.currency,
       (x.sign * i.net)::text, (x.sign * i.tax)::text, (x.sign * (i.net + i.tax))::text, trim_scale(r.rate)::text,
           i.at::text, i.refund::text, i.issuer
  FROM ledger.invoices i JOIN ledger.orders o ON o.id = i.order_id JOIN ledger.events e ON e.id = o.event
  CROSS JOIN LATERAL (SELECT CASE WHEN i.refund IS NULL THEN 1 ELSE -1 END AS sign) x
  CROSS JOIN LATERAL (SELECT CASE WHEN count(y.rate) = count(*) AND min(y.rate) = max(y.rate)
      THEN min(y.rate) END AS rate
                        FROM (SELECT CASE WHEN t.rate IS NOT NULL THEN t.rate * 0.001
                                     WHEN e.id IN (SELECT b.event FROM ledger.code_batches b) THEN (
                                         SELECT ledger.implied_tax_rate(l, e.id) FROM ledger.order_lines l
                                          WHERE l.order_id = t.order_id AND l.seat = t.seat)
                                     ELSE ledger.tax_rate(t.net, t.tax) END AS rate
                                FROM ledger.v_line_taxes t
                               WHERE t.order_id = i.order_id AND (i.refund IS NULL OR t.refund = i.refund)
                              OFFSET 0) y) r
 WHERE i.at >= (SELECT ledger.business_day_end(sqlc.arg(first_day)::date - 1))
     AND i.at < (SELECT ledger.business_day_end(sqlc.arg(last_day)::date))
   AND (sqlc.arg(event)::int = 0 OR o.event = sqlc.arg(event)::int) AND sqlc.arg(organiser)::text IN ('', e.organiser)
 ORDER BY i.series, i.number;

-- name: AccountNames :many
SELECT DISTINCT a.account, ledger.account_name(a.account)::text AS name FROM ledger.accounts a ORDER BY 1;

-- name: EventNames :many
SELECT e.id, e.slug, e.name FROM ledger.events e ORDER BY 1;

-- name: ExportSettlement :many
SELECT s.provider, s.balance_txn, s.category, s.provider_ref, s.payout_ref, s.currency, s.gross::text, s.fee::text,
    s.net::text, s.occurred_at::text, f.name, s.line_no::text
  FROM ledger.settlement_lines s JOIN ledger.settlement_files f ON f.id = s.file
 WHERE s.occurred_at >= (SELECT ledger.business_day_end(sqlc.arg(first_day)::date - 1))
     AND s.occurred_at < (SELECT ledger.business_day_end(sqlc.arg(last_day)::date)) AND sqlc.arg(event)::int = 0
   AND sqlc.arg(organiser)::text = ''
 ORDER BY s.occurred_at, s.provider, s.balance_txn;

-- The tables of the finance page. All columns are text. A column whose name ends in _minor is shown in major units of
-- the row's currency, and the column detail is the row's link target.
-- name: FinanceDays :many
SELECT d.day::text AS day, CASE WHEN d.closed_at IS NULL THEN 'open' WHEN c.day IS NULL THEN 'closed, not signed'
    ELSE 'signed' END AS state,
       coalesce(c.transfers, (SELECT count(*) FROM ledger.transfers t WHERE t.day = d.day))::text AS postings,
           coalesce(c.breaks::text, '') AS breaks, coalesce(c.accepted, '') AS accepted,
       coalesce(c.signed_by, '') AS signed_by, coalesce(c.signed_at::text, '') AS signed_at,
           ledger.business_day_end(d.day)::text AS ends_at
  FROM ledger.business_days d LEFT JOIN ledger.day_closings c ON c.day = d.day
      ORDER BY d.day DESC LIMIT sqlc.arg(count);

-- name: FinanceTrialBalance :many
SELECT account, currency, debits::text AS debits_minor, credits::text AS credits_minor, balance::text AS balance_minor,
    ledger.account_name(account) AS account_name FROM ledger.v_trial_balance ORDER BY 1, 2 LIMIT sqlc.arg(count);

-- name: FinanceClearing :many
SELECT provider::text AS provider, currency, balance::text AS balance_minor, in_transit::text AS in_transit_minor,
    at_provider::text AS at_provider_minor, broken::text AS in_breaks_minor,
       unexplained::text AS unexplained_minor FROM ledger.v_clearing_accounts ORDER BY 1, 2 LIMIT sqlc.arg(count);

-- name: FinanceSettlementBreaks :many
SELECT replace(verdict, '_', ' ') AS verdict, provider::text AS provider, provider_ref::text AS payment,
    currency::text AS currency, coalesce(captured, 0)::text AS captured_minor,
    coalesce(settled, 0)::text AS settled_minor,
       refunded::text AS refunded_minor, settled_refunded::text AS settled_refunds_minor,
           disputed::text AS disputed_minor, settled_disputed::text AS settled_disputes_minor,
       'payment ' || provider || ' ' || provider_ref AS detail
  FROM ledger.v_settlement_breaks WHERE verdict NOT IN ('matched', 'in_transit') ORDER BY 1, 2, 3 LIMIT sqlc.arg(count);

-- name: FinanceOrderBreaks :many
SELECT replace(verdict, '_', ' ') AS verdict, event, order_id::text AS "order", state, currency, due::text AS due_minor,
    captured::text AS captured_minor, refunded::text AS refunded_minor,
       refunds_under_way::text AS on_its_way_minor, 'order ' || order_id AS detail
  FROM ledger.v_order_money WHERE verdict NOT IN ('ok', 'to_capture', 'under_way')
      ORDER BY 1, 2, 3 LIMIT sqlc.arg(count);

-- name: FinanceRefundsElsewhere :many
SELECT v.refund, v.provider, e.slug AS event, v.order_id::text AS "order", v.currency, v.amount::text AS amount_minor,
    v.effective_at::text AS at, 'order ' || v.order_id AS detail
  FROM ledger.v_refunds_elsewhere v JOIN ledger.orders o ON o.id = v.order_id JOIN ledger.events e ON e.id = o.event
      WHERE v.assigned IS NULL ORDER BY v.effective_at, 1 LIMIT sqlc.arg(count);

-- name: FinanceRefundsUnpaid :many
SELECT 'ref_' || u.id AS refund, replace(u.status, '_', ' ') AS status, e.slug AS event, u.currency,
       ledger.refund_due(u.id)::text AS due_minor, u.error::text AS error, u.at::text AS at,
       'order ' || u.order_id AS detail
  FROM ledger.v_refunds_unpaid u JOIN ledger.orders o ON o.id = u.order_id JOIN ledger.events e ON e.id = o.event
 WHERE u.status <> 'external' ORDER BY u.at, u.id LIMIT sqlc.arg(count);

-- name: FinanceRefundsExternal :many
SELECT 'ref_' || u.id AS refund, e.slug AS event, y.provider, y.provider_ref AS payment, u.currency,
       ledger.refund_due(u.id)::text AS due_minor, u.at::text AS at, 'order ' || u.order_id AS detail
  FROM ledger.v_refunds_unpaid u JOIN ledger.orders o ON o.id = u.order_id JOIN ledger.events e ON e.id = o.event
  JOIN ledger.payments y ON y.id = u.payment
 WHERE u.status = 'external' ORDER BY u.at, u.id LIMIT sqlc.arg(count);

-- name: FinanceSeatBreaks :many
SELECT b.problem, e.slug AS event, coalesce(s.label, b.seat::text) AS seat, b.order_id::text AS "order",
    'order ' || b.order_id AS detail
  FROM ledger.v_seat_order_breaks b JOIN ledger.events e ON e.id = b.event LEFT
      JOIN ledger.seats s ON s.event = b.event AND s.seat = b.seat ORDER BY 1, 2, 3 LIMIT sqlc.arg(count);

-- name: FinanceInvoiceBreaks :many
SELECT CASE problem WHEN 'missing' THEN 'numbers missing' WHEN 'counter' THEN 'counter put back'
    ELSE 'not what its lines say' END AS problem, series, number::text AS number, until::text AS until,
       coalesce(currency, '') AS currency, coalesce(net::text, '') AS net_minor, coalesce(tax::text, '') AS tax_minor,
           coalesce(lines_net::text, '') AS lines_net_minor,
       coalesce(lines_tax::text, '') AS lines_tax_minor, coalesce('order ' || order_id, 'series ' || series) AS detail
  FROM ledger.v_invoice_breaks v ORDER BY v.series, v.number, 1 LIMIT sqlc.arg(count);

-- name: FinanceInvoiceSeries :many
SELECT i.series, i.currency, (count(*) FILTER (WHERE i.refund IS NULL))::text AS invoices,
    (count(*) FILTER (WHERE i.refund IS NOT NULL))::text AS credit_notes,
       sum(CASE WHEN i.refund IS NULL THEN i.net ELSE -i.net END)::text AS net_minor,
           sum(CASE WHEN i.refund IS NULL THEN i.tax ELSE -i.tax END)::text AS tax_minor,
       max(i.number)::text AS last_number, 'series ' || i.series AS detail
  FROM ledger.invoices i WHERE (sqlc.arg(organiser)::text = '' OR i.order_id IN (
        SELECT o.id FROM ledger.orders o JOIN ledger.events e ON e.id = o.event
            WHERE e.organiser = sqlc.arg(organiser)::text))
 GROUP BY i.series, i.currency ORDER BY 1, 2 LIMIT sqlc.arg(count);

-- Returns an organiser's recognised revenue and outstanding balance.
-- name: FinanceOrganiser :many
SELECT currency, recognised::text AS recognised_minor, refunded::text AS refunded_since_minor,
    paid_out::text AS paid_out_minor,
       owed::text AS owed_minor FROM ledger.v_organisers WHERE organiser = sqlc.arg(organiser)::text ORDER BY 1;

-- Returns sales and refunds over time, in buckets of width seconds.
-- name: FinanceSales :many
SELECT (floor(extract(epoch FROM t.effective_at) / sqlc.arg(width)::bigint) * sqlc.arg(width)::bigint)::bigint AS at,
    t.currency,
       sum(t.sold)::bigint AS sold, sum(t.refunded)::bigint AS refunded
  FROM ledger.v_sales_postings t WHERE (sqlc.arg(organiser)::text = '' OR t.order_id IN (
        SELECT o.id FROM ledger.orders o JOIN ledger.events e ON e.id = o.event
            WHERE e.organiser = sqlc.arg(organiser)::text))
 GROUP BY 1, 2 ORDER BY 1, 2;

-- Like FinanceSales, by business day. at is the start of the day.
-- name: FinanceSalesByDay :many
SELECT extract(epoch FROM ledger.business_day_end(t.day - 1))::bigint AS at, t.currency,
       sum(t.sold)::bigint AS sold, sum(t.refunded)::bigint AS refunded
  FROM ledger.v_sales_postings t WHERE (sqlc.arg(organiser)::text = '' OR t.order_id IN (
        SELECT o.id FROM ledger.orders o JOIN ledger.events e ON e.id = o.event
            WHERE e.organiser = sqlc.arg(organiser)::text))
 GROUP BY t.day, t.currency ORDER BY t.day, t.currency;

-- name: FinanceSpan :one
SELECT coalesce(extract(epoch FROM max(effective_at) - min(effective_at)), 0)::bigint FROM ledger.v_sales_postings t
 WHERE (sqlc.arg(organiser)::text = '' OR t.order_id IN (
        SELECT o.id FROM ledger.orders o JOIN ledger.events e ON e.id = o.event
            WHERE e.organiser = sqlc.arg(organiser)::text));

-- name: PaymentOrder :one
SELECT p.order_id FROM ledger.payments p LEFT
    JOIN ledger.payment_names n ON n.payment = p.id AND n.provider = sqlc.arg(provider)
 WHERE p.provider = sqlc.arg(provider) AND (p.provider_ref = sqlc.arg(ref) OR n.name = sqlc.arg(ref)) LIMIT 1;

-- Searches for an identifier from a page, a printout or a provider's report. hex is an ID without dashes, or its
-- suffix; text is in lower case; verbatim is the input with its label and punctuation, which a shop's reference may
-- contain. IDs are scanned on purpose: a suffix index would cost sales more than it saves finance.
-- name: FinanceFind :many
SELECT h.found, coalesce(o.id::text, '') AS "order", coalesce(e.slug, '') AS event, coalesce(n.name, '') AS state,
    coalesce(o.currency, '') AS currency, coalesce(o.total::text, '') AS total_minor,
       coalesce(o.created_at::text, '') AS ordered_at, coalesce(o.reference, '') AS reference,
           coalesce('order ' || o.id, 'payment ' || h.provider || ' ' || h.ref) AS detail
  FROM (SELECT 'order' AS found, x.id AS order_id, '' AS provider, '' AS ref FROM ledger.orders x
      WHERE sqlc.arg(hex)::text <> ''
      AND right(replace(x.id::text, '-', ''), length(sqlc.arg(hex)::text)) = sqlc.arg(hex)::text
        UNION SELECT 'ticket', x.order_id, '', '' FROM ledger.tickets x
            WHERE sqlc.arg(hex)::text <> ''
            AND right(replace(x.id::text, '-', ''), length(sqlc.arg(hex)::text)) = sqlc.arg(hex)::text
        UNION SELECT 'refund', x.order_id, '', '' FROM ledger.refunds x
            WHERE sqlc.arg(hex)::text <> ''
            AND right(replace(x.id::text, '-', ''), length(sqlc.arg(hex)::text)) = sqlc.arg(hex)::text
        UNION SELECT 'payment', x.order_id, '', '' FROM ledger.payments x
         WHERE lower(x.provider_ref) = sqlc.arg(text)::text OR sqlc.arg(hex)::text <> ''
             AND right(replace(x.id::text, '-', ''), length(sqlc.arg(hex)::text)) = sqlc.arg(hex)::text
        UNION SELECT 'payment', x.order_id, '', '' FROM ledger.payments x
         WHERE x.external AND lower(x.provider_ref) = lower(sqlc.arg(verbatim)::text)
        UNION SELECT 'payment', y.order_id, '', '' FROM ledger.desk_payments x
            JOIN ledger.payments y ON y.id = x.payment
         WHERE x.reference <> '' AND lower(x.reference) IN (sqlc.arg(text)::text, lower(sqlc.arg(verbatim)::text))
        UNION SELECT 'reference', x.id, '', '' FROM ledger.orders x
         WHERE lower(x.reference) IN (sqlc.arg(text)::text, lower(sqlc.arg(verbatim)::text))
        UNION SELECT 'metadata', x.id, '', '' FROM ledger.orders x WHERE x.metadata IS NOT NULL
           AND jsonb_path_query_array(x.metadata, '$.*') @> jsonb_build_array(sqlc.arg(verbatim)::text)
        UNION SELECT 'payment', y.order_id, '', '' FROM ledger.payment_names x
            JOIN ledger.payments y ON y.id = x.payment WHERE lower(x.name) = sqlc.arg(text)::text
        UNION SELECT replace(x.kind, '_', ' ') || ' ' || upper(x.series) || '-'
            || lpad(x.number::text, greatest(6, length(x.number::text)), '0'), x.order_id, '', '' FROM ledger.invoices x
         WHERE x.number = sqlc.arg(number)::bigint AND sqlc.arg(series)::text IN ('', x.series)
        UNION SELECT 'payment that is not ours', NULL, x.provider, x.provider_ref FROM ledger.settlement_lines x
         WHERE sqlc.arg(text)::text IN (lower(x.provider_ref), lower(x.balance_txn), lower(x.source_ref))
             AND x.category <> 'payout' AND x.provider_ref IS NOT NULL
           AND NOT EXISTS (SELECT 1 FROM ledger.payments y
               WHERE y.provider = x.provider AND y.provider_ref = x.provider_ref)
           AND NOT EXISTS (SELECT 1 FROM ledger.payment_names y
               WHERE y.provider = x.provider AND y.name = x.provider_ref)
        UNION SELECT 'settled payment', y.order_id, '', ''
            FROM ledger.settlement_lines x LEFT JOIN ledger.payment_names n ON n.provider = x.provider
            AND n.name = x.provider_ref
          JOIN ledger.payments y ON y.provider = x.provider AND y.provider_ref = x.provider_ref OR y.id = n.payment
              WHERE sqlc.arg(text)::text IN (lower(x.balance_txn), lower(x.source_ref))
        UNION SELECT 'refund or dispute', y.order_id, '', ''
            FROM ledger.payment_events x JOIN ledger.payments y ON y.provider = x.provider
            AND y.provider_ref = x.provider_ref
         WHERE NOT y.external AND lower(split_part(x.event_id, ':', 1)) = sqlc.arg(text)::text
        UNION SELECT 'payment that is not ours', NULL, x.provider, x.provider_ref FROM ledger.payment_events x
         WHERE lower(x.provider_ref) = sqlc.arg(text)::text
             AND NOT EXISTS (SELECT 1 FROM ledger.payments y
             WHERE y.provider = x.provider AND y.provider_ref = x.provider_ref)
           AND NOT EXISTS (SELECT 1 FROM ledger.payment_names y
               WHERE y.provider = x.provider AND y.name = x.provider_ref)) h
  LEFT JOIN ledger.orders o ON o.id = h.order_id LEFT JOIN ledger.events e ON e.id = o.event LEFT
      JOIN ledger.order_states n ON n.state = o.state
 WHERE sqlc.arg(organiser)::text IN ('', e.organiser)
 ORDER BY o.created_at DESC, o.id, 1 LIMIT sqlc.arg(count);

-- name: OrderOrganiser :one
SELECT coalesce(e.organiser, '')::text AS organiser FROM ledger.orders o JOIN ledger.events e ON e.id = o.event
    WHERE o.id = @id;

-- name: DetailOrder :many
SELECT o.id::text AS "order", e.slug AS event, n.name AS state, o.currency, o.total::text AS total_minor,
    o.buyer_ref AS buyer, o.created_at::text AS created_at, o.updated_at::text AS updated_at,
    coalesce(o.reference, '') AS reference, coalesce(o.metadata::text, '')::text AS metadata
  FROM ledger.orders o JOIN ledger.events e ON e.id = o.event JOIN ledger.order_states n ON n.state = o.state
      WHERE o.id = sqlc.arg(order_id);

-- A refund by staff shows its reason, until that is erased.
-- name: DetailHistory :many
SELECT h.at::text AS at, a.name AS from_state, b.name AS to_state, h.event, h.attempt::text AS attempt,
       coalesce((SELECT min(r.reason) FROM ledger.refunds r WHERE h.reason = 'refund requested'
           AND r.order_id = h.order_id AND r.created_at = h.at AND r.actor <> 'buyer' AND r.reason <> ''
           HAVING count(*) = 1), h.reason)::text AS reason
  FROM ledger.order_events h JOIN ledger.order_states a ON a.state = h.from_state
      JOIN ledger.order_states b ON b.state = h.to_state WHERE h.order_id = sqlc.arg(order_id) ORDER BY h.ver;

-- name: DetailSeats :many
SELECT s.label AS seat, (ARRAY['available', 'held', 'paying', 'sold'])[s.state + 1]::text AS now,
    coalesce(s.order_id = o.id, false)::text AS by_this_order, o.currency,
       l.face::text AS face_minor, l.fee::text AS fee_minor, l.tax::text AS tax_minor,
           coalesce(l.refund::text, '') AS ended_by,
       coalesce((SELECT string_agg(CASE WHEN t.voided_at IS NULL THEN 'valid' ELSE t.void_reason END, ', '
           ORDER BY t.issued_at) FROM ledger.tickets t WHERE t.order_id = o.id AND t.seat = l.seat), '') AS tickets
  FROM ledger.orders o JOIN ledger.order_lines l ON l.order_id = o.id,
       LATERAL (SELECT x.label, x.state, x.order_id FROM ledger.v_seat_by_id x
           WHERE x.event = o.event AND x.seat = l.seat OFFSET 0) s
 WHERE o.id = sqlc.arg(order_id) ORDER BY l.seat;

-- name: DetailMovements :many
SELECT m.occurred_at::text AS at, s.label AS seat, m.seat_ver::text AS version,
       (ARRAY['hold', 'extend', 'pin', 'unpin', 'release', 'expire', 'sell', 'refund', 'grant out', 'grant in', 'order',
           'note', 'leg', 'unleg', 'allot'])[m.kind] AS kind, m.part::text AS partition, m.seq::text AS batch
  FROM ledger.orders o JOIN ledger.order_lines l ON l.order_id = o.id
      JOIN ledger.seat_movements m ON m.event = o.event AND m.seat = l.seat AND (m.order_id = o.id OR m.hold = o.hold),
       LATERAL (SELECT x.label FROM ledger.v_seat_by_id x WHERE x.event = o.event AND x.seat = l.seat OFFSET 0) s
 WHERE o.id = sqlc.arg(order_id) ORDER BY m.occurred_at, m.seat, m.seat_ver LIMIT 200;

-- name: DetailPayments :many
SELECT p.provider, p.provider_ref AS payment, p.attempt::text AS attempt, p.state, p.placed::text AS pays_the_order,
    p.currency, p.amount::text AS amount_minor, p.captured::text AS captured_minor,
       p.refunded::text AS refunded_minor, coalesce(d.reference, '') AS box_office_reference
  FROM ledger.payments p LEFT JOIN ledger.desk_payments d ON d.payment = p.id
 WHERE p.order_id = sqlc.arg(order_id) ORDER BY p.created_at;

-- name: DetailFacts :many
SELECT e.recorded_at::text AS told_at, e.kind, coalesce(e.currency, '') AS currency,
    coalesce(e.amount::text, '') AS amount_minor, coalesce(r.outcome, '') AS outcome, coalesce(r.detail, '') AS result,
    e.event_id AS id
  FROM ledger.payment_events e LEFT JOIN ledger.payment_event_results r ON r.provider = e.provider
      AND r.event_id = e.event_id
 WHERE e.provider = sqlc.arg(provider) AND e.provider_ref = sqlc.arg(ref) ORDER BY e.recorded_at;

-- name: DetailTransfers :many
SELECT t.id::text AS id, t.day::text AS day, t.debit, t.credit, t.currency, t.amount::text AS amount_minor, t.source,
    t.effective_at::text AS effective_at,
       ledger.account_name(t.debit) AS debit_name, ledger.account_name(t.credit) AS credit_name FROM ledger.transfers t
 WHERE t.order_id = sqlc.arg(order_id) ORDER BY t.id;

-- name: DetailOrphanTransfers :many
SELECT t.id::text AS id, t.day::text AS day, t.debit, t.credit, t.currency, t.amount::text AS amount_minor, t.source,
    t.effective_at::text AS effective_at,
       ledger.account_name(t.debit) AS debit_name, ledger.account_name(t.credit) AS credit_name FROM ledger.transfers t
 WHERE t.id IN (SELECT c.transfer FROM ledger.v_clearing c
     WHERE c.provider = sqlc.arg(provider)::text AND c.provider_ref = sqlc.arg(ref)::text) ORDER BY t.id;

-- name: DetailSettlement :many
SELECT s.occurred_at::text AS at, s.category, s.currency, s.gross::text AS gross_minor, s.fee::text AS fee_minor,
    s.net::text AS net_minor, s.balance_txn AS txn, coalesce(s.payout_ref, '') AS payout, f.name AS file,
    s.line_no::text AS line
  FROM ledger.settlement_lines s JOIN ledger.settlement_files f ON f.id = s.file
 WHERE s.provider = sqlc.arg(provider)::text AND (s.provider_ref = sqlc.arg(ref)::text
       OR s.provider_ref IN (SELECT n.name FROM ledger.payment_names n JOIN ledger.payments p ON p.id = n.payment
           WHERE p.provider = sqlc.arg(provider)::text AND p.provider_ref = sqlc.arg(ref)::text)) ORDER BY 1;

-- name: DetailInvoices :many
SELECT i.series, i.number::text AS number, replace(i.kind, '_', ' ') AS kind, i.at::text AS at, i.currency,
    i.net::text AS net_minor, i.tax::text AS tax_minor, coalesce(i.refund::text, '') AS for_refund
  FROM ledger.invoices i WHERE i.order_id = sqlc.arg(order_id) ORDER BY i.series, i.number;

-- Returns the documents next to the gaps in a series, then its latest ones.
-- name: DetailSeries :many
SELECT i.number::text AS number, replace(i.kind, '_', ' ') AS kind, i.at::text AS at, i.currency,
    i.net::text AS net_minor, i.tax::text AS tax_minor, 'order ' || i.order_id AS detail
  FROM ledger.invoices i WHERE i.series = sqlc.arg(series)::text AND (sqlc.arg(organiser)::text = '' OR i.order_id IN (
        SELECT o.id FROM ledger.orders o JOIN ledger.events e ON e.id = o.event
            WHERE e.organiser = sqlc.arg(organiser)::text))
 ORDER BY EXISTS (SELECT 1 FROM ledger.v_invoice_breaks v
     WHERE v.series = i.series AND v.problem = 'missing' AND i.number IN (v.number - 1, v.until + 1)) DESC,
     i.number DESC
 LIMIT sqlc.arg(count);

-- Returns the sandbox's settlement lines, streamed like exports. Its fee is 1.4% of each payment.
-- name: SandboxSettlement :many
SELECT x.txn::text AS txn, x.category::text AS category, x.ref::text AS ref, x.gross::bigint AS gross,
    x.fee::bigint AS fee, x.currency::text AS currency, x.at::timestamptz AS at FROM (
    SELECT 'txn_' || p.ref AS txn, 'charge' AS category, p.ref, p.amount AS gross, p.amount * 14 / 1000 AS fee,
        p.currency, p.created_at AS at
      FROM ledger.sandbox_payments p WHERE p.state IN ('captured', 'refunded') AND p.amount > 0
    UNION ALL
    SELECT 'txn_' || r.id, 'refund', r.ref, -r.amount, 0, p.currency, coalesce(f.created_at, p.updated_at)
      FROM ledger.sandbox_refunds r JOIN ledger.sandbox_payments p ON p.ref = r.ref LEFT
          JOIN ledger.refunds f ON f.key = r.id WHERE r.state = 'sent'
    UNION ALL
    SELECT 'txn_' || p.ref || '_dispute' || n.n, 'dispute', p.ref, CASE n.n WHEN 1 THEN -p.amount ELSE p.amount END, 0,
        p.currency, p.created_at
      FROM ledger.sandbox_payments p, generate_series(1, 2) n(n)
          WHERE p.dispute <> '' AND (n.n = 1 OR p.dispute = 'won')) x
 ORDER BY x.at, x.txn;
