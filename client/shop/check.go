package shop

import (
	"context"
	"errors"
	"net/http"
	"strings"
)

// Check sends a call as a dry run: the import of a chart, a new event, a cancellation or a postponement. It sends no
// idempotency key, so that a node without dry runs refuses the call and does not carry it out.
func (c *Client) Check(ctx context.Context, call Call) (status int, header http.Header, err error) {
	path, query, _ := strings.Cut(call.Path, "?")
	call.Path, call.keyless = strings.TrimSuffix(path+"?dry_run=true&"+query, "&"), true
	status, header, err = c.Do(ctx, call)
	if p, ok := errors.AsType[*Problem](err); ok && strings.HasSuffix(p.Type, "key-missing") {
		p.Title, p.Detail = "The node has no dry run for this", "Nothing was changed. Upgrade the nodes."
		err = p
	}
	return status, header, err
}
