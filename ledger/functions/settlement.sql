-- Import of providers' settlement files. These functions run with the schema owner's privileges, so that the importing
-- role needs no write access to tables.

-- Registers a file and returns its ID, or null if it is already imported and not withdrawn. Imports and withdrawals are
-- serialized per provider, because a line may occur in several files.
CREATE OR REPLACE FUNCTION ledger.settlement_file(p_provider text, p_name text, p_sha256 bytea, p_lines int, p_by text)
    RETURNS bigint
LANGUAGE plpgsql SECURITY DEFINER SET search_path = ledger, pg_temp SET lock_timeout = '5min' AS $$
DECLARE
    v_id bigint;
BEGIN
    PERFORM pg_advisory_xact_lock(hashtextextended('ticketrush/settlement/' || p_provider, 0));
    INSERT INTO ledger.settlement_files(provider, name, sha256, lines, imported_by, take)
        SELECT p_provider, p_name, p_sha256, p_lines, p_by, count(*) + 1 FROM ledger.settlement_files f
            WHERE f.provider = p_provider AND f.sha256 = p_sha256
        HAVING count(*) = count(*) FILTER (WHERE EXISTS (SELECT 1 FROM ledger.settlement_withdrawals w
            WHERE w.file = f.id))
        RETURNING id INTO v_id;
    RETURN v_id;
END $$;

-- Stores lines of a file, without postings. A line that another file already provides is recorded as a repeat, unless
-- this file is the first to name its payout and so replaces it. Returns the lines that contradict stored ones; the
-- caller must then roll back. Times may differ by up to 14 hours (time zones), and those of payouts by 14 days (time to
-- arrive), as they do between reports.
CREATE OR REPLACE FUNCTION ledger.settlement_add(p_file bigint, l_no int[], l_txn text[], l_category text[],
    l_ref text[], l_source text[], l_payout text[], l_gross bigint[],
    l_fee bigint[], l_currency text[], l_sold_gross bigint[], l_sold_currency text[], l_at timestamptz[])
        RETURNS TABLE (line_no int, balance_txn text, other_file text, other_line int, other_id bigint)
LANGUAGE plpgsql SECURITY DEFINER SET search_path = ledger, pg_temp AS $$
#variable_conflict use_column
DECLARE
    v_provider text;
BEGIN
    SELECT f.provider INTO STRICT v_provider FROM ledger.settlement_files f WHERE f.id = p_file;
    -- Compare, insert, and compare again, because the new lines may contradict each other.
    FOR v_round IN 1..2 LOOP
        RETURN QUERY
            SELECT l.no, l.txn, f.name, s.line_no, f.id
              FROM unnest(l_no, l_txn, l_category, l_ref, l_payout, l_gross, l_fee, l_currency, l_at) l(no, txn,
                  category, ref, payout, gross, fee, currency, at)
              JOIN ledger.settlement_lines s ON s.provider = v_provider AND s.balance_txn = l.txn
              JOIN ledger.settlement_files f ON f.id = s.file
             WHERE (s.category, coalesce(s.provider_ref, ''), s.gross, s.fee, s.currency) IS DISTINCT
                 FROM (l.category, l.ref, l.gross, l.fee, l.currency)
                OR abs(extract(epoch FROM s.occurred_at - l.at)) > CASE l.category WHEN 'payout' THEN 14 * 86400
                    ELSE 14 * 3600 END
                OR (s.payout_ref <> l.payout AND l.payout <> '')
             ORDER BY l.no;
        EXIT WHEN FOUND OR v_round = 2;
        WITH known AS MATERIALIZED (
            SELECT l.no, s.balance_txn, s.take, s.file, s.line_no, s.payout_ref IS NULL
                AND l.payout <> '' AS supplemented
              FROM unnest(l_no, l_txn, l_payout) l(no, txn, payout)
                  JOIN ledger.settlement_lines s ON s.provider = v_provider AND s.balance_txn = l.txn
                  AND s.file <> p_file),
        ended AS (
            INSERT INTO ledger.settlement_ended(provider, balance_txn, take) SELECT v_provider, k.balance_txn, k.take
                FROM known k WHERE k.supplemented ORDER BY 2 ON CONFLICT DO NOTHING)
        INSERT INTO ledger.settlement_repeats(file, balance_txn, line_no)
            SELECT CASE WHEN k.supplemented THEN k.file ELSE p_file END, k.balance_txn,
                CASE WHEN k.supplemented THEN k.line_no ELSE k.no END FROM known k ORDER BY 2, 1 ON CONFLICT DO NOTHING;
        INSERT INTO ledger.settlement_entries(provider, balance_txn, take, file, line_no, category, provider_ref,
            source_ref, payout_ref, gross, fee, net, currency, sold_gross, sold_currency, occurred_at)
            SELECT v_provider, l.txn,
                1 + coalesce((SELECT max(e.take) FROM ledger.settlement_entries e
                WHERE e.provider = v_provider AND e.balance_txn = l.txn), 0), p_file, l.no, l.category,
                   nullif(l.ref, ''), nullif(l.source, ''), nullif(l.payout, ''), l.gross, l.fee, l.gross - l.fee,
                       l.currency, CASE WHEN l.sold_currency <> '' THEN l.sold_gross END, nullif(l.sold_currency, ''),
                       l.at
              FROM unnest(l_no, l_txn, l_category, l_ref, l_source, l_payout, l_gross, l_fee, l_currency, l_sold_gross,
                  l_sold_currency, l_at)
                   l(no, txn, category, ref, source, payout, gross, fee, currency, sold_gross, sold_currency, at)
             WHERE NOT EXISTS (SELECT 1 FROM ledger.settlement_lines s
                 WHERE s.provider = v_provider AND s.balance_txn = l.txn)
             ORDER BY l.txn, l.no ON CONFLICT DO NOTHING;
    END LOOP;
END $$;

-- Posts the parts of a file's lines that only the provider knows: fees, payouts, adjustments and currency conversions.
-- Charges, refunds and disputes were posted when their events arrived; v_settlement_breaks compares those. A line's
-- second import uses legs 11 to 14, and so on. An adjustment that names a payment belongs to another system that shares
-- the provider account, and is posted entirely to 1400.
CREATE OR REPLACE FUNCTION ledger.settlement_post(p_file bigint, p_lines int[]) RETURNS void
LANGUAGE plpgsql SECURITY DEFINER SET search_path = ledger, pg_temp AS $$
DECLARE
    v_provider text;
    v_day date;
BEGIN
    SELECT f.provider INTO STRICT v_provider FROM ledger.settlement_files f WHERE f.id = p_file;
    v_day := ledger.open_day();
    IF v_day IS NULL THEN RAISE EXCEPTION 'no business day is open'
        USING ERRCODE = 'object_not_in_prerequisite_state'; END IF;
    INSERT INTO ledger.accounts(account, currency, name)
        SELECT a.account, c.currency, split_part(a.account, ':', 1)
          FROM (VALUES ('1000'), ('5100'), ('1100:' || v_provider)) a(account),
               (SELECT DISTINCT e.currency FROM ledger.settlement_entries e WHERE e.file = p_file) c
                   ON CONFLICT DO NOTHING;
    INSERT INTO ledger.accounts(account, currency, name)
        SELECT a.account, c.currency, split_part(a.account, ':', 1)
          FROM (VALUES ('1300'), ('1100:' || v_provider)) a(account),
               (SELECT DISTINCT unnest(ARRAY[e.currency, e.sold_currency]) FROM ledger.settlement_entries e
                   WHERE e.file = p_file AND e.sold_currency IS NOT NULL) c(currency) ON CONFLICT DO NOTHING;
    INSERT INTO ledger.accounts(account, currency, name)
        SELECT DISTINCT '1400', e.currency, '1400' FROM ledger.settlement_entries e
            WHERE e.file = p_file AND e.category = 'adjustment' AND e.provider_ref IS NOT NULL ON CONFLICT DO NOTHING;
    INSERT INTO ledger.transfers(source, leg, debit, credit, currency, amount, day, effective_at)
        SELECT 'settlement:' || v_provider || ':' || x.balance_txn, 10 * (x.take - 1) + x.leg,
            CASE WHEN x.amount > 0 THEN x.account ELSE '1100:' || v_provider END,
               CASE WHEN x.amount > 0 THEN '1100:' || v_provider ELSE x.account END, x.currency, abs(x.amount), v_day,
                   x.occurred_at
          FROM (SELECT s.balance_txn, s.take, s.occurred_at, p.leg, p.account, p.currency, p.amount
                  FROM ledger.settlement_entries s,
                       LATERAL (SELECT CASE WHEN s.category = 'adjustment' AND s.provider_ref IS NOT NULL THEN '1400'
                           ELSE '5100' END) c(cost),
                       LATERAL (VALUES (1, c.cost, s.currency, s.fee),
                                       (2, CASE s.category WHEN 'payout' THEN '1000' WHEN 'fee' THEN c.cost
                                           WHEN 'adjustment' THEN c.cost END, s.currency, -s.gross),
                                       (3, '1300', s.sold_currency, s.sold_gross),
                                       (4, CASE WHEN s.sold_currency IS NOT NULL THEN '1300' END, s.currency,
                                           -s.gross)) p(leg, account, currency, amount)
                 WHERE s.file = p_file AND (p_lines IS NULL OR s.line_no = ANY (p_lines)) AND p.account IS NOT NULL
                     AND p.amount <> 0
                   AND (s.take = 1 OR NOT EXISTS (SELECT 1 FROM ledger.transfers t
                       WHERE t.source = 'settlement:' || v_provider || ':' || s.balance_txn AND t.reverses IS NULL
                                                     AND NOT EXISTS (SELECT 1 FROM ledger.transfers r
                                                         WHERE r.reverses = t.id)))) x
         ORDER BY x.occurred_at, x.balance_txn, x.leg;
END $$;

-- Withdraws a file and reverses the postings of its lines on the open day. Lines that also occur in another file move
-- to that file. Returns the numbers of removed and moved lines, or no row if the file is unknown or already withdrawn.
CREATE OR REPLACE FUNCTION ledger.settlement_withdraw(p_file bigint, p_reason text, p_by text)
    RETURNS TABLE (ended bigint, kept bigint)
LANGUAGE plpgsql SECURITY DEFINER SET search_path = ledger, pg_temp SET lock_timeout = '5min' AS $$
#variable_conflict use_column
DECLARE
    v_provider text;
    v_day date;
    v_kept bigint;
    v_all bigint;
BEGIN
    SELECT f.provider INTO v_provider FROM ledger.settlement_files f WHERE f.id = p_file;
    IF NOT FOUND THEN RETURN; END IF;
    PERFORM pg_advisory_xact_lock(hashtextextended('ticketrush/settlement/' || v_provider, 0));
    IF EXISTS (SELECT 1 FROM ledger.settlement_withdrawals w WHERE w.file = p_file) THEN RETURN; END IF;
    v_day := ledger.open_day();
    INSERT INTO ledger.settlement_withdrawals(file, reason, withdrawn_by, day) VALUES (p_file, p_reason, p_by, v_day);
    WITH lines AS MATERIALIZED (SELECT s.balance_txn, s.take FROM ledger.settlement_lines s WHERE s.file = p_file),
    ended AS (INSERT INTO ledger.settlement_ended(provider, balance_txn, take) SELECT v_provider, l.balance_txn, l.take
        FROM lines l ORDER BY 2),
    others AS (
        SELECT DISTINCT ON (r.balance_txn) r.balance_txn, r.file, r.line_no
          FROM ledger.settlement_repeats r JOIN ledger.settlement_files f ON f.id = r.file AND f.provider = v_provider
         WHERE r.balance_txn IN (SELECT l.balance_txn FROM lines l)
             AND NOT EXISTS (SELECT 1 FROM ledger.settlement_withdrawals w WHERE w.file = r.file)
         ORDER BY r.balance_txn, r.file),
    kept AS (
        INSERT INTO ledger.settlement_entries(provider, balance_txn, take, file, line_no, category, provider_ref,
            source_ref, payout_ref, gross, fee, net, currency, sold_gross, sold_currency, occurred_at)
            SELECT e.provider, e.balance_txn, e.take + 1, o.file, o.line_no, e.category, e.provider_ref, e.source_ref,
                e.payout_ref, e.gross, e.fee, e.net, e.currency, e.sold_gross, e.sold_currency, e.occurred_at
              FROM others o JOIN lines l ON l.balance_txn = o.balance_txn
                  JOIN ledger.settlement_entries e ON e.provider = v_provider AND e.balance_txn = l.balance_txn
                  AND e.take = l.take
            RETURNING 1)
    SELECT (SELECT count(*) FROM lines), (SELECT count(*) FROM kept) INTO v_all, v_kept;
    INSERT INTO ledger.transfers(source, leg, debit, credit, currency, amount, day, effective_at, reverses)
        SELECT t.source, t.leg + 5, t.credit, t.debit, t.currency, t.amount, v_day, clock_timestamp(), t.id
          FROM (SELECT DISTINCT e.balance_txn FROM ledger.settlement_entries e WHERE e.file = p_file
                   AND NOT EXISTS (SELECT 1 FROM ledger.settlement_lines s
                       WHERE s.provider = v_provider AND s.balance_txn = e.balance_txn)) x
          JOIN ledger.transfers t ON t.source = 'settlement:' || v_provider || ':' || x.balance_txn
              AND t.reverses IS NULL
         WHERE NOT EXISTS (SELECT 1 FROM ledger.transfers r WHERE r.reverses = t.id)
         ORDER BY t.id;
    RETURN QUERY SELECT v_all - v_kept, v_kept;
END $$;

REVOKE EXECUTE ON FUNCTION ledger.settlement_add, ledger.settlement_post, ledger.settlement_withdraw FROM PUBLIC;
GRANT EXECUTE ON FUNCTION ledger.settlement_add, ledger.settlement_post, ledger.settlement_withdraw TO ledger_finance;
