package command

import (
	"context"

	"ticketrush/stockd/internal/verifydraw"
)

type verifyCommand struct {
	Draw    string   `arg:"" placeholder:"FILE|URL" help:"The published draw: a file, or the room's address, such as https://tickets.example.com/.wr/v1/spring-tour/."`
	Log     string   `placeholder:"URL|DIR" help:"The room's log: a URL or directory that contains checkpoint and tile/, or none to skip it. Default: derived from the draw's URL."`
	Key     string   `placeholder:"KEY|FILE" help:"The room's public key, name+hash+base64, to check the log's signature."`
	Seen    []string `type:"path" sep:"none" placeholder:"FILE" help:"A checkpoint that you saved earlier, to verify that the log was not rewritten since. May be repeated."`
	Receipt []string `type:"path" sep:"none" placeholder:"FILE" help:"A receipt to verify against the full list, including its ordinal. May be repeated."`
	Tid     []string `sep:"none" placeholder:"HEX" help:"Print the rank and ordinal of this visitor ID (32 hexadecimal digits). May be repeated."`
}

// Run verifies a waiting room's draw, the lottery that orders its queue. It returns an error if any check fails.
func (v *verifyCommand) Run(ctx context.Context, con console) error {
	return (*verifydraw.Request)(v).Run(ctx, con.out)
}
