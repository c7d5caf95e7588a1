package page_test

import (
	"fmt"
	"log"
	"regexp"
	"strings"

	"ticketrush/caddymodule/page"
	"ticketrush/room/draw"
)

func ExamplePage_Render() {
	p, err := page.New("", draw.VerifyScript) // "" selects the built-in files
	if err != nil {
		log.Fatal(err)
	}
	var html strings.Builder
	err = p.Render(&html, page.Data{
		Room: "spring-tour", Base: "/.wr/v1/spring-tour", Return: "/buy/",
		State: "queued", Position: 821, Lang: page.PickLocale("en-GB,en;q=0.9"),
		Event: &page.Event{Name: "Northern Lights"},
	})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(regexp.MustCompile(`<title>.*</title>`).FindString(html.String()))
	// Output: <title>820 ahead · Northern Lights</title>
}
