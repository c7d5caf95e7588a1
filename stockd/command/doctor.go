package command

import (
	"context"

	"ticketrush/stockd/internal/doctor"
)

type doctorCommand struct{ doctor.Command }

// Run checks a deployment and prints the findings.
func (d *doctorCommand) Run(ctx context.Context, con console) error { return d.Execute(ctx, con.out) }
