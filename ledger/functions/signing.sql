-- Assigns rows other than postings to the business day whose signature covers them.

-- Timestamps cannot decide the day, because nodes set them and transactions commit out of order. This trigger also runs
-- for the inserts of older nodes. It takes no lock: the closer instead waits for the transactions that were writing to
-- these tables when the day closed. It runs with the owner's rights because ledger_stockd cannot read business days.
CREATE OR REPLACE FUNCTION ledger.set_signing_day() RETURNS trigger
LANGUAGE plpgsql SECURITY DEFINER SET search_path = ledger, pg_temp AS $$
BEGIN
    IF current_setting('transaction_isolation') = 'read committed' THEN
        SELECT d.day INTO NEW.signing_day FROM ledger.business_days d WHERE d.closed_at IS NULL;
    ELSE
        NEW.signing_day := ledger.open_day(); -- its lock fails if the day has closed since the snapshot
    END IF;
    RETURN NEW;
END $$;
REVOKE EXECUTE ON FUNCTION ledger.set_signing_day FROM PUBLIC;

CREATE OR REPLACE TRIGGER signing_day BEFORE INSERT ON ledger.invoices
    FOR EACH ROW EXECUTE FUNCTION ledger.set_signing_day();
CREATE OR REPLACE TRIGGER signing_day BEFORE INSERT ON ledger.payouts
    FOR EACH ROW EXECUTE FUNCTION ledger.set_signing_day();
CREATE OR REPLACE TRIGGER signing_day BEFORE INSERT ON ledger.desk_payments
    FOR EACH ROW EXECUTE FUNCTION ledger.set_signing_day();
CREATE OR REPLACE TRIGGER signing_day BEFORE INSERT ON ledger.audit_log
    FOR EACH ROW EXECUTE FUNCTION ledger.set_signing_day();
