package client

import (
	"bytes"
	"encoding/json"
	"slices"
	"time"

	"github.com/cespare/xxhash/v2"

	"ticketrush/room"
	"ticketrush/stockd/stock"
)

// RoomsPath is the path prefix of the internal waiting room API:
//
//	PUT  {room}          RoomEnter → RoomEntered     GET  {room}         → RoomState
//	POST {room}/sync     room.Report → room.Answer   POST {room}/claim   RoomClaim → host.Claimed
//	POST {room}/renew    RoomRenew → room.Session    POST {room}/leave   RoomLeave
//	POST {room}/ban      RoomBan                     POST {room}/change  host.Change
//	POST {room}/redeem   RoomRedeem → RoomRedeemed   POST {room}/codes   RoomIssue → RoomCodes
//	POST {room}/offer    RoomOffer → RoomOffered     POST {room}/handover  RoomHandover → room.Place
//	POST {room}/ended    RoomPasses → RoomEnded      POST {room}/admit   room.Entry → room.Entered
//	POST {room}/refresh  room.Refresh → room.Grant   POST {room}/release RoomLeave → room.Released
//	GET  {room}/receipt?tid=  → draw.Receipt         GET  {room}/draw    → package draw's file
//	GET  {room}/log/…         → a file of package openlog
//
// A sync response is encoded by EncodeSynced. GET RoomsPath lists all rooms as []RoomState, or with ?here=1 only those
// that the node owns. An error response is a RoomProblem.
const RoomsPath = "/internal/v1/rooms"

// Limits of the internal waiting room API.
const (
	RoomReportMax = 4 << 20  // bytes of a sync report; the largest, with 32,768 lobby visitors, has about 900 kB
	RoomBodyMax   = 64 << 10 // bytes of any other request
	RoomWaitMax   = 30 * time.Second
)

// PartitionOfRoom returns the partition that a room belongs to.
func PartitionOfRoom(name string) stock.PartitionID {
	return stock.PartitionID(xxhash.Sum64String("room/"+name) % stock.Partitions)
}

// RoomEnter requests the creation of a room, unless it exists.
type RoomEnter struct {
	Settings room.Settings `json:"settings"`
}

// RoomEntered is the response to RoomEnter. It has the effective settings and their differences from the requested
// ones.
type RoomEntered struct {
	Settings    room.Settings    `json:"settings"`
	Number      uint32           `json:"number"` // identifies the room in tokens
	Created     bool             `json:"created"`
	Differences []RoomDifference `json:"differences,omitempty"`
}

// RoomDifference is a setting whose effective value differs from the requested one. Values are as in the JSON of
// room.Settings, and empty if unset.
type RoomDifference struct {
	Setting string `json:"setting"`
	Asked   string `json:"asked"`
	InForce string `json:"in_force"`
}

// EncodeSynced encodes a sync response as one line of JSON, followed by the raw frontier document. Most responses
// during a sale include the document, and embedding it in the JSON would make it a third longer and slower to parse.
func EncodeSynced(a *room.Answer) ([]byte, error) {
	head := *a
	head.Document = nil
	text, err := json.Marshal(&head)
	if err != nil {
		return nil, err
	}
	text = slices.Grow(text, 1+len(a.Document))
	return append(append(text, '\n'), a.Document...), nil
}

// DecodeSynced decodes the output of EncodeSynced. It returns room.ErrAnswer for invalid values.
func DecodeSynced(text []byte) (*room.Answer, error) {
	head, document, _ := bytes.Cut(text, []byte("\n"))
	var a room.Answer
	if err := json.Unmarshal(head, &a); err != nil {
		return nil, err
	}
	if a.Document = nil; len(document) > 0 {
		a.Document = document
	}
	if err := a.Validate(); err != nil {
		return nil, err
	}
	return &a, nil
}

// RoomClaim is the wire form of room.Claim. It has a duration instead of a deadline, because the clocks of edge and
// owner differ.
type RoomClaim struct {
	Tid    room.Tid `json:"tid"`
	Rank   uint64   `json:"rank"`
	Handed uint16   `json:"handed,omitempty"`
	WaitMs int64    `json:"wait_ms"`
}

// RoomRenew requests the renewal of a pass. If LifeMs is 0, the room's default pass TTL applies.
type RoomRenew struct {
	Tid     room.Tid `json:"tid"`
	Renewal uint16   `json:"renewal"`
	LifeMs  int64    `json:"life_ms,omitempty"`

	MoreTime bool `json:"more_time,omitempty"` // extends the turn, once
}

// RoomLeave invalidates a pass.
type RoomLeave struct {
	Tid     room.Tid `json:"tid"`
	GivesUp bool     `json:"gives_up,omitempty"` // also gives up the place
}

// RoomPasses queries which of up to RoomPassesMax passes are no longer valid.
type RoomPasses struct {
	Passes []room.Admission `json:"passes"`
}

// RoomPassesMax is the number of passes that fit into RoomBodyMax.
const RoomPassesMax = 500

// RoomEnded is the response to RoomPasses. It has the indexes of the invalid passes, in order.
type RoomEnded struct {
	Ended []int `json:"ended"`
}

// RoomBan revokes an admission and bans the visitor from claiming a pass. The Until field is the end of the ban, in
// Unix milliseconds.
type RoomBan struct {
	Tid   room.Tid `json:"tid"`
	Until int64    `json:"until"`
}

// RoomRedeem exchanges an access code for a place.
type RoomRedeem struct {
	Tid    room.Tid `json:"tid"`
	Serial uint32   `json:"serial"`
	Uses   int      `json:"uses"` // the code's maximum number of uses
}

// RoomRedeemed is the response to RoomRedeem.
type RoomRedeemed struct {
	Rank uint64 `json:"rank"`
}

// RoomOffer registers a handover code for a place. If the Look field is true, it only queries the code's status.
type RoomOffer struct {
	Place room.Place  `json:"place"`
	Code  room.Digest `json:"code"`
	Look  bool        `json:"look,omitempty"`
}

// RoomOffered has the remaining TTL of a handover code.
type RoomOffered struct {
	LeftMs int64 `json:"left_ms"`
}

// RoomHandover redeems a handover code, which moves the code's place to the requesting device.
type RoomHandover struct {
	Code  room.Digest `json:"code"`
	Taker room.Digest `json:"taker"`
}

// RoomIssue requests serial numbers for access codes.
type RoomIssue struct {
	Count  uint32 `json:"count"`
	Reason string `json:"reason"`
}

// RoomCodes is the response to RoomIssue. The serial numbers are consecutive, and the First field holds the lowest.
type RoomCodes struct {
	First uint32 `json:"first"`
}

// RoomState is a room's state at its owner. Without an owner, only Room, Number and Partition are set.
type RoomState struct {
	Room      string        `json:"room"`
	Number    uint32        `json:"number"`
	Partition int32         `json:"partition"`
	Owner     string        `json:"owner,omitempty"` // the node's id
	Epoch     int64         `json:"epoch,omitempty"`
	Since     time.Time     `json:"since,omitzero"`       // when that node became the owner
	NotReady  string        `json:"not_ready,omitempty"`  // the reason why the room is unavailable
	DrawWaits string        `json:"draw_waits,omitempty"` // the reason why the draw is delayed
	Phase     room.Phase    `json:"phase,omitempty"`
	Edition   uint16        `json:"edition,omitempty"`
	Waiting   uint64        `json:"waiting"`
	Inside    int           `json:"inside"`
	MaxActive int           `json:"max_active"`
	Rate      float64       `json:"rate"`
	ShowRate  float64       `json:"show_rate"`
	Joined    uint64        `json:"joined"`
	Granted   uint64        `json:"granted"`
	Admitted  float64       `json:"admitted"` // recent passes per second
	Strain    float64       `json:"strain"`   // the owner's load, from 0 to 1
	Stock     *int64        `json:"stock,omitempty"`
	Edges     []RoomEdge    `json:"edges,omitempty"`
	Settings  room.Settings `json:"settings"`

	TurnsEnded uint64 `json:"turns_ended,omitempty"` // since this node became the owner

	Passthrough bool `json:"passthrough,omitempty"` // every visitor bypasses the queue

	Called uint64 `json:"called,omitempty"` // visitors whom the frontier has passed, and who wait for a slot
	WaitS  *int64 `json:"wait_s,omitempty"` // the estimated wait of a visitor who joins now; nil if unknown
}

// RoomEdge is an edge that has synced recently.
type RoomEdge struct {
	Edge        string `json:"edge"`
	Incarnation uint64 `json:"incarnation"`
	AgoMs       int64  `json:"ago_ms"`
}
