package command

import "ticketrush/stockd/internal/till"

type tillCommand struct {
	ledgerFlags
	till.Commands
}

// ProvideEnv is called by kong for the subcommands' Run methods.
func (t *tillCommand) ProvideEnv(con console) (till.Env, error) {
	return till.Env{WithLedger: t.with, ParseAmount: parseAmount, Out: con.out, User: currentUser()}, nil
}
