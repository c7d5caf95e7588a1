-- Ownership of waiting rooms.

-- Determines the owner of a room before an event of p_organiser ('': the operator) is attached, and locks the room's
-- row. The first event claims a room, but only the operator's key claims one that an edge already serves. The
-- operator's key also ends the unconfirmed claim of another organiser, so claiming a name in advance gains nothing.
CREATE OR REPLACE FUNCTION ledger.room_claim(p_room text, p_organiser text, p_by_operator boolean) RETURNS void
    LANGUAGE sql AS $$
    INSERT INTO ledger.room_access AS a (room, organiser)
    VALUES (p_room, CASE WHEN EXISTS (SELECT 1 FROM ledger.events e WHERE e.room = p_room) THEN ''
                         WHEN p_by_operator OR NOT EXISTS (SELECT 1 FROM ledger.rooms r WHERE r.room = p_room)
                             THEN p_organiser
                         ELSE '' END)
        ON CONFLICT (room) DO UPDATE SET organiser = ''
        WHERE p_by_operator AND NOT a.assigned AND a.organiser NOT IN ('', p_organiser)
$$;

-- Claims the room if the writer has not called room_claim. An organiser's event then counts as created with the
-- organiser's key.
CREATE OR REPLACE FUNCTION ledger.claim_event_room() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    PERFORM ledger.room_claim(NEW.room, coalesce(NEW.organiser, ''), NEW.organiser IS NULL);
    RETURN NEW;
END $$;
CREATE OR REPLACE TRIGGER claim_room BEFORE INSERT ON ledger.events FOR EACH ROW
    WHEN (NEW.room <> '') EXECUTE FUNCTION ledger.claim_event_room();
