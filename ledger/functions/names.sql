-- The names of what rows have as numbers. The planner replaces a call by its number, so a name costs nothing when a
-- statement runs, and partial indexes are still found. Go has the same numbers, in the packages
-- stock and steps.
-- An unknown name is NULL; a test finds it.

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

-- What an operation does with its seats.
CREATE OR REPLACE FUNCTION ledger.kind(name text) RETURNS smallint LANGUAGE sql IMMUTABLE PARALLEL SAFE AS $$
    SELECT CASE name WHEN 'hold' THEN 1 WHEN 'extend' THEN 2 WHEN 'pin' THEN 3 WHEN 'unpin' THEN 4 WHEN 'release' THEN 5
        WHEN 'expire' THEN 6 WHEN 'sell' THEN 7 WHEN 'refund' THEN 8 WHEN 'grant_out' THEN 9 WHEN 'grant_in' THEN 10
        WHEN 'order' THEN 11 WHEN 'note' THEN 12 WHEN 'leg' THEN 13 WHEN 'unleg' THEN 14
        WHEN 'allot' THEN 15 END::smallint
$$;

-- What became of an operation. Over a limit for good: see ledger.over_limit.
CREATE OR REPLACE FUNCTION ledger.outcome(name text) RETURNS smallint LANGUAGE sql IMMUTABLE PARALLEL SAFE AS $$
    SELECT CASE name WHEN 'applied' THEN 0
        WHEN 'replay' THEN 10        -- the same request was applied before
        WHEN 'key_reused' THEN 11    -- the key was used with another payload
        WHEN 'hold_gone' THEN 20
        WHEN 'not_expired' THEN 21
        WHEN 'order_no' THEN 30      -- the order's state does not allow it
        WHEN 'order_locked' THEN 31  -- ask again
        WHEN 'order_open' THEN 32    -- the hold has an open order already
        WHEN 'limit_busy' THEN 41    -- over a limit, but for holds that are still being tried: ask again
        WHEN 'grant_gone' THEN 50
        WHEN 'not_sold' THEN 51      -- not everything is sold in all segments that sell the same places
        WHEN 'not_trying' THEN 60    -- the hold over several segments is not being tried with this try
        WHEN 'leg_stays' THEN 61     -- the hold over several segments keeps its leg
        WHEN 'lacking' THEN 62       -- the seats are not those of the hold over several segments
        WHEN 'fenced' THEN 99        -- another owner has the partition
    END::smallint
$$;

-- The final refusal that a note, or a request that was answered before, records: a few of stock.Code.
CREATE OR REPLACE FUNCTION ledger.refusal(name text) RETURNS smallint LANGUAGE sql IMMUTABLE PARALLEL SAFE AS $$
    SELECT CASE name WHEN 'none' THEN 0 WHEN 'sold_out' THEN 4 WHEN 'limit_reached' THEN 7 WHEN 'hold_expired' THEN 9
        WHEN 'illegal' THEN 12 END::smallint
$$;

-- Whether operations of a kind name an order and its attempt.
CREATE OR REPLACE FUNCTION ledger.names_order(kind smallint) RETURNS boolean LANGUAGE sql IMMUTABLE PARALLEL SAFE AS $$
    SELECT kind IN (ledger.kind('pin'), ledger.kind('unpin'), ledger.kind('sell'), ledger.kind('refund'))
$$;

-- Whether an order has ended, and its seats are free again.
CREATE OR REPLACE FUNCTION ledger.order_ended(state smallint) RETURNS boolean LANGUAGE sql IMMUTABLE PARALLEL SAFE AS $$
    SELECT state IN (ledger.order_state('expired'), ledger.order_state('cancelled'), ledger.order_state('refunding'),
        ledger.order_state('refunded'))
$$;

-- Whether an order is paid, and has the seats of its lines that were not refunded.
CREATE OR REPLACE FUNCTION ledger.order_has_seats(state smallint) RETURNS boolean LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$
    SELECT state IN (ledger.order_state('paid'), ledger.order_state('issued'), ledger.order_state('refunding'),
        ledger.order_state('disputed'))
$$;

-- What a purchase limit counts by.
CREATE OR REPLACE FUNCTION ledger.dimension(name text) RETURNS smallint LANGUAGE sql IMMUTABLE PARALLEL SAFE AS $$
    SELECT CASE name WHEN 'tid' THEN 1 WHEN 'account' THEN 2 WHEN 'document' THEN 3 WHEN 'code' THEN 4
        WHEN 'code_buyer' THEN 5 WHEN 'terms' THEN 6 END::smallint
$$;

-- How much an operation on some seats counts against a limit of a dimension: a document stands for one seat, anything
-- else for all of them.
CREATE OR REPLACE FUNCTION ledger.counts(dimension int, quantity int) RETURNS int LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$ SELECT CASE dimension WHEN ledger.dimension('document') THEN 1 ELSE quantity END $$;

-- The outcome of a hold that is over the limit of a dimension of which the buyer had used seats. It says both, so that
-- a repeated request, which finds the recorded outcome, gets the same answer. stock.OutcomeLimit is the same.
CREATE OR REPLACE FUNCTION ledger.over_limit(dimension int, used bigint) RETURNS smallint LANGUAGE sql
    IMMUTABLE PARALLEL SAFE AS $$
    SELECT (CASE WHEN dimension <= 3 THEN 100 + 10000 * (dimension - 1) + least(used, 9999)
        ELSE 30100 + 100 * (dimension - 4) + least(used, 99) END)::smallint
$$;
