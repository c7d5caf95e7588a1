package api

import (
	"strings"
	"testing"
)

// reportsQueue reads the queue of an event at both nodes, of which only one owns the room.
func reportsQueue(t *testing.T, c *cluster) {
	for slug, room := range map[string]string{"queued": "queue-room", "unqueued": ""} {
		c.do(0, "POST", "/v1/events", c.eventBody(slug, room, ""), bearerKey(opsKey)).want(t, 201, "")
	}
	shows := func(node int, text string) {
		c.until("the queue shows "+text, func() bool {
			return strings.Contains(string(c.do(node, "GET", "/v1/events/queued/queue", "", bearerKey(opsKey)).text), text)
		})
	}
	c.do(0, "GET", "/v1/events/unqueued/queue", "", bearerKey(opsKey)).want(t, 404, "not-found")
	shows(0, `"state":"unavailable"`)
	edge := newTestEdge(t, c, "queue-room")
	edge.admit("queue-room")
	for node := range 2 {
		edge.sync()
		shows(node, `"state":"open","shared":false,"waiting":0,"inside":1,"max_active":1000,"rate":1000,"wait_s":0`)
	}
}
