package rooms

import (
	"context"
	"time"

	"ticketrush/client"
)

// issueTimeout is the timeout of a request for an access code.
const issueTimeout = 3 * time.Second

// IssueCode requests the serial number of a new access code from the room's owner.
func (r *Rooms) IssueCode(ctx context.Context, name, reason string) (serial uint32, err error) {
	to, known := r.node.Owner(client.PartitionOfRoom(name))
	if !known {
		return 0, errNotReady
	}
	var out client.RoomCodes
	err = r.node.AskAbout(ctx, to, client.RoomsPath+"/"+name+"/codes", client.RoomIssue{Count: 1, Reason: reason}, &out,
		issueTimeout)
	return out.First, err
}
