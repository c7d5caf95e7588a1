SELECT format('settlement_entries %s %s take %s', e.provider, e.balance_txn, e.take), NULL::uuid, x.problem, e.currency,
       ARRAY[e.gross, e.fee, e.net]
  FROM ledger.settlement_entries e
  LEFT JOIN ledger.settlement_files f ON f.id = e.file
  LEFT JOIN ledger.settlement_withdrawals w ON w.file = e.file
  LEFT JOIN ledger.settlement_ended z ON (z.provider, z.balance_txn, z.take) = (e.provider, e.balance_txn, e.take)
  LEFT JOIN ledger.settlement_entries n ON (n.provider, n.balance_txn, n.take) = (e.provider, e.balance_txn, e.take + 1)
  LEFT JOIN ledger.settlement_files g ON g.id = n.file,
       LATERAL (SELECT CASE
           WHEN f.provider IS DISTINCT FROM e.provider THEN 'its provider has no file ' || e.file
           WHEN e.net <> e.gross - e.fee THEN '{} less a fee of {} is not {}'
           WHEN (e.sold_currency IS NULL) <> (e.sold_gross IS NULL) THEN 'its currency conversion is incomplete'
           WHEN z.take IS NULL AND (w.file IS NOT NULL OR n.take IS NOT NULL)
               THEN format('it still counts, although file %s was withdrawn or a later entry replaces it', e.file)
           WHEN z.take IS NOT NULL AND w.file IS NULL AND n.take IS NULL
               THEN format('it no longer counts, although file %s was not withdrawn', e.file)
           WHEN n.take IS NULL OR w.withdrawn_at < g.imported_at THEN NULL
           WHEN NOT EXISTS (SELECT FROM ledger.settlement_repeats r
               WHERE r.balance_txn = e.balance_txn AND r.file IN (e.file, n.file))
               THEN format('file %s imported it again, although file %s was not withdrawn then', n.file, e.file)
           WHEN (e.category, e.provider_ref, e.gross, e.fee, e.currency)
                   IS DISTINCT FROM (n.category, n.provider_ref, n.gross, n.fee, n.currency)
               THEN format('it contradicts its next entry, which moved it to file %s', n.file) END) x(problem)
 WHERE x.problem IS NOT NULL
UNION ALL
SELECT format('settlement_ended %s %s take %s', z.provider, z.balance_txn, z.take), NULL, 'there is no such entry',
       NULL, NULL
  FROM ledger.settlement_ended z WHERE NOT EXISTS (SELECT FROM ledger.settlement_entries e
       WHERE (z.provider, z.balance_txn, z.take) = (e.provider, e.balance_txn, e.take))
UNION ALL
SELECT 'settlement_withdrawals file ' || w.file, NULL, 'there is no such file', NULL, NULL
  FROM ledger.settlement_withdrawals w WHERE NOT EXISTS (SELECT FROM ledger.settlement_files f WHERE f.id = w.file)
