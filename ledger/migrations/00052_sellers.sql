-- +goose Up
CREATE TABLE ledger.seller_logos (
    digest text PRIMARY KEY,
    body   bytea NOT NULL
);

CREATE TABLE ledger.sellers (
    organiser        text NOT NULL,
    version          int NOT NULL CHECK (version > 0),
    terms_since      int NOT NULL CHECK (terms_since BETWEEN 1 AND version),
    created_at       timestamptz NOT NULL,
    name             text NOT NULL,
    address          text NOT NULL,
    email            text NOT NULL,
    sender_name      text NOT NULL,
    colour           text NOT NULL CHECK (colour ~ '^(#[0-9a-f]{6})?$'),
    logo             text REFERENCES ledger.seller_logos,
    pages            jsonb NOT NULL,
    consent_required boolean NOT NULL,
    PRIMARY KEY (organiser, version)
);

CREATE TRIGGER append_only BEFORE UPDATE OR DELETE OR TRUNCATE ON ledger.seller_logos
    FOR EACH STATEMENT EXECUTE FUNCTION ledger.forbid_mutation();
CREATE TRIGGER append_only BEFORE UPDATE OR DELETE OR TRUNCATE ON ledger.sellers
    FOR EACH STATEMENT EXECUTE FUNCTION ledger.forbid_mutation();

COMMENT ON TABLE ledger.seller_logos IS 'The logos of sellers. Versions of a profile share a logo that did not change.';
COMMENT ON COLUMN ledger.seller_logos.digest IS 'A hash of the image.';
COMMENT ON COLUMN ledger.seller_logos.body IS 'The image, as PNG or JPEG.';

COMMENT ON TABLE ledger.sellers IS 'Each version of an organiser''s public seller profile. The highest is current.';
COMMENT ON COLUMN ledger.sellers.organiser IS 'The organiser (events.organiser); empty for the operator.';
COMMENT ON COLUMN ledger.sellers.version IS 'The number of the version, from 1.';
COMMENT ON COLUMN ledger.sellers.terms_since IS
    'The first version since which the name, the terms and the privacy notice are unchanged.';
COMMENT ON COLUMN ledger.sellers.created_at IS 'When the version was saved.';
COMMENT ON COLUMN ledger.sellers.name IS 'The seller''s legal name.';
COMMENT ON COLUMN ledger.sellers.address IS 'The postal address, on several lines; may be empty.';
COMMENT ON COLUMN ledger.sellers.email IS 'The e-mail address for buyers'' questions; may be empty.';
COMMENT ON COLUMN ledger.sellers.sender_name IS 'The display name in the From header of mails; may be empty.';
COMMENT ON COLUMN ledger.sellers.colour IS 'The brand colour as #rrggbb; may be empty.';
COMMENT ON COLUMN ledger.sellers.logo IS 'The logo (seller_logos.digest), or null.';
COMMENT ON COLUMN ledger.sellers.pages IS 'The terms, privacy notice and imprint, each with a text or a url.';
COMMENT ON COLUMN ledger.sellers.consent_required IS 'Whether the API rejects a buyer''s order without consent.';

GRANT SELECT ON ledger.sellers, ledger.seller_logos
    TO ledger_stockd, ledger_checkout, ledger_finance, ledger_closer, ledger_audit;
GRANT INSERT ON ledger.sellers, ledger.seller_logos TO ledger_stockd;

-- Every purchase inserts a contact, so its consent needs no further row or commit. No role may update these columns.
-- The lock is taken last, so that a running sale waits only for the commit.
SET LOCAL lock_timeout = '500ms';
ALTER TABLE ledger.contacts ADD COLUMN consent_version int, ADD COLUMN consent_at timestamptz;
COMMENT ON COLUMN ledger.contacts.consent_version IS
    'The version of the seller''s profile that the buyer accepted (sellers.version), or null. Erasure keeps it.';
COMMENT ON COLUMN ledger.contacts.consent_at IS 'When the buyer accepted it, or null.';

-- +goose Down
-- +goose StatementBegin
DO $$
BEGIN
    RAISE EXCEPTION 'a ledger is not migrated down: restore a backup of it instead (docs/operate.md)';
END $$;
-- +goose StatementEnd
