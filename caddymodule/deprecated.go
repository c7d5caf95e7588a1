package caddymodule

// Deprecated: Use Captcha.
type Proof = Captcha
