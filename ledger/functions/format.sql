-- Format levels. ledger.identity has the level that is written, and all readers accept every level.
--   1: the format of the first releases.
--   2: a hold's row contains its idempotency key, and its area units until they are pinned. Features that
--      older nodes would mishandle are available; they call ledger.require_format.
-- Of the writers, only ledger.flush depends on the level; see v_compact there.

-- Raises an error if the ledger's format level is lower. Package ledger maps its SQLSTATE to ErrNotFinalized.
CREATE OR REPLACE FUNCTION ledger.require_format(p_level int) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    IF (SELECT i.format_level FROM ledger.identity i WHERE i.one) < p_level THEN
        RAISE EXCEPTION 'this feature needs format level %', p_level USING ERRCODE = '55F01';
    END IF;
END $$;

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
