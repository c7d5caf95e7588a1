-- The audit log.

-- Returns the event of an audit subject that is an event, order, hold or ticket ID, and 0 for any other subject.
CREATE OR REPLACE FUNCTION ledger.subject_event(p_subject text) RETURNS int LANGUAGE sql STABLE AS $$
    SELECT coalesce(CASE
        WHEN p_subject !~ '^[a-z]+_[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$' THEN NULL
        WHEN p_subject LIKE 'evt\_%' THEN (SELECT e.id FROM ledger.events e WHERE e.uid = substr(p_subject, 5)::uuid)
        WHEN p_subject LIKE 'ord\_%' THEN (SELECT o.event FROM ledger.orders o WHERE o.id = substr(p_subject, 5)::uuid)
        WHEN p_subject LIKE 'tkt\_%' THEN (SELECT t.event FROM ledger.tickets t WHERE t.id = substr(p_subject, 5)::uuid)
        WHEN p_subject LIKE 'hold\_%' THEN (SELECT h.event FROM ledger.holds h WHERE h.id = substr(p_subject, 6)::uuid)
    END, 0)
$$;
