package command

import (
	"context"
	"ticketrush/stockd/internal/rehearse"
)

type rehearseCommand struct{ rehearse.Options }

func (r *rehearseCommand) Run(ctx context.Context, con console) error {
	return rehearse.Run(ctx, r.Options, con.out)
}
