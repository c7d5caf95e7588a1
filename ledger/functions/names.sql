-- Named constants for the numeric codes in rows. The planner folds each call into its number, so names cost nothing at
-- run time and partial indexes still match. Packages stock and steps define the same numbers. An unknown name yields
-- null, which a test detects.

CREATE OR REPLACE FUNCTION ledger.seat_state(name text) RETURNS smallint LANGUAGE sql IMMUTABLE PARALLEL SAFE AS $$
    SELECT CASE name WHEN 'available' THEN 0 WHEN 'held' THEN 1 WHEN 'paying' THEN 2 WHEN 'sold' THEN 3 END::smallint
$$;

CREATE OR REPLACE FUNCTION ledger.hold_state(name text) RETURNS smallint LANGUAGE sql IMMUTABLE PARALLEL SAFE AS $$
    SELECT CASE name WHEN 'trying' THEN 0 WHEN 'held' THEN 1 WHEN 'dropped' THEN 2 WHEN 'ended' THEN 3 END::smallint
$$;

CREATE OR REPLACE FUNCTION ledger.order_state(name text) RETURNS smallint LANGUAGE sql IMMUTABLE PARALLEL SAFE AS $$
    SELECT CASE name WHEN 'none' THEN 0 WHEN 'pending_payment' THEN 1 WHEN 'paying' THEN 2 WHEN 'paid' THEN 3
        WHEN 'issued' THEN 4 WHEN 'expired' THEN 5 WHEN 'cancelled' THEN 6 WHEN 'refunding' THEN 7
        WHEN 'refunded' THEN 8 WHEN 'disputed' THEN 9 WHEN 'stuck' THEN 10 END::smallint
$$;

-- The kind of a stock operation.
CREATE OR REPLACE FUNCTION ledger.kind(name text) RETURNS smallint LANGUAGE sql IMMUTABLE PARALLEL SAFE AS $$
    SELECT CASE name WHEN 'hold' THEN 1 WHEN 'extend' THEN 2 WHEN 'pin' THEN 3 WHEN 'unpin' THEN 4 WHEN 'release' THEN 5
        WHEN 'expire' THEN 6 WHEN 'sell' THEN 7 WHEN 'refund' THEN 8 WHEN 'grant_out' THEN 9 WHEN 'grant_in' THEN 10
        WHEN 'order' THEN 11 WHEN 'note' THEN 12 WHEN 'leg' THEN 13 WHEN 'unleg' THEN 14
        WHEN 'allot' THEN 15 END::smallint
$$;

-- The outcome of an operation. See ledger.over_limit for the outcomes of exceeded purchase limits.
CREATE OR REPLACE FUNCTION ledger.outcome(name text) RETURNS smallint LANGUAGE sql IMMUTABLE PARALLEL SAFE AS $$
    SELECT CASE name WHEN 'applied' THEN 0
        WHEN 'replay' THEN 10        -- the same request was already applied
        WHEN 'key_reused' THEN 11    -- the key was used with another payload
        WHEN 'hold_gone' THEN 20
        WHEN 'not_expired' THEN 21
        WHEN 'order_no' THEN 30      -- the order's state does not allow it
        WHEN 'order_locked' THEN 31  -- retry
        WHEN 'order_open' THEN 32    -- the hold has an open order already
        WHEN 'limit_busy' THEN 41    -- over a limit only due to uncommitted holds: retry
        WHEN 'grant_gone' THEN 50
        WHEN 'not_sold' THEN 51      -- some segment of the area has unsold capacity
        WHEN 'not_trying' THEN 60    -- the multi-segment hold is not in this attempt
        WHEN 'leg_stays' THEN 61     -- the multi-segment hold still needs its sub-hold
        WHEN 'lacking' THEN 62       -- the seats do not match the multi-segment hold
        WHEN 'fenced' THEN 99        -- another owner has the partition
    END::smallint
$$;

-- The final rejection that is stored with an idempotency key. The values are a subset of stock.Code.
CREATE OR REPLACE FUNCTION ledger.refusal(name text) RETURNS smallint LANGUAGE sql IMMUTABLE PARALLEL SAFE AS $$
    SELECT CASE name WHEN 'none' THEN 0 WHEN 'sold_out' THEN 4 WHEN 'limit_reached' THEN 7 WHEN 'hold_expired' THEN 9
        WHEN 'illegal' THEN 12 END::smallint
$$;

-- Reports whether operations of a kind have an order and an attempt.
CREATE OR REPLACE FUNCTION ledger.names_order(kind smallint) RETURNS boolean LANGUAGE sql IMMUTABLE PARALLEL SAFE AS $$
    SELECT kind IN (ledger.kind('pin'), ledger.kind('unpin'), ledger.kind('sell'), ledger.kind('refund'))
$$;

-- Reports whether an order has ended, so that its seats may be freed.
CREATE OR REPLACE FUNCTION ledger.order_ended(state smallint) RETURNS boolean LANGUAGE sql IMMUTABLE PARALLEL SAFE AS $$
    SELECT state IN (ledger.order_state('expired'), ledger.order_state('cancelled'), ledger.order_state('refunding'),
        ledger.order_state('refunded'))
$$;

-- Reports whether an order is paid and owns the seats of its unrefunded lines.
CREATE OR REPLACE FUNCTION ledger.order_has_seats(state smallint) RETURNS boolean LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$
    SELECT state IN (ledger.order_state('paid'), ledger.order_state('issued'), ledger.order_state('refunding'),
        ledger.order_state('disputed'))
$$;

-- The dimension of a purchase limit.
CREATE OR REPLACE FUNCTION ledger.dimension(name text) RETURNS smallint LANGUAGE sql IMMUTABLE PARALLEL SAFE AS $$
    SELECT CASE name WHEN 'tid' THEN 1 WHEN 'account' THEN 2 WHEN 'document' THEN 3 WHEN 'code' THEN 4
        WHEN 'code_buyer' THEN 5 WHEN 'terms' THEN 6 END::smallint
$$;

-- Returns the amount that an operation on quantity seats counts against a limit: 1 for a document, which covers one
-- seat, and quantity for other dimensions.
CREATE OR REPLACE FUNCTION ledger.counts(dimension int, quantity int) RETURNS int LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$ SELECT CASE dimension WHEN ledger.dimension('document') THEN 1 ELSE quantity END $$;

-- Returns the outcome of a hold that exceeds a limit. It encodes the dimension and the buyer's usage, so that a retry
-- gets the same response from the recorded outcome. It must match stock.OutcomeLimit.
CREATE OR REPLACE FUNCTION ledger.over_limit(dimension int, used bigint) RETURNS smallint LANGUAGE sql
    IMMUTABLE PARALLEL SAFE AS $$
    SELECT (CASE WHEN dimension <= 3 THEN 100 + 10000 * (dimension - 1) + least(used, 9999)
        ELSE 30100 + 100 * (dimension - 4) + least(used, 99) END)::smallint
$$;
