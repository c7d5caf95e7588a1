-- The audit log.

-- Returns the event of an audit subject that is an event, order, hold or ticket ID, and 0 for any other subject.
CREATE OR REPLACE FUNCTION ledger.subject_event(p_subject text) RETURNS int LANGUAGE plpgsql STABLE AS $$
DECLARE
    v_id uuid;
    v_event int;
BEGIN
    -- Checks for an underscore and a UUID at the end. A regular expression would cost more than the lookup.
    IF p_subject NOT LIKE '%!_________-____-____-____-____________' ESCAPE '!'
        OR translate(right(p_subject, 36), '0123456789abcdef', '') <> '----' THEN RETURN 0; END IF;
    v_id := right(p_subject, 36);
    CASE left(p_subject, -37)
        WHEN 'evt' THEN SELECT e.id INTO v_event FROM ledger.events e WHERE e.uid = v_id;
        WHEN 'ord' THEN SELECT o.event INTO v_event FROM ledger.orders o WHERE o.id = v_id;
        WHEN 'tkt' THEN SELECT t.event INTO v_event FROM ledger.tickets t WHERE t.id = v_id;
        WHEN 'hold' THEN SELECT h.event INTO v_event FROM ledger.holds h WHERE h.id = v_id;
        ELSE NULL;
    END CASE;
    RETURN coalesce(v_event, 0);
END $$;
