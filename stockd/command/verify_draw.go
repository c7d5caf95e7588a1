package command

import (
	"context"

	"ticketrush/stockd/internal/verifydraw"
)

type verifyCommand struct {
	Draw    string   `arg:"" placeholder:"FILE|URL" help:"The published draw: a file, or the room's address, such as https://tickets.example.com/.wr/v1/spring-tour/."`
	Log     string   `placeholder:"URL|DIR" help:"The room's log: an address or a folder with checkpoint and tile/. Default: beside the draw, when that is an address; none leaves it out."`
	Key     string   `placeholder:"KEY|FILE" help:"The room's public key, name+hash+base64, to check the log's signature."`
	Seen    []string `type:"path" sep:"none" placeholder:"FILE" help:"A checkpoint of the log that you kept from earlier: shows that nothing before it was written anew. Can be repeated."`
	Receipt []string `type:"path" sep:"none" placeholder:"FILE" help:"A receipt to check against the whole list, its ordinal too. Can be repeated."`
	Tid     []string `sep:"none" placeholder:"HEX" help:"Somebody's tid, 32 hexadecimal digits: prints their rank and ordinal. Can be repeated."`
}

// Run verifies the draw and fails if any check does.
func (v *verifyCommand) Run(ctx context.Context, con console) error {
	return (*verifydraw.Request)(v).Run(ctx, con.out)
}
