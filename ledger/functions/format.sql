-- Format levels. ledger.identity has the level that is written, and all readers accept every level.
--   1: the format of the first releases.
--   2: a hold's row contains its idempotency key, and its area units until they are pinned.
-- Only ledger.flush depends on the level; see v_compact there.

-- Denies a session to a node that cannot read the ledger's format.
CREATE OR REPLACE FUNCTION ledger.check_session_format() RETURNS trigger LANGUAGE plpgsql AS $$
DECLARE
    v_level int := (SELECT i.format_level FROM ledger.identity i WHERE i.one);
BEGIN
    IF NEW.format_level < v_level THEN
        RAISE EXCEPTION 'the ledger has format level %, but node % supports only level %: upgrade stockd on that node',
            v_level, NEW.node, NEW.format_level;
    END IF;
    RETURN NEW;
END $$;
CREATE OR REPLACE TRIGGER reads_format BEFORE INSERT ON ledger.sess FOR EACH ROW
    EXECUTE FUNCTION ledger.check_session_format();
