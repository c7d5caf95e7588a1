-- +goose Up
-- Comments on the money and stock tables, for SQL tools. COMMENT does not block reads or writes.

COMMENT ON TABLE ledger.accounts IS
    'The accounts that have been posted to, one row per currency. See v_accounts for their names.';
COMMENT ON COLUMN ledger.accounts.currency IS 'ISO 4217 currency code.';
COMMENT ON COLUMN ledger.accounts.account IS
    'The account number, followed by a colon and a provider, organiser, event number or tax rate if it has one.';
COMMENT ON COLUMN ledger.accounts.name IS 'The account number without its suffix. v_accounts has the readable name.';

COMMENT ON TABLE ledger.transfers IS
    'Postings. Each row debits one account and credits another with the same amount. Append-only. See v_postings.';
COMMENT ON COLUMN ledger.transfers.currency IS 'ISO 4217 currency code.';
COMMENT ON COLUMN ledger.transfers.recorded_at IS 'When the row was written, by the clock of the database.';
COMMENT ON COLUMN ledger.transfers.id IS 'The posting''s number. Numbers ascend, and may have gaps.';
COMMENT ON COLUMN ledger.transfers.source IS
    'The cause, as KIND:ID. Kinds include order, reversal, payment_event, refund, dispute, event, payout and settlement.';
COMMENT ON COLUMN ledger.transfers.leg IS
    'Distinguishes the postings of one source. Each source and leg is posted once.';
COMMENT ON COLUMN ledger.transfers.debit IS 'The account that is debited.';
COMMENT ON COLUMN ledger.transfers.credit IS 'The account that is credited.';
COMMENT ON COLUMN ledger.transfers.amount IS 'The amount in minor units. Always positive.';
COMMENT ON COLUMN ledger.transfers.order_id IS 'The order that the posting concerns, or null.';
COMMENT ON COLUMN ledger.transfers.day IS 'The business day that was open when it was posted.';
COMMENT ON COLUMN ledger.transfers.effective_at IS 'When the cause took place.';
COMMENT ON COLUMN ledger.transfers.reverses IS 'The posting that this one cancels, or null.';

COMMENT ON TABLE ledger.business_days IS 'The days to which postings belong. Exactly one is open.';
COMMENT ON COLUMN ledger.business_days.day IS 'The date of the business day.';
COMMENT ON COLUMN ledger.business_days.opened_at IS 'When the day was opened.';
COMMENT ON COLUMN ledger.business_days.closed_at IS 'When the day was closed; null for the open day.';

COMMENT ON TABLE ledger.business_day_ends IS
    'The settings for the end of a business day. Days before the first row end at midnight UTC.';
COMMENT ON COLUMN ledger.business_day_ends.id IS
    'Ascending number. Of two rows with the same first day, the later one applies.';
COMMENT ON COLUMN ledger.business_day_ends.first_day IS 'The first business day to which the setting applies.';
COMMENT ON COLUMN ledger.business_day_ends.time_zone IS 'IANA time zone name.';
COMMENT ON COLUMN ledger.business_day_ends.ends_at IS
    'The local time at which a day ends. A time before noon is on the next morning.';
COMMENT ON COLUMN ledger.business_day_ends.set_by IS 'The staff member who changed the setting.';
COMMENT ON COLUMN ledger.business_day_ends.set_at IS 'When the setting was changed.';

COMMENT ON TABLE ledger.day_closings IS 'The signed business days. Append-only.';
COMMENT ON COLUMN ledger.day_closings.day IS 'The business day.';
COMMENT ON COLUMN ledger.day_closings.transfers IS 'The number of postings of this day.';
COMMENT ON COLUMN ledger.day_closings.tree_size IS 'The number of postings of this day and all earlier days.';
COMMENT ON COLUMN ledger.day_closings.tree_root IS 'The root hash of the Merkle tree over those postings.';
COMMENT ON COLUMN ledger.day_closings.breaks IS 'The number of discrepancies that reconciliation found at signing.';
COMMENT ON COLUMN ledger.day_closings.accepted IS 'The reason for signing despite discrepancies.';
COMMENT ON COLUMN ledger.day_closings.report IS 'The reconciliation report at signing.';
COMMENT ON COLUMN ledger.day_closings.checkpoint IS 'The signed checkpoint, in the signed note format.';
COMMENT ON COLUMN ledger.day_closings.signed_by IS 'The staff member who signed the day.';
COMMENT ON COLUMN ledger.day_closings.signed_at IS 'When the day was signed.';

COMMENT ON TABLE ledger.day_closing_parts IS 'The head of each partition''s stock journal when a day was signed.';
COMMENT ON COLUMN ledger.day_closing_parts.day IS 'The business day.';
COMMENT ON COLUMN ledger.day_closing_parts.part IS 'The partition, which is the unit of ownership among nodes.';
COMMENT ON COLUMN ledger.day_closing_parts.seq IS 'The sequence number of the partition''s last flush.';
COMMENT ON COLUMN ledger.day_closing_parts.head IS 'The hash of that flush; see flush_batches.hash.';

COMMENT ON TABLE ledger.account_day_balances IS
    'Each account''s balance on each signed day. Debit balances are positive.';
COMMENT ON COLUMN ledger.account_day_balances.day IS 'The business day.';
COMMENT ON COLUMN ledger.account_day_balances.currency IS 'ISO 4217 currency code.';
COMMENT ON COLUMN ledger.account_day_balances.account IS 'The account; see v_accounts.';
COMMENT ON COLUMN ledger.account_day_balances.opening IS 'The balance before the day, in minor units.';
COMMENT ON COLUMN ledger.account_day_balances.debits IS 'The day''s debits, in minor units.';
COMMENT ON COLUMN ledger.account_day_balances.credits IS 'The day''s credits, in minor units.';
COMMENT ON COLUMN ledger.account_day_balances.closing IS 'opening + debits - credits, in minor units.';

COMMENT ON TABLE ledger.merkle_hashes IS
    'The RFC 6962 Merkle tree over the postings of signed days, ordered by day and ID.';
COMMENT ON COLUMN ledger.merkle_hashes.idx IS 'The storage index, as golang.org/x/mod/sumdb/tlog defines it.';
COMMENT ON COLUMN ledger.merkle_hashes.hash IS 'The SHA-256 hash of a leaf or subtree.';

COMMENT ON TABLE ledger.audit_log IS
    'The actions of staff and commands. Append-only, except that an erasure removes the reason of a refund.';
COMMENT ON COLUMN ledger.audit_log.id IS 'The entry''s number. Numbers ascend, and may have gaps.';
COMMENT ON COLUMN ledger.audit_log.at IS 'When the action was recorded.';
COMMENT ON COLUMN ledger.audit_log.actor IS 'The staff member or program that acted.';
COMMENT ON COLUMN ledger.audit_log.action IS 'The kind of action, such as event.change.';
COMMENT ON COLUMN ledger.audit_log.subject IS 'What was acted on: a name, or an ID with a prefix such as evt_ or ord_.';
COMMENT ON COLUMN ledger.audit_log.detail IS
    'A JSON object with the API key''s name and the details of the action, or null.';
COMMENT ON COLUMN ledger.audit_log.from_addr IS 'The caller''s IP address, if known.';
COMMENT ON COLUMN ledger.audit_log.event IS
    'The subject''s event (events.id); 0 for none; null in rows that older versions wrote.';

COMMENT ON TABLE ledger.order_states IS 'The names of the order states.';
COMMENT ON COLUMN ledger.order_states.state IS 'The code that orders and order_events store.';
COMMENT ON COLUMN ledger.order_states.name IS 'The name of the state, as in the API.';

COMMENT ON TABLE ledger.order_transitions IS 'The state changes that an order may make.';
COMMENT ON COLUMN ledger.order_transitions.from_state IS 'The state before; see order_states.';
COMMENT ON COLUMN ledger.order_transitions.event IS 'The cause of the change, such as pay_ok. Not an event on sale.';
COMMENT ON COLUMN ledger.order_transitions.to_state IS 'The state after; see order_states.';

COMMENT ON TABLE ledger.orders IS
    'Orders, paid or not. The reporting roles cannot read client_ip; v_orders has no such restriction.';
COMMENT ON COLUMN ledger.orders.event IS 'The event (events.id).';
COMMENT ON COLUMN ledger.orders.currency IS 'ISO 4217 currency code.';
COMMENT ON COLUMN ledger.orders.created_at IS 'When the row was created.';
COMMENT ON COLUMN ledger.orders.updated_at IS 'When the row last changed.';
COMMENT ON COLUMN ledger.orders.id IS 'The order''s ID. The API adds the prefix ord_.';
COMMENT ON COLUMN ledger.orders.hold IS 'The hold that reserves the order''s seats.';
COMMENT ON COLUMN ledger.orders.state IS
    '1 pending_payment, 2 paying, 3 paid, 4 issued, 5 expired, 6 cancelled, 7 refunding, 8 refunded, 9 disputed, 10 stuck.';
COMMENT ON COLUMN ledger.orders.ver IS 'The version of the order''s latest row in order_events.';
COMMENT ON COLUMN ledger.orders.attempt IS 'The number of the latest payment attempt; 0 before the first.';
COMMENT ON COLUMN ledger.orders.buyer_ref IS 'A pseudonym of the buyer. An erasure removes it.';
COMMENT ON COLUMN ledger.orders.total IS
    'The sum of face, fee and tax of all lines, in minor units. Refunds do not reduce it.';
COMMENT ON COLUMN ledger.orders.hold_until IS 'The hold''s deadline when the order was opened, for information only.';
COMMENT ON COLUMN ledger.orders.paying_until IS 'The deadline of the payment attempt in progress, or null.';
COMMENT ON COLUMN ledger.orders.ask_at IS 'For a stuck order, when its provider is queried next.';
COMMENT ON COLUMN ledger.orders.client_ip IS 'The buyer''s IP address, until its retention period ends.';
COMMENT ON COLUMN ledger.orders.reference IS 'The shop''s own reference, or null.';
COMMENT ON COLUMN ledger.orders.metadata IS 'The shop''s own data, a JSON object of strings, or null.';

COMMENT ON TABLE ledger.order_lines IS
    'One row per ticket or item of an order. The buyer pays face + fee + tax. See v_ticket_lines.';
COMMENT ON COLUMN ledger.order_lines.order_id IS 'The order (orders.id).';
COMMENT ON COLUMN ledger.order_lines.seat IS 'The seat or unit; see seats.seat.';
COMMENT ON COLUMN ledger.order_lines.type IS 'The ticket type; see price_tiers.';
COMMENT ON COLUMN ledger.order_lines.face IS 'The face value without tax, after any discount, in minor units.';
COMMENT ON COLUMN ledger.order_lines.fee IS 'The fee without tax, in minor units.';
COMMENT ON COLUMN ledger.order_lines.tax IS 'The tax on face value and fee, in minor units.';
COMMENT ON COLUMN ledger.order_lines.refund IS
    'The refund or lost dispute that ended the line; null if the line is in force.';

COMMENT ON TABLE ledger.order_events IS 'The history of each order''s state. Append-only.';
COMMENT ON COLUMN ledger.order_events.order_id IS 'The order (orders.id).';
COMMENT ON COLUMN ledger.order_events.ver IS 'The order''s version after the change, starting at 1.';
COMMENT ON COLUMN ledger.order_events.prev_ver IS 'The version before the change; null for the first row.';
COMMENT ON COLUMN ledger.order_events.from_state IS 'The state before; see order_states. 0 for the first row.';
COMMENT ON COLUMN ledger.order_events.to_state IS 'The state after; see order_states.';
COMMENT ON COLUMN ledger.order_events.event IS 'The cause of the change, such as pay_ok. Not an event on sale.';
COMMENT ON COLUMN ledger.order_events.attempt IS 'The order''s payment attempt at the time; 0 before the first.';
COMMENT ON COLUMN ledger.order_events.reason IS 'The reason for the change; may be empty.';
COMMENT ON COLUMN ledger.order_events.at IS 'When the state changed.';

COMMENT ON TABLE ledger.payments IS 'One row per payment attempt and provider.';
COMMENT ON COLUMN ledger.payments.order_id IS 'The order (orders.id).';
COMMENT ON COLUMN ledger.payments.provider IS
    'The payment provider, such as stripe; desk for the box office, and free for orders without a price.';
COMMENT ON COLUMN ledger.payments.provider_ref IS 'The provider''s reference of the payment.';
COMMENT ON COLUMN ledger.payments.currency IS 'ISO 4217 currency code.';
COMMENT ON COLUMN ledger.payments.created_at IS 'When the row was created.';
COMMENT ON COLUMN ledger.payments.updated_at IS 'When the row last changed.';
COMMENT ON COLUMN ledger.payments.id IS 'The payment''s ID.';
COMMENT ON COLUMN ledger.payments.attempt IS 'The order''s payment attempt, starting at 1.';
COMMENT ON COLUMN ledger.payments.pay_url IS 'The page on which the buyer pays; may be empty.';
COMMENT ON COLUMN ledger.payments.key IS 'Identifies the request that started the payment, so that a retry finds it.';
COMMENT ON COLUMN ledger.payments.amount IS 'The amount requested, in minor units.';
COMMENT ON COLUMN ledger.payments.state IS 'created, authorized, captured, failed, voided or refunded.';
COMMENT ON COLUMN ledger.payments.placed IS 'Whether this payment pays its order. At most one per order does.';
COMMENT ON COLUMN ledger.payments.captured IS 'The amount collected, in minor units.';
COMMENT ON COLUMN ledger.payments.refunded IS 'The amount refunded, in minor units.';
COMMENT ON COLUMN ledger.payments.external IS
    'Whether the shop took the payment at its own provider and reported the outcome.';

COMMENT ON TABLE ledger.payment_names IS 'Further references that a provider uses for a payment.';
COMMENT ON COLUMN ledger.payment_names.provider IS 'The payment provider, such as stripe.';
COMMENT ON COLUMN ledger.payment_names.payment IS 'The payment (payments.id).';
COMMENT ON COLUMN ledger.payment_names.name IS 'The other reference, such as the ID of a Stripe PaymentIntent.';

COMMENT ON TABLE ledger.payment_events IS
    'The events that providers have reported about payments, and the captures that nodes have made. Append-only.';
COMMENT ON COLUMN ledger.payment_events.provider IS 'The payment provider, such as stripe.';
COMMENT ON COLUMN ledger.payment_events.event_id IS 'The provider''s ID of the payment event.';
COMMENT ON COLUMN ledger.payment_events.provider_ref IS 'The provider''s reference of the payment.';
COMMENT ON COLUMN ledger.payment_events.currency IS 'ISO 4217 currency code.';
COMMENT ON COLUMN ledger.payment_events.recorded_at IS 'When the row was written, by the clock of the database.';
COMMENT ON COLUMN ledger.payment_events.kind IS 'What happened, such as authorized or captured.';
COMMENT ON COLUMN ledger.payment_events.amount IS 'The amount that the event states, in minor units, or null.';
COMMENT ON COLUMN ledger.payment_events.provider_at IS 'When it happened, by the provider''s clock.';
COMMENT ON COLUMN ledger.payment_events.payload IS
    'Further fields of the event, or null. The raw body is in payment_event_bodies.';
COMMENT ON COLUMN ledger.payment_events.payload_sha256 IS 'The SHA-256 hash of the raw body.';

COMMENT ON TABLE ledger.payment_event_results IS 'The result of processing each payment event.';
COMMENT ON COLUMN ledger.payment_event_results.provider IS 'The payment provider, such as stripe.';
COMMENT ON COLUMN ledger.payment_event_results.event_id IS 'The provider''s ID of the payment event.';
COMMENT ON COLUMN ledger.payment_event_results.outcome IS
    'applied; ignored; orphan if no payment matches; conflict if it contradicts the ledger.';
COMMENT ON COLUMN ledger.payment_event_results.detail IS 'An explanation of the outcome.';
COMMENT ON COLUMN ledger.payment_event_results.at IS 'When the event was processed.';

COMMENT ON TABLE ledger.deferred_payment_events IS 'Payment events that arrived during a halt and are not applied yet.';
COMMENT ON COLUMN ledger.deferred_payment_events.provider IS 'The payment provider, such as stripe.';
COMMENT ON COLUMN ledger.deferred_payment_events.provider_ref IS 'The provider''s reference of the payment.';
COMMENT ON COLUMN ledger.deferred_payment_events.event_id IS 'The provider''s ID of the payment event.';
COMMENT ON COLUMN ledger.deferred_payment_events.n IS 'The order of arrival.';
COMMENT ON COLUMN ledger.deferred_payment_events.refund IS 'The refund that the event refers to; all zeros for none.';

COMMENT ON TABLE ledger.late_payments IS 'Payments that succeeded after their order had expired or was cancelled.';
COMMENT ON COLUMN ledger.late_payments.order_id IS 'The order (orders.id).';
COMMENT ON COLUMN ledger.late_payments.payment IS 'The payment (payments.id).';
COMMENT ON COLUMN ledger.late_payments.attempt IS 'The order''s payment attempt.';
COMMENT ON COLUMN ledger.late_payments.captured IS 'Whether the provider had already collected the money.';
COMMENT ON COLUMN ledger.late_payments.state IS
    'looking (for seats), offered (other seats), accepted, placed (it pays the order) or returned (to the buyer).';
COMMENT ON COLUMN ledger.late_payments.hold IS 'The hold of the offered seats, or null.';
COMMENT ON COLUMN ledger.late_payments.seats IS 'The offered seats, in the order of the seats that they replace.';
COMMENT ON COLUMN ledger.late_payments.until IS 'The deadline after which the money is returned.';

COMMENT ON TABLE ledger.desk_payments IS
    'Box office sales: who took each payment, and how. Append-only. See v_till_entries.';
COMMENT ON COLUMN ledger.desk_payments.payment IS 'The payment (payments.id).';
COMMENT ON COLUMN ledger.desk_payments.person IS 'The staff member who took the payment.';
COMMENT ON COLUMN ledger.desk_payments.method IS 'cash, card, invoice or free.';
COMMENT ON COLUMN ledger.desk_payments.amount IS
    'The amount charged, in minor units of the payment''s currency; 0 for the method free.';
COMMENT ON COLUMN ledger.desk_payments.waived IS 'For the method free, what the order would have cost, in minor units.';
COMMENT ON COLUMN ledger.desk_payments.reference IS 'The number of a card slip or an invoice; may be empty.';
COMMENT ON COLUMN ledger.desk_payments.at IS 'When the sale was made.';

COMMENT ON TABLE ledger.refunds IS 'Money that is returned to buyers.';
COMMENT ON COLUMN ledger.refunds.payment IS 'The payment (payments.id).';
COMMENT ON COLUMN ledger.refunds.order_id IS 'The order (orders.id).';
COMMENT ON COLUMN ledger.refunds.currency IS 'ISO 4217 currency code.';
COMMENT ON COLUMN ledger.refunds.created_at IS 'When the row was created.';
COMMENT ON COLUMN ledger.refunds.updated_at IS 'When the row last changed.';
COMMENT ON COLUMN ledger.refunds.id IS 'The refund''s ID. The API adds the prefix ref_.';
COMMENT ON COLUMN ledger.refunds.lines IS
    'True if it refunds order lines; false if it returns a payment that pays no order.';
COMMENT ON COLUMN ledger.refunds.amount IS 'The amount in minor units.';
COMMENT ON COLUMN ledger.refunds.reason IS
    'The reason for the refund. Free text is removed after its retention period.';
COMMENT ON COLUMN ledger.refunds.actor IS 'Who decided it: the buyer, an API key''s name, or the system.';
COMMENT ON COLUMN ledger.refunds.fingerprint IS
    'A hash of the request, which detects the reuse of an idempotency key; or null.';
COMMENT ON COLUMN ledger.refunds.state IS
    'decided (not sent yet), sent, or failed (including rejected by the provider).';
COMMENT ON COLUMN ledger.refunds.key IS 'The idempotency key for the provider. It changes after each failure.';
COMMENT ON COLUMN ledger.refunds.failures IS 'How often the refund has failed.';
COMMENT ON COLUMN ledger.refunds.mass IS 'The mass refund of a cancelled event that it belongs to, or null.';
COMMENT ON COLUMN ledger.refunds.elsewhere IS
    'The part of the amount that was refunded directly at the provider, in minor units.';
COMMENT ON COLUMN ledger.refunds.rejected_at IS 'When the provider rejected the refund, or null.';
COMMENT ON COLUMN ledger.refunds.paid_directly IS
    'The part of the amount that was paid by other means, in minor units.';
COMMENT ON COLUMN ledger.refunds.paid_reference IS 'The reference of that payment; may be empty.';
COMMENT ON COLUMN ledger.refunds.charged_back IS
    'The part of the amount that the buyer recovered through a dispute, in minor units.';

COMMENT ON TABLE ledger.refund_assignments IS
    'The purpose of refunds that were made directly at a provider. Append-only.';
COMMENT ON COLUMN ledger.refund_assignments.provider IS 'The payment provider, such as stripe.';
COMMENT ON COLUMN ledger.refund_assignments.event_id IS 'The provider''s ID of the payment event.';
COMMENT ON COLUMN ledger.refund_assignments.refund IS
    'The refund that it counts towards; null if it has only a reason.';
COMMENT ON COLUMN ledger.refund_assignments.reason IS 'The reason that finance gave.';
COMMENT ON COLUMN ledger.refund_assignments.actor IS 'The staff member who assigned it.';
COMMENT ON COLUMN ledger.refund_assignments.at IS 'When it was assigned.';

COMMENT ON TABLE ledger.mass_refunds IS 'One row per cancelled event, whose orders are all refunded.';
COMMENT ON COLUMN ledger.mass_refunds.event IS 'The event (events.id).';
COMMENT ON COLUMN ledger.mass_refunds.id IS 'The ID that refunds.mass refers to.';
COMMENT ON COLUMN ledger.mass_refunds.reason IS 'The reason for the cancellation.';
COMMENT ON COLUMN ledger.mass_refunds.actor IS 'The staff member who cancelled the event.';
COMMENT ON COLUMN ledger.mass_refunds.begun_at IS 'When the event was cancelled.';
COMMENT ON COLUMN ledger.mass_refunds.finished_at IS 'When no order of the event was left to refund; null until then.';

COMMENT ON TABLE ledger.disputes IS 'Chargebacks: payments that buyers have disputed with their bank.';
COMMENT ON COLUMN ledger.disputes.payment IS 'The payment (payments.id).';
COMMENT ON COLUMN ledger.disputes.order_id IS 'The order (orders.id).';
COMMENT ON COLUMN ledger.disputes.currency IS 'ISO 4217 currency code.';
COMMENT ON COLUMN ledger.disputes.id IS 'The dispute''s ID.';
COMMENT ON COLUMN ledger.disputes.n IS 'Its number among the payment''s disputes, starting at 1.';
COMMENT ON COLUMN ledger.disputes.amount IS 'The disputed amount, in minor units.';
COMMENT ON COLUMN ledger.disputes.state IS 'open, won (the money came back) or lost.';
COMMENT ON COLUMN ledger.disputes.from_state IS
    'The state to which the order returns if the dispute is won: 3 paid or 4 issued; null if it was not changed.';
COMMENT ON COLUMN ledger.disputes.opened_at IS 'When it was opened, by the provider''s clock.';
COMMENT ON COLUMN ledger.disputes.ended_at IS 'When it was won or lost; null while it is open.';

COMMENT ON TABLE ledger.payouts IS 'Bank transfers to organisers. Append-only.';
COMMENT ON COLUMN ledger.payouts.currency IS 'ISO 4217 currency code.';
COMMENT ON COLUMN ledger.payouts.id IS 'The payout''s ID.';
COMMENT ON COLUMN ledger.payouts.organiser IS 'The organiser who was paid.';
COMMENT ON COLUMN ledger.payouts.amount IS 'The amount in minor units.';
COMMENT ON COLUMN ledger.payouts.reference IS 'The reference of the bank transfer, unique per organiser.';
COMMENT ON COLUMN ledger.payouts.actor IS 'The staff member who recorded it.';
COMMENT ON COLUMN ledger.payouts.paid_at IS 'When it was recorded.';

COMMENT ON TABLE ledger.invoice_series IS 'The gapless number series of invoices and credit notes.';
COMMENT ON COLUMN ledger.invoice_series.series IS
    'The name of the series: the organiser''s, or house for the operator. A series opened by a recovery has a suffix.';
COMMENT ON COLUMN ledger.invoice_series.issuer IS 'The issuer''s details, as printed on new documents.';
COMMENT ON COLUMN ledger.invoice_series.last IS 'The last number used.';

COMMENT ON TABLE ledger.invoices IS
    'An invoice for each issued order, and a credit note for each refund or lost dispute of its lines. Append-only.';
COMMENT ON COLUMN ledger.invoices.order_id IS 'The order (orders.id).';
COMMENT ON COLUMN ledger.invoices.currency IS 'ISO 4217 currency code.';
COMMENT ON COLUMN ledger.invoices.series IS 'The number series; see invoice_series.';
COMMENT ON COLUMN ledger.invoices.number IS 'The document''s number in its series, starting at 1.';
COMMENT ON COLUMN ledger.invoices.kind IS 'invoice or credit_note.';
COMMENT ON COLUMN ledger.invoices.refund IS 'For a credit note, the refund or lost dispute; null for an invoice.';
COMMENT ON COLUMN ledger.invoices.net IS
    'Face values and fees without tax, in minor units. Not negative, even for a credit note.';
COMMENT ON COLUMN ledger.invoices.tax IS 'The tax in minor units. Not negative, even for a credit note.';
COMMENT ON COLUMN ledger.invoices.issuer IS 'The issuer''s details at the time.';
COMMENT ON COLUMN ledger.invoices.at IS 'When the document was issued.';

COMMENT ON TABLE ledger.settlement_files IS 'The settlement files that were imported.';
COMMENT ON COLUMN ledger.settlement_files.provider IS 'The payment provider, such as stripe.';
COMMENT ON COLUMN ledger.settlement_files.id IS 'The number of the import.';
COMMENT ON COLUMN ledger.settlement_files.name IS 'The file''s name.';
COMMENT ON COLUMN ledger.settlement_files.sha256 IS 'The SHA-256 hash of the file.';
COMMENT ON COLUMN ledger.settlement_files.lines IS
    'The number of lines in the file, including those that were already known.';
COMMENT ON COLUMN ledger.settlement_files.imported_by IS 'The staff member who imported it.';
COMMENT ON COLUMN ledger.settlement_files.imported_at IS 'When it was imported.';
COMMENT ON COLUMN ledger.settlement_files.take IS 'Counts the imports of the same file, starting at 1.';

COMMENT ON TABLE ledger.settlement_entries IS
    'The imported settlement lines, including withdrawn ones. The view settlement_lines has those in force.';
COMMENT ON COLUMN ledger.settlement_entries.provider IS 'The payment provider, such as stripe.';
COMMENT ON COLUMN ledger.settlement_entries.balance_txn IS 'The provider''s ID of the balance transaction.';
COMMENT ON COLUMN ledger.settlement_entries.file IS 'The settlement file (settlement_files.id).';
COMMENT ON COLUMN ledger.settlement_entries.currency IS 'ISO 4217 currency code.';
COMMENT ON COLUMN ledger.settlement_entries.line_no IS 'The line number in that file.';
COMMENT ON COLUMN ledger.settlement_entries.category IS 'charge, refund, dispute, fee, payout or adjustment.';
COMMENT ON COLUMN ledger.settlement_entries.provider_ref IS
    'The provider''s reference of the payment, or of the payout itself; null if there is none.';
COMMENT ON COLUMN ledger.settlement_entries.payout_ref IS
    'The payout that includes this line, if the provider states it.';
COMMENT ON COLUMN ledger.settlement_entries.gross IS
    'The amount before fees, in minor units. Money received is positive.';
COMMENT ON COLUMN ledger.settlement_entries.fee IS 'The provider''s fee, in minor units.';
COMMENT ON COLUMN ledger.settlement_entries.net IS 'gross - fee, in minor units.';
COMMENT ON COLUMN ledger.settlement_entries.occurred_at IS 'When the balance changed, according to the provider.';
COMMENT ON COLUMN ledger.settlement_entries.take IS 'Counts the imports of the same line, starting at 1.';
COMMENT ON COLUMN ledger.settlement_entries.source_ref IS
    'The provider''s ID of the charge, refund or dispute itself, or null.';
COMMENT ON COLUMN ledger.settlement_entries.sold_currency IS
    'The currency in which the buyer paid, if the provider converted it; otherwise null.';
COMMENT ON COLUMN ledger.settlement_entries.sold_gross IS 'The gross amount in minor units of sold_currency, or null.';

COMMENT ON TABLE ledger.settlement_ended IS
    'Settlement entries that no longer count, because their file was withdrawn or another file replaced them.';
COMMENT ON COLUMN ledger.settlement_ended.provider IS 'The payment provider, such as stripe.';
COMMENT ON COLUMN ledger.settlement_ended.balance_txn IS 'The provider''s ID of the balance transaction.';
COMMENT ON COLUMN ledger.settlement_ended.take IS 'The import of the line; see settlement_entries.take.';
COMMENT ON COLUMN ledger.settlement_ended.ended_at IS 'When the entry stopped counting.';

COMMENT ON TABLE ledger.settlement_repeats IS
    'Lines of a file that another file had already supplied. They count if that file is withdrawn.';
COMMENT ON COLUMN ledger.settlement_repeats.file IS 'The settlement file (settlement_files.id).';
COMMENT ON COLUMN ledger.settlement_repeats.balance_txn IS 'The provider''s ID of the balance transaction.';
COMMENT ON COLUMN ledger.settlement_repeats.line_no IS 'The line number in that file.';

COMMENT ON TABLE ledger.settlement_withdrawals IS 'The settlement files that were withdrawn.';
COMMENT ON COLUMN ledger.settlement_withdrawals.file IS 'The settlement file (settlement_files.id).';
COMMENT ON COLUMN ledger.settlement_withdrawals.reason IS 'The reason for the withdrawal.';
COMMENT ON COLUMN ledger.settlement_withdrawals.withdrawn_by IS 'The staff member who withdrew the file.';
COMMENT ON COLUMN ledger.settlement_withdrawals.day IS 'The business day on which its postings were reversed.';
COMMENT ON COLUMN ledger.settlement_withdrawals.withdrawn_at IS 'When it was withdrawn.';

COMMENT ON TABLE ledger.events IS 'Events and sales of goods.';
COMMENT ON COLUMN ledger.events.currency IS 'ISO 4217 currency code.';
COMMENT ON COLUMN ledger.events.created_at IS 'When the row was created.';
COMMENT ON COLUMN ledger.events.id IS
    'The event''s number, which other tables and the accounts 2400 and 2410 refer to.';
COMMENT ON COLUMN ledger.events.uid IS 'The event''s ID in the API, without the prefix evt_.';
COMMENT ON COLUMN ledger.events.slug IS 'The unique short name used in URLs and commands.';
COMMENT ON COLUMN ledger.events.name IS 'The name shown to buyers.';
COMMENT ON COLUMN ledger.events.chart IS 'The seating chart (charts.id).';
COMMENT ON COLUMN ledger.events.state IS 'draft, on_sale, paused or closed.';
COMMENT ON COLUMN ledger.events.ver IS 'The version, which each change increments.';
COMMENT ON COLUMN ledger.events.opens_at IS 'When the sale opens; null if it opens with the state on_sale.';
COMMENT ON COLUMN ledger.events.starts_at IS 'When the event starts; null for goods.';
COMMENT ON COLUMN ledger.events.venue IS 'The name of the venue.';
COMMENT ON COLUMN ledger.events.room IS 'The waiting room whose pass a hold requires; empty for none.';
COMMENT ON COLUMN ledger.events.hold_ttl_s IS 'How long a hold is valid, in seconds.';
COMMENT ON COLUMN ledger.events.max_hold_ttl_s IS 'How long a hold is valid with all extensions, in seconds.';
COMMENT ON COLUMN ledger.events.limit_tid IS 'The most tickets per waiting room place; 0 for no limit.';
COMMENT ON COLUMN ledger.events.limit_account IS 'The most tickets per account; 0 for no limit.';
COMMENT ON COLUMN ledger.events.limit_document IS 'The most tickets per identity document; 0 for no limit.';
COMMENT ON COLUMN ledger.events.more_limits IS
    'The limits of further dimensions, in the order of their numbers from 4.';
COMMENT ON COLUMN ledger.events.refunds_until IS 'Until when buyers may refund their own orders; null for never.';
COMMENT ON COLUMN ledger.events.organiser IS 'The organiser who earns the revenue; null for the operator.';
COMMENT ON COLUMN ledger.events.cancelled_at IS 'When the event was cancelled, or null.';
COMMENT ON COLUMN ledger.events.recognised_at IS 'When its revenue was recognised, or null.';
COMMENT ON COLUMN ledger.events.recognitions IS 'How often revenue was recognised for it.';
COMMENT ON COLUMN ledger.events.time_zone IS 'The IANA name of the venue''s time zone; empty for UTC.';
COMMENT ON COLUMN ledger.events.ends_at IS 'When the event ends; null if unknown.';
COMMENT ON COLUMN ledger.events.sales_until IS
    'When the online sale ends; if null, at ends_at or when the event is closed.';
COMMENT ON COLUMN ledger.events.description IS 'The description shown to buyers.';
COMMENT ON COLUMN ledger.events.picture IS 'The digest of its image in event_pictures; empty for none.';
COMMENT ON COLUMN ledger.events.doors_before_s IS 'How long before the start the doors open, in seconds; 0 if unknown.';
COMMENT ON COLUMN ledger.events.type_access IS
    'Who may buy each ticket type, in the order of their numbers; empty if all are open to everybody.';
COMMENT ON COLUMN ledger.events.terms IS
    'The number of the current prices, which is the count of its rows in former_terms.';
COMMENT ON COLUMN ledger.events.recovery_paused IS 'Whether a recovery from data loss has paused the sale.';
COMMENT ON COLUMN ledger.events.external_invoices IS 'Whether orders with an external payment get invoices.';
COMMENT ON COLUMN ledger.events.external_mail IS 'Whether orders with an external payment get mails.';
COMMENT ON COLUMN ledger.events.goods IS 'Whether it sells goods, which have no start and no tickets.';
COMMENT ON COLUMN ledger.events.key_holds IS 'Whether only API keys may create holds.';
COMMENT ON COLUMN ledger.events.closed_at IS 'When an organiser closed the sale, or null.';

COMMENT ON TABLE ledger.price_tiers IS
    'The current price of each category and ticket type. Orders keep their own prices in order_lines.';
COMMENT ON COLUMN ledger.price_tiers.event IS 'The event (events.id).';
COMMENT ON COLUMN ledger.price_tiers.category IS 'The number of the price category within the event.';
COMMENT ON COLUMN ledger.price_tiers.type IS 'The number of the ticket type within the event.';
COMMENT ON COLUMN ledger.price_tiers.category_name IS 'The name of the price category.';
COMMENT ON COLUMN ledger.price_tiers.type_name IS 'The name of the ticket type.';
COMMENT ON COLUMN ledger.price_tiers.face IS 'The face value without tax, in minor units.';
COMMENT ON COLUMN ledger.price_tiers.fee IS 'The fee without tax, in minor units.';
COMMENT ON COLUMN ledger.price_tiers.tax IS 'The tax on face value and fee, in minor units.';

COMMENT ON TABLE ledger.former_terms IS 'The prices and refund deadlines that an event had before each change.';
COMMENT ON COLUMN ledger.former_terms.event IS 'The event (events.id).';
COMMENT ON COLUMN ledger.former_terms.terms IS 'The number of these terms, starting at 0.';
COMMENT ON COLUMN ledger.former_terms.prices IS 'The former rows of price_tiers, as a JSON array.';
COMMENT ON COLUMN ledger.former_terms.refunds_until IS 'The former events.refunds_until.';

COMMENT ON TABLE ledger.sections IS 'The sections of each event''s chart.';
COMMENT ON COLUMN ledger.sections.event IS 'The event (events.id).';
COMMENT ON COLUMN ledger.sections.section IS 'The section''s ID in the chart.';
COMMENT ON COLUMN ledger.sections.name IS 'The name shown to buyers.';

COMMENT ON TABLE ledger.segments IS 'The shards of an event''s stock, with their counters. See v_stock.';
COMMENT ON COLUMN ledger.segments.event IS 'The event (events.id).';
COMMENT ON COLUMN ledger.segments.part IS 'The partition, which is the unit of ownership among nodes.';
COMMENT ON COLUMN ledger.segments.segment IS 'The segment''s number within the event, starting at 1.';
COMMENT ON COLUMN ledger.segments.section IS 'The section that it belongs to; see sections.';
COMMENT ON COLUMN ledger.segments.name IS 'The segment''s name.';
COMMENT ON COLUMN ledger.segments.area IS 'True for general admission or a SKU; false for numbered seats.';
COMMENT ON COLUMN ledger.segments.score IS 'Its rank in the search for the best seats.';
COMMENT ON COLUMN ledger.segments.home IS
    'The first segment of its area, which sells the last units; for numbered seats, the segment itself.';
COMMENT ON COLUMN ledger.segments.opened IS 'The capacity with which it went on sale.';
COMMENT ON COLUMN ledger.segments.capacity IS
    'The current capacity, after changes and after transfers within its area.';
COMMENT ON COLUMN ledger.segments.held IS 'The number of seats or units that are held.';
COMMENT ON COLUMN ledger.segments.paying IS 'The number of seats or units that are being paid.';
COMMENT ON COLUMN ledger.segments.sold IS 'The number of seats or units that are sold.';
COMMENT ON COLUMN ledger.segments.category IS 'The price category of an area; null for numbered seats.';
COMMENT ON COLUMN ledger.segments.added IS 'In an area''s home segment, the net change of the area''s capacity.';
COMMENT ON COLUMN ledger.segments.kept IS
    'In an area''s home segment, the free units that belong to named allocations.';

COMMENT ON TABLE ledger.seats IS
    'The current state of each seat, and of the area units that have a row. It is derived from seat_movements.';
COMMENT ON COLUMN ledger.seats.event IS 'The event (events.id).';
COMMENT ON COLUMN ledger.seats.segment IS 'The segment; see segments.';
COMMENT ON COLUMN ledger.seats.type IS 'The ticket type; see price_tiers.';
COMMENT ON COLUMN ledger.seats.seat IS
    'The seat or unit: segment * 16777216 + its index. The numbers of units are never reused.';
COMMENT ON COLUMN ledger.seats.label IS 'The seat''s label in the chart, or the unit''s area and number.';
COMMENT ON COLUMN ledger.seats.category IS
    'The price category; see price_tiers. For an area, segments.category takes precedence.';
COMMENT ON COLUMN ledger.seats.state IS '0 available, 1 held, 2 paying, 3 sold.';
COMMENT ON COLUMN ledger.seats.ver IS 'The number of movements that the seat has made.';
COMMENT ON COLUMN ledger.seats.hold IS 'The hold that has or bought the seat, or null.';
COMMENT ON COLUMN ledger.seats.generation IS 'The generation of that hold, which guards against stale operations.';
COMMENT ON COLUMN ledger.seats.order_id IS 'The order that is paying for the seat or owns it, or null.';
COMMENT ON COLUMN ledger.seats.attempt IS 'That order''s payment attempt, or 0.';
COMMENT ON COLUMN ledger.seats.allocation IS 'The allocation that it belongs to; 0 is public.';

COMMENT ON TABLE ledger.seat_movements IS 'The stock journal: each change of a seat or unit. Append-only.';
COMMENT ON COLUMN ledger.seat_movements.part IS 'The partition, which is the unit of ownership among nodes.';
COMMENT ON COLUMN ledger.seat_movements.seq IS 'The sequence number of the flush within its partition.';
COMMENT ON COLUMN ledger.seat_movements.epoch IS 'The partition''s ownership epoch at the flush.';
COMMENT ON COLUMN ledger.seat_movements.event IS 'The event (events.id).';
COMMENT ON COLUMN ledger.seat_movements.seat IS 'The seat or unit; see seats.seat.';
COMMENT ON COLUMN ledger.seat_movements.recorded_at IS 'When the row was written, by the clock of the database.';
COMMENT ON COLUMN ledger.seat_movements.row_no IS 'The position within the flush.';
COMMENT ON COLUMN ledger.seat_movements.seat_ver IS 'The seat''s version after the movement, starting at 1.';
COMMENT ON COLUMN ledger.seat_movements.kind IS
    '1 hold, 2 extend, 3 pin, 4 unpin, 5 release, 6 expire, 7 sell, 8 refund, 13 leg and 14 unleg (take and free a part of a hold over several segments), 15 allot (move to another allocation).';
COMMENT ON COLUMN ledger.seat_movements.from_state IS 'The state before: 0 available, 1 held, 2 paying, 3 sold.';
COMMENT ON COLUMN ledger.seat_movements.to_state IS 'The state after: 0 available, 1 held, 2 paying, 3 sold.';
COMMENT ON COLUMN ledger.seat_movements.hold IS 'The hold that the movement belongs to, or null.';
COMMENT ON COLUMN ledger.seat_movements.order_id IS 'The order that the movement belongs to, or null.';
COMMENT ON COLUMN ledger.seat_movements.attempt IS 'That order''s payment attempt, or 0.';
COMMENT ON COLUMN ledger.seat_movements.price IS
    'The price with fee and tax, in minor units, for movements that have one.';
COMMENT ON COLUMN ledger.seat_movements.occurred_at IS 'When the owning node decided the movement.';

COMMENT ON TABLE ledger.flush_batches IS
    'One row per committed batch of stock operations. The rows of a partition form a hash chain.';
COMMENT ON COLUMN ledger.flush_batches.part IS 'The partition, which is the unit of ownership among nodes.';
COMMENT ON COLUMN ledger.flush_batches.seq IS 'The sequence number of the flush within its partition.';
COMMENT ON COLUMN ledger.flush_batches.epoch IS 'The partition''s ownership epoch at the flush.';
COMMENT ON COLUMN ledger.flush_batches.recorded_at IS 'When the row was written, by the clock of the database.';
COMMENT ON COLUMN ledger.flush_batches.batch IS 'The batch''s ID, which identifies a retry.';
COMMENT ON COLUMN ledger.flush_batches.digest IS
    'The hash of the requested operations, followed by 16 bytes per operation.';
COMMENT ON COLUMN ledger.flush_batches.outcomes IS 'The outcome code of each operation, as big-endian 16-bit integers.';
COMMENT ON COLUMN ledger.flush_batches.prev_hash IS 'The hash of the partition''s previous batch.';
COMMENT ON COLUMN ledger.flush_batches.hash IS 'The SHA-256 hash that chains this batch to the previous one.';
COMMENT ON COLUMN ledger.flush_batches.meta IS 'Further information about the batch, or null.';
COMMENT ON COLUMN ledger.flush_batches.source_addr IS 'The address of the node that sent the batch, if known.';

COMMENT ON TABLE ledger.sales IS 'Each sale of a seat or unit. A seat has at most one sale in force.';
COMMENT ON COLUMN ledger.sales.event IS 'The event (events.id).';
COMMENT ON COLUMN ledger.sales.seat IS 'The seat or unit; see seats.seat.';
COMMENT ON COLUMN ledger.sales.order_id IS 'The order (orders.id).';
COMMENT ON COLUMN ledger.sales.part IS 'The partition, which is the unit of ownership among nodes.';
COMMENT ON COLUMN ledger.sales.sold_ver IS 'The seat''s version at the sale; see seat_movements.seat_ver.';
COMMENT ON COLUMN ledger.sales.hold IS 'The hold that was sold.';
COMMENT ON COLUMN ledger.sales.price IS 'The price with fee and tax, in minor units.';
COMMENT ON COLUMN ledger.sales.sold_seq IS 'The sequence number of the flush that sold it.';
COMMENT ON COLUMN ledger.sales.ended_seq IS
    'The sequence number of the flush that returned it to stock; null if the sale is in force.';

COMMENT ON TABLE ledger.write_offs IS
    'Seats and units that were refunded without restocking. They stay sold, and earn nothing.';
COMMENT ON COLUMN ledger.write_offs.order_id IS 'The order (orders.id).';
COMMENT ON COLUMN ledger.write_offs.seat IS 'The seat or unit; see seats.seat.';
COMMENT ON COLUMN ledger.write_offs.event IS 'The event (events.id).';
COMMENT ON COLUMN ledger.write_offs.refund IS 'The refund that wrote it off.';

COMMENT ON TABLE ledger.tickets IS
    'The tickets that were issued. A transfer or reissue voids a ticket and adds another. See v_ticket_lines.';
COMMENT ON COLUMN ledger.tickets.order_id IS 'The order (orders.id).';
COMMENT ON COLUMN ledger.tickets.event IS 'The event (events.id).';
COMMENT ON COLUMN ledger.tickets.seat IS 'The seat or unit; see seats.seat.';
COMMENT ON COLUMN ledger.tickets.type IS 'The ticket type; see price_tiers.';
COMMENT ON COLUMN ledger.tickets.id IS 'The ticket''s ID. The API adds the prefix tkt_.';
COMMENT ON COLUMN ledger.tickets.sold_ver IS 'Identifies the ticket''s row in sales, together with event and seat.';
COMMENT ON COLUMN ledger.tickets.code IS 'The signed code that the gate scans. The reporting roles cannot read it.';
COMMENT ON COLUMN ledger.tickets.issued_at IS 'When the ticket was issued.';
COMMENT ON COLUMN ledger.tickets.voided_at IS 'When it became void; null if it is valid.';
COMMENT ON COLUMN ledger.tickets.void_reason IS
    'refunded, reissued, transferred, charged_back or cancelled; null if it is valid.';
COMMENT ON COLUMN ledger.tickets.transferred IS
    'Whether it belongs to the recipient of a transfer instead of the buyer.';
COMMENT ON COLUMN ledger.tickets.owner_ref IS 'A pseudonym of that recipient''s account; may be empty.';

COMMENT ON TABLE ledger.holds IS 'Reservations with a deadline.';
COMMENT ON COLUMN ledger.holds.event IS 'The event (events.id).';
COMMENT ON COLUMN ledger.holds.part IS 'The partition, which is the unit of ownership among nodes.';
COMMENT ON COLUMN ledger.holds.id IS 'The hold''s ID. The API adds the prefix hold_.';
COMMENT ON COLUMN ledger.holds.segment IS 'The segment of its seats; 0 if it spans several.';
COMMENT ON COLUMN ledger.holds.state IS
    '0 trying, 1 held (also while it is being paid), 2 dropped, 3 ended (released, expired or sold).';
COMMENT ON COLUMN ledger.holds.try IS 'For a hold over several segments, the number of the attempt to take its seats.';
COMMENT ON COLUMN ledger.holds.legs IS 'The segments of a hold over several segments.';
COMMENT ON COLUMN ledger.holds.decided_at IS 'For a hold over several segments, when its state last changed.';
COMMENT ON COLUMN ledger.holds.generation IS 'A counter that guards against stale operations.';
COMMENT ON COLUMN ledger.holds.quantity IS 'The number of seats and units.';
COMMENT ON COLUMN ledger.holds.quota_dims IS
    'The purchase limits that it counts against: 1 place, 2 account, 3 document, 4 code, 5 code per buyer, 6 terms.';
COMMENT ON COLUMN ledger.holds.quota_keys IS 'For each entry of quota_dims, a keyed hash of what is limited.';
COMMENT ON COLUMN ledger.holds.quota_limits IS 'For each entry of quota_dims, the limit.';
COMMENT ON COLUMN ledger.holds.quota_seats IS 'For each entry of quota_dims, the seat that a document covers, or 0.';
COMMENT ON COLUMN ledger.holds.deadline IS 'When the hold expires.';
COMMENT ON COLUMN ledger.holds.max_expires_at IS 'The latest deadline that extensions can reach.';
COMMENT ON COLUMN ledger.holds.remaining_ms IS
    'The time that was left at a planned handoff between nodes, in milliseconds, or null.';
COMMENT ON COLUMN ledger.holds.order_id IS 'The order that was opened on it, or null.';
COMMENT ON COLUMN ledger.holds.attempt IS 'That order''s payment attempt, or 0.';
COMMENT ON COLUMN ledger.holds.request_scope IS
    'The scope of the idempotency key that created it; null if there was none, or if idempotency has it.';
COMMENT ON COLUMN ledger.holds.request_key IS 'That idempotency key.';
COMMENT ON COLUMN ledger.holds.request_fingerprint IS 'A hash of that request.';
COMMENT ON COLUMN ledger.holds.units IS 'Its area units, while they have no rows in seats.';
COMMENT ON COLUMN ledger.holds.unit_types IS 'For each entry of units, ticket type + 256 * allocation.';
COMMENT ON COLUMN ledger.holds.reference IS 'The shop''s own reference, or null.';
COMMENT ON COLUMN ledger.holds.metadata IS 'The shop''s own data, a JSON object of strings, or null.';
COMMENT ON COLUMN ledger.holds.ended_seats IS
    'The seats of a hold that ended without an order, kept for a payment that is reported late.';
COMMENT ON COLUMN ledger.holds.ended_types IS 'The ticket types of ended_seats.';

COMMENT ON TABLE ledger.grants IS 'Transfers of capacity between the segments of an area.';
COMMENT ON COLUMN ledger.grants.event IS 'The event (events.id).';
COMMENT ON COLUMN ledger.grants.id IS 'The transfer''s ID.';
COMMENT ON COLUMN ledger.grants.from_seg IS 'The segment that gave the capacity.';
COMMENT ON COLUMN ledger.grants.to_seg IS 'The segment that receives it.';
COMMENT ON COLUMN ledger.grants.n IS 'The number of units.';
COMMENT ON COLUMN ledger.grants.given_part IS 'The partition of the flush that gave it.';
COMMENT ON COLUMN ledger.grants.given_seq IS 'The sequence number of that flush.';
COMMENT ON COLUMN ledger.grants.taken_part IS
    'The partition of the flush that received it; null while it is in flight.';
COMMENT ON COLUMN ledger.grants.taken_seq IS 'The sequence number of that flush; null while it is in flight.';

COMMENT ON TABLE ledger.allocations IS
    'The named shares of an event''s stock. The public share has the number 0 and no row.';
COMMENT ON COLUMN ledger.allocations.event IS 'The event (events.id).';
COMMENT ON COLUMN ledger.allocations.allocation IS 'The allocation''s number within the event, 1 to 63.';
COMMENT ON COLUMN ledger.allocations.name IS 'The allocation''s name.';
COMMENT ON COLUMN ledger.allocations.access IS
    'Who may buy from it: everybody, code (with a sale code), key (with an API key) or nobody.';

COMMENT ON TABLE ledger.area_allocations IS 'The share of an area that belongs to a named allocation.';
COMMENT ON COLUMN ledger.area_allocations.event IS 'The event (events.id).';
COMMENT ON COLUMN ledger.area_allocations.segment IS 'The area''s home segment.';
COMMENT ON COLUMN ledger.area_allocations.allocation IS 'The allocation; see allocations.';
COMMENT ON COLUMN ledger.area_allocations.capacity IS 'The number of units in the share.';
COMMENT ON COLUMN ledger.area_allocations.taken IS 'The number of those that are held, being paid or sold.';

COMMENT ON TABLE ledger.moves IS 'Requests to move free stock to another allocation, or to change an area''s capacity.';
COMMENT ON COLUMN ledger.moves.event IS 'The event (events.id).';
COMMENT ON COLUMN ledger.moves.created_at IS 'When the row was created.';
COMMENT ON COLUMN ledger.moves.id IS 'The move''s ID.';
COMMENT ON COLUMN ledger.moves.state IS 'planned, running, done or cancelled.';
COMMENT ON COLUMN ledger.moves.target IS 'The allocation that receives the stock; 0 is public.';
COMMENT ON COLUMN ledger.moves.quantity IS 'The most seats and units to move; 0 for all.';
COMMENT ON COLUMN ledger.moves.resize IS 'Whether it changes an area''s capacity.';
COMMENT ON COLUMN ledger.moves.steps IS 'The work for each segment, as a JSON array.';
COMMENT ON COLUMN ledger.moves.request IS 'The organiser''s request with its reason, as JSON.';
COMMENT ON COLUMN ledger.moves.person IS 'The staff member who requested it.';
COMMENT ON COLUMN ledger.moves.due_at IS 'When it is to run.';
COMMENT ON COLUMN ledger.moves.ended_at IS 'When it was done or cancelled, or null.';

COMMENT ON TABLE ledger.move_steps IS 'What each segment did for a move.';
COMMENT ON COLUMN ledger.move_steps.event IS 'The event (events.id).';
COMMENT ON COLUMN ledger.move_steps.segment IS 'The segment; see segments.';
COMMENT ON COLUMN ledger.move_steps.part IS 'The partition, which is the unit of ownership among nodes.';
COMMENT ON COLUMN ledger.move_steps.seq IS 'The sequence number of the flush within its partition.';
COMMENT ON COLUMN ledger.move_steps.move IS 'The move (moves.id).';
COMMENT ON COLUMN ledger.move_steps.source IS
    'The allocation that gave the units; -1 for added capacity. Always 0 for numbered seats.';
COMMENT ON COLUMN ledger.move_steps.target IS 'The allocation that received them; -1 for removed capacity.';
COMMENT ON COLUMN ledger.move_steps.n IS 'The number of seats or units moved.';

COMMENT ON TABLE ledger.quarantine IS
    'Seats and units that lost commits may have sold. They are off sale until the row is resolved.';
COMMENT ON COLUMN ledger.quarantine.event IS 'The event (events.id).';
COMMENT ON COLUMN ledger.quarantine.seat IS 'The seat or unit; see seats.seat.';
COMMENT ON COLUMN ledger.quarantine.order_id IS 'The order (orders.id).';
COMMENT ON COLUMN ledger.quarantine.created_at IS 'When the row was created.';
COMMENT ON COLUMN ledger.quarantine.attempt IS 'The order''s payment attempt.';
COMMENT ON COLUMN ledger.quarantine.state IS 'The state that the evidence shows: 2 paying or 3 sold.';
COMMENT ON COLUMN ledger.quarantine.hold IS 'The hold that the evidence shows, or null.';
COMMENT ON COLUMN ledger.quarantine.segment IS 'For a unit, the segment that reserves capacity for it.';
COMMENT ON COLUMN ledger.quarantine.resolution IS 'completed, adopted or released; null while it is unresolved.';
COMMENT ON COLUMN ledger.quarantine.resolved_at IS 'When it was resolved, or null.';

-- +goose Down
-- +goose StatementBegin
DO $$
BEGIN
    RAISE EXCEPTION 'a ledger is not migrated down: restore a backup of it instead (docs/operate/backup.md)';
END $$;
-- +goose StatementEnd
