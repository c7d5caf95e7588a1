-- Guards that enforce the halt outside the flush.

-- Package ledger maps this SQLSTATE to ErrHalted. Older nodes treat all of class 55 as a temporary failure.
CREATE OR REPLACE FUNCTION ledger.raise_halted() RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    RAISE EXCEPTION 'sales are halted because the ledger has lost commits' USING ERRCODE = '55H01';
END $$;

-- Each function that sells, signs a ticket, assigns an invoice number or decides about money calls this first.
CREATE OR REPLACE FUNCTION ledger.reject_if_halted() RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    IF ledger.halted() THEN PERFORM ledger.raise_halted(); END IF;
END $$;

CREATE OR REPLACE FUNCTION ledger.moves_money(p_topic text) RETURNS boolean LANGUAGE sql IMMUTABLE PARALLEL SAFE AS $$
    SELECT p_topic IN ('void', 'refund', 'orphan')
$$;

-- Nodes lease mails and provider calls with a plain UPDATE. During a halt this trigger skips the row, which stops older
-- nodes too.
CREATE OR REPLACE FUNCTION ledger.skip_if_halted() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    IF ledger.halted() THEN RETURN NULL; END IF;
    RETURN NEW;
END $$;
CREATE OR REPLACE TRIGGER halt BEFORE UPDATE OF attempts ON ledger.outbox FOR EACH ROW
    WHEN (NEW.attempts > OLD.attempts AND ledger.moves_money(NEW.topic)) EXECUTE FUNCTION ledger.skip_if_halted();
CREATE OR REPLACE TRIGGER halt BEFORE UPDATE OF tries ON ledger.mails FOR EACH ROW
    WHEN (NEW.tries > OLD.tries) EXECUTE FUNCTION ledger.skip_if_halted();
