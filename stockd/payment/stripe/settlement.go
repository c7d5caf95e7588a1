package stripe

import "ticketrush/ledger/finance"

// reportHint is appended to the error for an unsuitable settlement file. It names the Stripe reports to use instead.
const reportHint = ": download Stripe's reports “Balance change from activity” and “Payouts” as itemised CSV files: " +
	"docs/finance/settlements.md lists the columns to select"

// reports describes Stripe's itemised reports, from the dashboard or the API, and the exports that users commonly
// download by mistake. The columns follow https://docs.stripe.com/reports/report-types/balance and
// …/payout-reconciliation.
var reports = []finance.SettlementFormat{
	{
		// balance change from activity, payout reconciliation, ending balance reconciliation
		Name: "stripe balance", Provider: Name, Title: "an itemised report of Stripe's",
		Columns: []string{"txn=balance_transaction_id", "category=reporting_category", "gross=gross", "fee=fee", "net=net",
			"currency=currency", "ref=payment_intent_id?", "source=source_id?", "payout=automatic_payout_id?",
			"at=created_utc?", "local=created?", "sold=customer_facing_amount?", "sold_currency=customer_facing_currency?",
			"cluster=payment_metadata[ticketrush_cluster]?"},
		Categories: categories, Adjustments: adjustments,
	},
	{
		Name: "stripe payouts", Provider: Name, Title: "an itemised report of Stripe's", Unsigned: true,
		Columns: []string{"txn=balance_transaction_id", "category=reporting_category", "gross=gross", "fee=fee", "net=net",
			"currency=currency", "source=payout_id", "at=effective_at_utc?", "local=effective_at?"},
		Categories: categories, Adjustments: adjustments,
	},
	{
		Name: "history", Columns: []string{"=id", "=Type", "=Source", "=Amount", "=Fee", "=Net", "=Currency",
			"=Created (UTC)"},
		Wrong: "this is the balance history, which lacks the payment IDs" + reportHint,
	},
	{
		Name: "payments", Columns: []string{"=id", "=Amount", "=Amount Refunded", "=Currency", "=Captured", "=Fee", "=Status",
			"=Description"},
		Wrong: "this is a list of payments, not of settled transactions" + reportHint,
	},
	{
		Name: "summary", Columns: []string{"=reporting_category", "=count", "=gross", "=fee", "=net", "=currency"},
		Wrong: "this report has sums instead of individual transactions" + reportHint,
	},
}

// Settlement returns the formats of Stripe's settlement reports; see docs/finance/settlements.md.
func (*Settings) Settlement() []finance.SettlementFormat { return reports }

// categories maps Stripe's reporting categories (https://docs.stripe.com/reports/reporting-categories) to the ledger's,
// except for adjustments. A reversal has the category of the transaction that it reverses.
var categories = map[string]string{
	"charge": "charge", "charge_failure": "charge", "partial_capture_reversal": "charge", "refund": "refund",
	"refund_failure": "refund",
	"dispute":        "dispute", "dispute_reversal": "dispute", "fee": "fee", "network_cost": "fee", "tax": "fee",
	"payout": "payout", "payout_reversal": "payout",
	"topup": "payout", "topup_reversal": "payout",
}

// adjustments lists the known Stripe reporting categories that a settlement import treats as balance adjustments, as
// opposed to charges, refunds, disputes, fees or payouts. Stripe may add more.
var adjustments = []string{
	"advance", "advance_funding", "anticipation_repayment", "climate_order_purchase", "climate_order_refund",
	"connect_collection_transfer", "connect_reserved_funds", "contribution", "currency_conversion",
	"fee_credit_funding", "financing_paydown", "financing_paydown_reversal", "financing_payout",
	"financing_payout_reversal", "issuing_authorization_hold", "issuing_authorization_release",
	"issuing_disbursement", "issuing_dispute", "issuing_dispute_fraud_liability_debit",
	"issuing_dispute_provisional_credit", "issuing_dispute_provisional_credit_reversal", "issuing_transaction",
	"other_adjustment", "payment_network_reserve_hold", "payment_network_reserve_release",
	"payout_minimum_balance_hold", "payout_minimum_balance_release", "platform_earning",
	"platform_earning_refund", "revenue_share", "reward", "risk_reserved_funds", "stripe_balance_payment_debit",
	"stripe_balance_payment_debit_reversal", "tax_fund", "tax_withholding", "transfer", "transfer_reversal",
	"unreconciled_customer_funds",
}
