-- Seller profiles. Versions are only added.

-- Returns the newest version of an organiser's profile in the range (after, up_to].
-- name: SellerGet :one
SELECT s.version, s.terms_since, s.created_at, s.name, s.address, s.email, s.sender_name, s.colour, s.pages,
       s.consent_required, coalesce(l.body, '')::bytea AS logo
  FROM ledger.sellers s LEFT JOIN ledger.seller_logos l ON l.digest = s.logo
 WHERE s.organiser = @organiser AND s.version > @after AND s.version <= @up_to
 ORDER BY s.version DESC LIMIT 1;

-- Inserts no version if the number is taken.
-- name: SellerInsert :execrows
WITH logo AS (
    INSERT INTO ledger.seller_logos(digest, body) SELECT @logo_digest::text, @logo::bytea WHERE @logo_digest::text <> ''
    ON CONFLICT DO NOTHING)
INSERT INTO ledger.sellers(organiser, version, terms_since, created_at, name, address, email, sender_name, colour, logo,
    pages, consent_required)
VALUES (@organiser, @version, @terms_since, @created_at, @name, @address, @email, @sender_name, @colour,
    nullif(@logo_digest::text, ''), @pages, @consent_required)
ON CONFLICT DO NOTHING;
