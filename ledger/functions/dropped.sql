-- Functions that neither this version nor the last release calls. Earlier ones have created them.
DROP FUNCTION IF EXISTS ledger.event_postpone, ledger.event_move, ledger.settlement_take;
