-- Helpers that are shared by tables and connections.

-- Returns the system identifier and the timeline, which changes with a promotion or a point-in-time restore. Returns ''
-- if the server does not permit or support these functions, as on some managed services.
CREATE OR REPLACE FUNCTION ledger.server_identity() RETURNS text LANGUAGE plpgsql STABLE AS $$
BEGIN
    RETURN (SELECT c.system_identifier || '/' || substr(pg_walfile_name(pg_current_wal_lsn()), 1, 8)
        FROM pg_control_system() c);
EXCEPTION
    WHEN insufficient_resources THEN RAISE;
    WHEN OTHERS THEN RETURN '';
END $$;

CREATE OR REPLACE FUNCTION ledger.forbid_mutation() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    RAISE EXCEPTION 'ledger: % on the append-only table %.% is forbidden', TG_OP, TG_TABLE_SCHEMA, TG_TABLE_NAME
        USING ERRCODE = 'integrity_constraint_violation';
END $$;
