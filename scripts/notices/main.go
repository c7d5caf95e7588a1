// Command notices prints the third-party notices of Go programs: the licences of Go, of every linked module and of the
// embedded fonts and data. It fails if a module has no licence file.
//
//	go run ./scripts/notices PROGRAM...
package main

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"os"
	"strings"

	"ticketrush/stockd/ticket/paper/pdf"
)

// dataNotice credits the data sets that modules embed under terms other than their own licence.
//
//go:embed data.txt
var dataNotice string

func main() {
	text, err := generate(context.Background(), os.Args[1:])
	if err == nil {
		_, err = os.Stdout.WriteString(text)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "notices:", err)
		os.Exit(1)
	}
}

func generate(ctx context.Context, programs []string) (string, error) {
	if len(programs) == 0 {
		return "", errors.New("usage: notices PROGRAM [PROGRAM ...]")
	}
	components, err := linkedComponents(ctx, programs)
	if err != nil {
		return "", err
	}
	licences, err := formatLicences(components)
	if err != nil {
		return "", err
	}
	fonts, err := pdf.Licences()
	if err != nil {
		return "", err
	}
	return "Third-party notices\n\nThe ticketrush programs contain the following software, fonts and data. " +
		"The source of each Go module\nis available under its path and version, with `go mod download`.\n" +
		heading("Fonts") + fonts + heading("Data") + dataNotice + licences, nil
}

func heading(titles ...string) string {
	rule := strings.Repeat("=", 80)
	return "\n" + rule + "\n" + strings.Join(titles, "\n") + "\n" + rule + "\n"
}
