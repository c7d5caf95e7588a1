// Package pass signs and verifies the waiting room's tokens, such as queue places and admission passes, and manages
// their keys.
//
// A token is 78 bytes in a fixed layout, encoded as 104 characters of base64url. It starts with a version and ends with
// a truncated HMAC-SHA-256. It has no algorithm field and no variable-length parts.
//
//	offset  bytes  field
//	     0      1  version
//	     1      1  type
//	     2      1  key ID
//	     3      1  flags
//	     4      4  room
//	     8      2  edition
//	    10      2  renewal
//	    12     16  tid (visitor ID)
//	    28      8  rank
//	    36      5  issued, in ms since 2024-01-01 UTC
//	    41      5  expires, likewise
//	    46      8  browser key
//	    54      4  network
//	    58      1  risk
//	    59      3  zero
//	    62     16  MAC
//
// Invariants:
//   - The MAC key is derived per type, room and edition, so a token cannot verify as another kind even if a field
//     check is missed.
//   - The MAC over all 62 bytes is verified before any field is returned.
//   - A keyring has one current key, which signs. Its next and previous keys only verify.
//
// The package uses no network or clock; callers pass in the time.
package pass
