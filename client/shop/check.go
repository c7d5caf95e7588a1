package shop

import (
	"context"
	"errors"
	"net/http"
	"strings"
)

// Check sends a call as a dry run. It supports chart imports, new events, cancellations and postponements. It omits the
// idempotency key, so that a node without dry runs rejects the call instead of executing it.
func (c *Client) Check(ctx context.Context, call Call) (status int, header http.Header, err error) {
	path, query, _ := strings.Cut(call.Path, "?")
	call.Path, call.noIdempotencyKey = strings.TrimSuffix(path+"?dry_run=true&"+query, "&"), true
	status, header, err = c.Do(ctx, call)
	if p, ok := errors.AsType[*Problem](err); ok && strings.HasSuffix(p.Type, "key-missing") {
		p.Title, p.Detail = "The node has no dry run for this operation", "Nothing was changed. Upgrade the nodes."
		err = p
	}
	return status, header, err
}
