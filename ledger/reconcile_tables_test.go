package ledger_test

// moneyTable describes how TestReconcileFindsEachChangedColumn changes a table. The test reads the columns from the
// catalog, so a new column must be checked by reconcile or listed here. Lists of columns are separated by spaces, and
// may include INSERT and DELETE.
type moneyTable struct {
	row    string            // condition that selects the row to change
	names  string            // expressions, of which a finding must contain one
	insert string            // assignments that turn a copy of the row into a new one
	values map[string]string // new values, where the default for the type would be implausible or violate a key
	signed string            // columns that only the signature of their day covers
	exempt map[string]string // columns that nothing covers, with the reason
}

// Common reasons for exemptions.
const (
	erasable      = "personal data, which retention erases"
	informational = "it describes the row, and no amount or account depends on it"
	workflow      = "the state of a workflow, which no amount or account depends on"
)

var moneyTables = map[string]moneyTable{
	"transfers": {row: `credit = '2300:7'`, names: `'transfers ' || id || ':', source || ' leg ' || leg`,
		insert: `id = 9000, leg = 9`, values: map[string]string{"id": "9000", "leg": "9", "reverses": "id"},
		signed: "id day recorded_at"},
	"accounts": {row: `account = '2300:7'`, names: `'account ' || account`,
		exempt: map[string]string{"name": "reports compute the name from the number", "INSERT": "an empty account"}},
	"account_day_balances": {row: `account = '2300:7'`, names: `'account ' || account`, insert: `account = '4000'`,
		signed: "INSERT DELETE day account currency opening debits credits closing"},
	"events": {row: `true`, names: `'event ' || id, 'event:' || id`, values: map[string]string{"recognitions": "0"},
		exempt: map[string]string{"INSERT": "an event without sales",
			`uid slug name chart state starts_at hold_ttl_s max_hold_ttl_s limit_tid limit_account limit_document room
			ver created_at refunds_until cancelled_at time_zone ends_at sales_until more_limits closed_at description
			doors_before_s external_invoices external_mail goods key_holds opens_at picture recovery_paused terms
			type_access type_days venue`: "a setting of the sale"}},
	"orders": {row: `state = order_state('issued')`, names: `id`, insert: `id = gen_random_uuid(), hold = id`,
		exempt: map[string]string{"buyer_ref client_ip metadata": erasable,
			"reference created_at updated_at": informational, "hold ver hold_until paying_until ask_at": workflow}},
	"order_events": {row: `to_state = order_state('paid') AND event = 'pay_ok'`, names: `order_id`,
		insert: `ver = 99, attempt = 2`,
		values: map[string]string{"ver": "99", "from_state": `order_state('disputed')`},
		exempt: map[string]string{"ver prev_ver": workflow, "event reason": informational}},
	"order_lines": {row: `tax_rate IS NOT NULL AND refund IS NULL`, names: `order_id`, insert: `seat = seat + 900`,
		values: map[string]string{"seat": "seat + 900", "list_face": "0", "list_fee": "NULL", "list_tax": "0"},
		exempt: map[string]string{"type": informational}},
	"sales": {row: `ended_seq IS NULL`, names: `'event ' || event || ' seat ' || seat`, insert: `seat = seat + 900`,
		values: map[string]string{"seat": "seat + 900", "ended_seq": "900"}},
	"payments": {row: `placed AND state = 'captured' AND provider = 'sandbox'`, names: `id::text, order_id, provider_ref`,
		insert: `id = gen_random_uuid(), provider_ref = 'new', attempt = 9, placed = false`,
		values: map[string]string{"state": `'refunded'`, "attempt": "9"},
		exempt: map[string]string{"pay_url": erasable, "created_at updated_at": informational, "key external": workflow,
			"id": "nothing refers to the ID of a payment without refunds, disputes and till entries"}},
	"payment_events": {row: `kind = 'refund_sent'`, names: `event_id`,
		values: map[string]string{"kind": `'refund_failed'`},
		exempt: map[string]string{"payload payload_sha256 recorded_at": informational,
			"provider_at": "it matters only for captures and disputes, whose postings and rows are compared with it",
			"INSERT":      "an event moves no money until it has a result"}},
	"payment_event_results": {row: `event_id LIKE '%:refund_sent'`, names: `event_id`,
		values: map[string]string{"outcome": `'ignored'`},
		exempt: map[string]string{"at": informational, "INSERT": "a result moves no money without its event"}},
	"refunds": {row: `failures = 1`, names: `id`, insert: `id = gen_random_uuid(), key = gen_random_uuid()`,
		values: map[string]string{"state": `'failed'`, "elsewhere": "amount + 1"},
		exempt: map[string]string{"reason": erasable, "actor paid_reference updated_at": informational,
			"fingerprint key mass rejected_at": workflow}},
	"refund_assignments": {row: `refund IS NULL`, names: `event_id`, insert: `event_id = 'new'`,
		exempt: map[string]string{"reason actor at": informational}},
	"disputes": {row: `state = 'lost'`, names: `id`, insert: `id = gen_random_uuid(), n = 2`,
		values: map[string]string{"state": `'won'`}, exempt: map[string]string{"from_state": workflow}},
	"invoices": {row: `kind = 'credit_note' AND number < (SELECT last FROM invoice_series)`,
		names: `'invoice ' || series || ' ' || number, 'number ' || number`, insert: `number = 900, refund = order_id`,
		values: map[string]string{"number": "900", "kind": `'invoice'`}, signed: "issuer at signing_day"},
	"invoice_series": {row: `true`, names: `'series ' || series`, insert: `series = 'new'`,
		exempt: map[string]string{"issuer": "a setting for future invoices, each of which stores its own copy"}},
	"desk_payments": {row: `method = 'cash'`, names: `payment`, insert: `payment = gen_random_uuid()`,
		values: map[string]string{"method": `'card'`}, signed: "person method reference at signing_day"},
	"desk_deposits": {row: `reference = 'S2'`, names: `id`, insert: `id = gen_random_uuid(), reference = 'new'`,
		values: map[string]string{"method": `'card'`}, signed: "method reference actor"},
	"desk_invoice_payments": {row: `true`, names: `id`, insert: `id = gen_random_uuid(), reference = 'new'`,
		signed: "reference actor"},
	"payouts": {row: `true`, names: `id`, insert: `id = gen_random_uuid(), reference = 'new'`,
		signed: "reference actor signing_day"},
	"audit_log": {row: `action = 'till.deposit'`, names: `'audit_log ' || id`, insert: `id = 9000`,
		values: map[string]string{"id": "9000"},
		signed: "INSERT DELETE id at actor action subject detail from_addr event signing_day"},
	"settlement_files": {row: `id = 2`, names: `'file ' || id`, values: map[string]string{"id": "9",
		"imported_at": `imported_at - interval '1 day'`},
		exempt: map[string]string{"name sha256 lines imported_by take": informational,
			"INSERT": "a file moves no money without lines"}},
	"settlement_entries": {row: `balance_txn = 'txn_2' AND take = 2`, names: `balance_txn, provider_ref, payout_ref`,
		insert: `balance_txn = 'new'`, values: map[string]string{"category": `'fee'`, "file": "1"},
		exempt: map[string]string{"line_no source_ref": informational}},
	"settlement_ended": {row: `true`, names: `balance_txn`, insert: `take = 2`,
		exempt: map[string]string{"ended_at": informational}},
	"settlement_withdrawals": {row: `true`, names: `'file ' || file`, insert: `file = 2`,
		exempt: map[string]string{"reason withdrawn_by day": informational}},
}

// otherTables lists the tables that TestReconcileFindsEachChangedColumn does not change, with the reason.
var otherTables = map[string]string{
	`part part_epochs segments seats holds quota grants seat_movements flush_batches allocations area_allocations moves
	move_steps write_offs tickets`: "stock, which has its own tampering tests",
	`business_days day_closings day_closing_parts merkle_hashes`: "the signatures themselves, which have their own tests",
	`price_tiers former_terms codes code_batches`:                "prices on offer; an order line stores what was charged",
	`late_payments deferred_payment_events payment_names settlement_repeats mass_refunds
	outbox`: "pending work and lookups, which no posting is derived from",
	`door_scans door_undos door_links`:                            "entries and exits, without amounts",
	`sandbox_payments sandbox_refunds`:                            "the accounts of the test provider",
	`billing contacts guests ticket_holders payment_event_bodies`: erasable,
	`staff_sessions sellers seller_logos
	charts sections catalog_version sess idempotency flush_conflicts waitlist api_keys order_states order_transitions
	checkins rooms room_snapshots room_batches room_lobby room_log room_access ticket_rules ticket_offers ticket_transfers
	function_sets business_day_ends limits_key event_pictures event_changes mails mail_notices mail_switch identity
	loss_evidence loss_reports quarantine key_origins feed feed_state feed_staged feed_sold_out feed_webhooks
	feed_retries`: "no amounts",
}
