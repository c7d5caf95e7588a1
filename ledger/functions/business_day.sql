-- Boundaries of business days.

-- Returns the time at which a business day ends and the next one begins.
CREATE OR REPLACE FUNCTION ledger.business_day_end(p_day date) RETURNS timestamptz LANGUAGE sql STABLE AS $$
    SELECT coalesce((SELECT (p_day + (r.ends_at < '12:00')::int + r.ends_at) AT TIME ZONE r.time_zone
        FROM ledger.business_day_ends r
                      WHERE r.first_day <= p_day ORDER BY r.first_day DESC, r.id DESC LIMIT 1),
                          (p_day + 1)::timestamp AT TIME ZONE 'UTC')
$$;

-- Returns the business day that contains a time.
CREATE OR REPLACE FUNCTION ledger.business_day_at(p_at timestamptz) RETURNS date LANGUAGE sql STABLE AS $$
    SELECT min(d.day) FROM (SELECT (p_at AT TIME ZONE 'UTC')::date + x AS day FROM generate_series(-2, 3) x) d
        WHERE ledger.business_day_end(d.day) > p_at
$$;

-- Sets the end time of business days from p_first on. Returns 0 done, 1 p_first is closed, 2 a day would end before it
-- begins (the caller must roll back). It blocks closings, but not postings.
CREATE OR REPLACE FUNCTION ledger.business_day_set(p_first date, p_zone text, p_ends time, p_by text) RETURNS smallint
LANGUAGE plpgsql SECURITY DEFINER SET search_path = ledger, pg_temp AS $$
BEGIN
    LOCK TABLE ledger.business_days IN SHARE MODE;
    IF p_first < (SELECT day FROM ledger.business_days WHERE closed_at IS NULL) THEN RETURN 1; END IF;
    INSERT INTO ledger.business_day_ends(first_day, time_zone, ends_at, set_by) VALUES (p_first, p_zone, p_ends, p_by);
    IF EXISTS (SELECT 1 FROM ledger.business_day_ends r
        WHERE r.first_day >= p_first
        AND ledger.business_day_end(r.first_day) <= ledger.business_day_end(r.first_day - 1)) THEN
        RETURN 2;
    END IF;
    RETURN 0;
END $$;
REVOKE EXECUTE ON FUNCTION ledger.business_day_set FROM PUBLIC;
GRANT EXECUTE ON FUNCTION ledger.business_day_set TO ledger_closer, ledger_finance;
