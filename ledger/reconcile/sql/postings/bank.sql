-- payout:ID, deposit:ID and invoice-payment:ID are bank transfers that staff have recorded.
SELECT 'payout:' || p.id, 1, '2200:' || p.organiser, '1000', p.currency, p.amount, NULL::uuid, NULL::bigint, p.paid_at
  FROM ledger.payouts p
UNION ALL
SELECT e.kind || e.id, 1, '1000', '1100:desk', e.currency, e.amount, NULL, t.id, e.at
  FROM (SELECT 'deposit:' AS kind, id, currency, amount, reverses, at FROM ledger.desk_deposits
        UNION ALL
        SELECT 'invoice-payment:', id, currency, amount, reverses, at FROM ledger.desk_invoice_payments) e
  LEFT JOIN ledger.transfers t ON t.source = e.kind || e.reverses AND t.leg = 1
