-- Postings, and the business day that they belong to.

-- Posts an amount from a debit to a credit account. It skips zero amounts, and is idempotent by source and leg.
CREATE OR REPLACE FUNCTION ledger.post(p_source text, p_leg smallint, p_debit text, p_credit text, p_currency text,
    p_amount bigint, p_order uuid, p_day date, p_now timestamptz)
RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    IF p_amount = 0 THEN RETURN; END IF;
    INSERT INTO ledger.accounts(account, currency, name)
        VALUES (p_debit, p_currency, split_part(p_debit, ':', 1)), (p_credit, p_currency, split_part(p_credit, ':', 1))
        ON CONFLICT DO NOTHING;
    INSERT INTO ledger.transfers(source, leg, debit, credit, currency, amount, order_id, day, effective_at)
        VALUES (p_source, p_leg, p_debit, p_credit, p_currency, p_amount, p_order, p_day, p_now)
        ON CONFLICT (source, leg) DO NOTHING;
END $$;

-- Returns the open business day, and locks it against closing until the transaction ends. If the day was closed during
-- the wait, the retry finds the next one.
CREATE OR REPLACE FUNCTION ledger.open_day() RETURNS date LANGUAGE plpgsql AS $$
DECLARE
    v_day date;
BEGIN
    FOR i IN 1..3 LOOP
        SELECT day INTO v_day FROM ledger.business_days WHERE closed_at IS NULL FOR SHARE;
        EXIT WHEN FOUND;
    END LOOP;
    RETURN v_day;
END $$;

-- Statement trigger that rejects postings to a day that is not open.
CREATE OR REPLACE FUNCTION ledger.only_open_day() RETURNS trigger LANGUAGE plpgsql AS $$
DECLARE
    v_day date;
BEGIN
    FOR v_day IN SELECT DISTINCT p.day FROM posted p ORDER BY 1 LOOP
        PERFORM 1 FROM ledger.business_days WHERE day = v_day AND closed_at IS NULL FOR SHARE;
        IF NOT FOUND THEN
            RAISE EXCEPTION 'ledger: the business day % is closed or unknown, nothing can be posted to it', v_day
                USING ERRCODE = 'check_violation';
        END IF;
    END LOOP;
    RETURN NULL;
END $$;

-- Closes p_day and opens the business day of p_now, or the day after p_day if that is later. Returns false if p_day is
-- not the open day. p_today is ignored, because nodes of the first release compute it in UTC.
CREATE OR REPLACE FUNCTION ledger.close_open_day(p_day date, p_today date, p_now timestamptz) RETURNS boolean
LANGUAGE plpgsql SECURITY DEFINER SET search_path = ledger, pg_temp AS $$
DECLARE
    v_day date;
BEGIN
    LOCK TABLE ledger.business_days IN EXCLUSIVE MODE;
    SELECT day INTO v_day FROM ledger.business_days WHERE closed_at IS NULL FOR UPDATE;
    IF v_day IS DISTINCT FROM p_day THEN RETURN false; END IF;
    UPDATE ledger.business_days SET closed_at = p_now WHERE day = p_day;
    INSERT INTO ledger.business_days(day, opened_at) VALUES (greatest(p_day + 1, ledger.business_day_at(p_now)), p_now);
    RETURN true;
END $$;

-- Returns the Merkle tree leaf of a transfer, which is what a closing signs. ledger/finance computes the same bytes for
-- verification without a database.
CREATE OR REPLACE FUNCTION ledger.transfer_leaf(t ledger.transfers) RETURNS bytea LANGUAGE sql STABLE AS $$
    SELECT '\x7469636b6574727573682f7472616e736665722f763100'::bytea -- "ticketrush/transfer/v1" and NUL
        || int8send(t.id) || int4send(t.day - '1970-01-01'::date) || int2send(t.leg)
        || sha256(convert_to(t.source, 'UTF8')) || sha256(convert_to(t.debit, 'UTF8'))
            || sha256(convert_to(t.credit, 'UTF8')) || convert_to(t.currency, 'UTF8')
        || int8send(t.amount) || uuid_send(coalesce(t.order_id, '00000000-0000-0000-0000-000000000000'::uuid))
        || int8send((extract(epoch FROM t.effective_at) * 1000000)::bigint)
            || int8send((extract(epoch FROM t.recorded_at) * 1000000)::bigint)
        || int8send(coalesce(t.reverses, 0))
$$;

-- Returns the display name of an account, as in docs/finance/accounts.md, with its event, organiser or provider.
CREATE OR REPLACE FUNCTION ledger.account_name(p_account text) RETURNS text LANGUAGE sql STABLE AS $$
    SELECT CASE split_part(p_account, ':', 1)
               WHEN '1000' THEN 'bank' WHEN '1100' THEN 'clearing' WHEN '1200' THEN 'receivable from buyers' WHEN '1300'
                   THEN 'exchange' WHEN '1400' THEN 'other systems in our accounts'
               WHEN '2200' THEN 'payable to organiser' WHEN '2300' THEN 'tax'
               WHEN '2400' THEN 'deferred revenue' WHEN '2410' THEN 'deferred fees' WHEN '2500' THEN 'refunds payable'
                   WHEN '2900' THEN 'suspense' WHEN '4000' THEN 'revenue'
               WHEN '4100' THEN 'fees' WHEN '5100' THEN 'fees of providers' WHEN '5200' THEN 'chargebacks' WHEN '5300'
                   THEN 'goodwill' ELSE 'account' END
        || coalesce((SELECT ' of event ' || e.slug || ' (' || e.name || coalesce(', organiser ' || e.organiser, '')
            || ')' FROM ledger.events e
                      WHERE p_account ~ '^24[01]0:[0-9]{1,9}$'
                          AND e.id = (CASE WHEN p_account ~ '^24[01]0:[0-9]{1,9}$' THEN substr(p_account, 6) END)::int),
                    ' ' || nullif(split_part(p_account, ':', 2), ''), '')
        || CASE WHEN p_account LIKE '2300:%' THEN ' %' ELSE '' END
$$;
