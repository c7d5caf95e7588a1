package ledger

// RefundWish is the former name of RefundRequest.
//
// Deprecated: Use RefundRequest.
type RefundWish = RefundRequest

// MailWish is the former name of MailRequest.
//
// Deprecated: Use MailRequest.
type MailWish = MailRequest

// ChangeOtherWish is the former name of ChangeIDReused.
//
// Deprecated: Use ChangeIDReused.
const ChangeOtherWish = ChangeIDReused
