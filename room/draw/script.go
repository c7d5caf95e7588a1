package draw

import _ "embed" // verify.js

// VerifyScript is the JavaScript module verify.js, which checks a receipt in a browser. `verify(receipt, known)` yields
// {ok, step}, with the steps of Receipt.Verify. It needs WebCrypto, so the page must be served over TLS or from
// localhost.
//
//go:embed verify.js
var VerifyScript []byte
