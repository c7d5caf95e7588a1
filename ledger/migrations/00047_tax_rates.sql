-- +goose NO TRANSACTION
-- +goose Up
-- Tax rates of prices and order lines. A sale continues meanwhile: each statement locks one table briefly, and may run
-- again after a failure.
-- +goose StatementBegin
SET LOCAL lock_timeout = '500ms';
ALTER TABLE ledger.price_tiers
    ADD COLUMN IF NOT EXISTS tax_rate int,
    ADD COLUMN IF NOT EXISTS fee_tax_rate int,
    ADD COLUMN IF NOT EXISTS fee_tax bigint,
    ADD COLUMN IF NOT EXISTS tax_included boolean,
    DROP CONSTRAINT IF EXISTS price_tiers_rates,
    ADD CONSTRAINT price_tiers_rates CHECK (num_nulls(tax_rate, fee_tax_rate, fee_tax, tax_included) IN (0, 4)
        AND tax_rate BETWEEN 0 AND 100000 AND fee_tax_rate BETWEEN 0 AND 100000 AND fee_tax BETWEEN 0 AND tax)
        NOT VALID;
COMMENT ON COLUMN ledger.price_tiers.tax_rate IS
    'Tax rate of the face value, in thousandths of a percent (19 % is 19000). Null if the price has only a tax amount.';
COMMENT ON COLUMN ledger.price_tiers.fee_tax_rate IS 'Tax rate of the fee, in the unit of tax_rate.';
COMMENT ON COLUMN ledger.price_tiers.fee_tax IS 'The part of tax that is on the fee. Null without a rate.';
COMMENT ON COLUMN ledger.price_tiers.tax_included IS
    'Whether the organiser set gross amounts, which discounts then reduce. face and fee are net either way.';
-- +goose StatementEnd

-- +goose StatementBegin
SET LOCAL lock_timeout = '500ms';
ALTER TABLE ledger.order_lines
    ADD COLUMN IF NOT EXISTS tax_rate int,
    ADD COLUMN IF NOT EXISTS fee_tax_rate int,
    ADD COLUMN IF NOT EXISTS fee_tax bigint,
    ADD COLUMN IF NOT EXISTS list_face bigint,
    ADD COLUMN IF NOT EXISTS list_fee bigint,
    ADD COLUMN IF NOT EXISTS list_tax bigint;
COMMENT ON COLUMN ledger.order_lines.tax_rate IS
    'Tax rate of the face value, in thousandths of a percent (19 % is 19000). Null if the price had only a tax amount.';
COMMENT ON COLUMN ledger.order_lines.fee_tax_rate IS 'Tax rate of the fee, in the unit of tax_rate.';
COMMENT ON COLUMN ledger.order_lines.fee_tax IS 'The part of tax that is on the fee. Null without a rate.';
COMMENT ON COLUMN ledger.order_lines.list_face IS
    'Net face value before a discount or a box office waiver. Null if there was none, or it was not recorded.';
COMMENT ON COLUMN ledger.order_lines.list_fee IS 'Net fee before the discount or waiver; null with list_face.';
COMMENT ON COLUMN ledger.order_lines.list_tax IS 'Tax before the discount or waiver; null with list_face.';
-- +goose StatementEnd

CREATE OR REPLACE VIEW ledger.v_line_taxes AS
SELECT l.order_id, l.seat, l.refund, CASE WHEN l.tax_rate IS NULL THEN 'both' ELSE 'face' END::text AS component,
       l.tax_rate AS rate, (l.face + CASE WHEN l.tax_rate IS NULL THEN l.fee ELSE 0 END)::bigint AS net,
       (l.tax - CASE WHEN l.tax_rate IS NULL THEN 0 ELSE l.fee_tax END)::bigint AS tax,
       coalesce('2300:' || trim_scale(l.tax_rate * 0.001), '2300')::text AS account
  FROM ledger.order_lines l
UNION ALL
SELECT l.order_id, l.seat, l.refund, 'fee', l.fee_tax_rate, l.fee, l.fee_tax,
       '2300:' || trim_scale(l.fee_tax_rate * 0.001)
  FROM ledger.order_lines l WHERE l.tax_rate IS NOT NULL AND l.fee + l.fee_tax <> 0;

COMMENT ON VIEW ledger.v_line_taxes IS
    'Order lines by tax rate. A line with a rate has a row for its face value, and one for its fee if it has one.';
COMMENT ON COLUMN ledger.v_line_taxes.order_id IS 'The order of the line.';
COMMENT ON COLUMN ledger.v_line_taxes.seat IS 'The seat or unit of the line.';
COMMENT ON COLUMN ledger.v_line_taxes.refund IS 'The refund or dispute that ended the line, if any.';
COMMENT ON COLUMN ledger.v_line_taxes.component IS 'face, fee, or both for a line that has only a tax amount.';
COMMENT ON COLUMN ledger.v_line_taxes.rate IS 'Thousandths of a percent. Null if the line has only a tax amount.';
COMMENT ON COLUMN ledger.v_line_taxes.net IS 'The net amount, in minor units of the currency of the order.';
COMMENT ON COLUMN ledger.v_line_taxes.tax IS 'The tax on net, in the same unit.';
COMMENT ON COLUMN ledger.v_line_taxes.account IS 'The tax account: 2300, or 2300:PERCENT for a rate.';

GRANT SELECT ON ledger.v_line_taxes TO ledger_stockd, ledger_checkout, ledger_finance, ledger_closer, ledger_audit;

-- +goose Down
-- +goose StatementBegin
DO $$
BEGIN
    RAISE EXCEPTION 'a ledger is not migrated down: restore a backup of it instead (docs/operate.md)';
END $$;
-- +goose StatementEnd
