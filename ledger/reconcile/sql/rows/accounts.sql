SELECT DISTINCT 'account ' || u.account, NULL::uuid, 'it has postings in ' || t.currency || ', but does not exist',
       NULL::text, NULL::bigint[]
  FROM (SELECT debit, credit, currency FROM ledger.transfers GROUP BY 1, 2, 3) t,
       LATERAL (VALUES (t.debit), (t.credit)) u(account)
 WHERE NOT EXISTS (SELECT FROM ledger.accounts a WHERE a.account = u.account AND a.currency = t.currency)
