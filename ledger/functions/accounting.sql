-- Accounting exports.

-- Returns the business day of a sale, refund or lost dispute: the day of its first posting. Free tickets have no
-- postings, so theirs is the day that was open at p_at.
CREATE OR REPLACE FUNCTION ledger.source_day(p_source text, p_at timestamptz) RETURNS date LANGUAGE sql STABLE AS $$
    SELECT coalesce((SELECT t.day FROM ledger.transfers t WHERE t.source = p_source ORDER BY t.leg LIMIT 1),
                    (SELECT max(d.day) FROM ledger.business_days d WHERE d.opened_at <= p_at),
                    (SELECT min(d.day) FROM ledger.business_days d))
$$;
