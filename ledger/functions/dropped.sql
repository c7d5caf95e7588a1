-- Functions that neither this version nor the last release calls. Migrations or earlier function sets have created them.
DROP FUNCTION IF EXISTS ledger.event_postpone, ledger.event_move, ledger.settlement_take;
