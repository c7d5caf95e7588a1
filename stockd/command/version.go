package command

import (
	"fmt"

	"ticketrush/stockd/api"
	"ticketrush/stockd/serve"
	"ticketrush/stockd/ticket/paper/pdf"
)

type versionCommand struct {
	Licences bool `help:"Print the licences of the fonts embedded for PDF tickets."`
}

// Run prints the stockd and Go versions, or the font licences.
func (v *versionCommand) Run(con console) error {
	if v.Licences {
		fonts, err := pdf.Licences()
		if err == nil {
			_, err = fmt.Fprint(con.out, "The fonts of tickets and receipts as PDF\n\n"+fonts)
		}
		return err
	}
	_, err := fmt.Fprintln(con.out, versionLine())
	return err
}

func versionLine() string { return "stockd " + serve.Version() }

type openapiCommand struct{}

// Run prints the OpenAPI specification.
func (*openapiCommand) Run(con console) error {
	_, err := con.out.Write(api.Contract)
	return err
}
