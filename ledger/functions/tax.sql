-- Tax by rate.

-- Returns the postings of the tax that has a rate, for all lines of an order or, if p_by is not null, for those that
-- this refund or dispute has ended. The legs count from 20001 in ascending order of rate, far above the legs that a
-- refund's retries use. A rate without tax has no leg.
CREATE OR REPLACE FUNCTION ledger.tax_legs(p_order uuid, p_by uuid)
    RETURNS TABLE (leg smallint, account text, amount bigint) LANGUAGE plpgsql STABLE ROWS 2 AS $$
BEGIN -- an SQL function would be inlined, and every payment would pay for starting its plan
    RETURN QUERY SELECT (20000 + row_number() OVER (ORDER BY t.rate))::smallint, t.account, sum(t.tax)::bigint
      FROM ledger.v_line_taxes t
     WHERE t.order_id = p_order AND t.rate IS NOT NULL AND t.tax > 0 AND (p_by IS NULL OR t.refund = p_by)
     GROUP BY t.rate, t.account;
END $$;

-- Decodes order lines from parallel arrays. If any of the n lines has a rate or a list price, l_tax has six more blocks
-- of n entries, one for each further column, with -1 for null. The callers thus keep the signatures that older nodes
-- use. flushenc.Taxes is the encoder.
CREATE OR REPLACE FUNCTION ledger.decode_lines(l_seat bigint[], l_type smallint[], l_face bigint[], l_fee bigint[],
    l_tax bigint[]) RETURNS TABLE (i int, seat bigint, type smallint, face bigint, fee bigint, tax bigint, tax_rate int,
    fee_tax_rate int, fee_tax bigint, list_face bigint, list_fee bigint, list_tax bigint) LANGUAGE sql IMMUTABLE AS $$
    SELECT i, l_seat[i], l_type[i], l_face[i], l_fee[i], l_tax[i], nullif(l_tax[n + i], -1)::int,
           nullif(l_tax[2 * n + i], -1)::int, nullif(l_tax[3 * n + i], -1), nullif(l_tax[4 * n + i], -1),
           nullif(l_tax[5 * n + i], -1), nullif(l_tax[6 * n + i], -1)
      FROM (SELECT generate_subscripts(l_seat, 1) AS i, cardinality(l_seat) AS n) s
$$;

-- Rejects a price with a tax rate while older nodes may run, because they would sell it without the rate.
CREATE OR REPLACE FUNCTION ledger.check_rate_format() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    PERFORM ledger.require_format(2);
    RETURN NEW;
END $$;
CREATE OR REPLACE TRIGGER rate_format BEFORE INSERT ON ledger.price_tiers FOR EACH ROW
    WHEN (NEW.tax_rate IS NOT NULL) EXECUTE FUNCTION ledger.check_rate_format();
