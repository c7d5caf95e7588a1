package serve

import (
	"log/slog"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"ticketrush/client"
	"ticketrush/stockd/api/shed"
	"ticketrush/stockd/config"
	"ticketrush/stockd/node"
	"ticketrush/stockd/rooms"
	"ticketrush/stockd/web/admin"
)

// waitingRooms pairs a node's waiting rooms with the API's load shedder, whose state drives their automatic admission
// rate.
type waitingRooms struct {
	rooms *rooms.Rooms
	gate  *shed.Gate
	began time.Time // origin of the load shedder's clock
}

// newWaitingRooms creates the load shedder and the waiting rooms. The node must be open but not yet started.
func newWaitingRooms(c config.Config, s config.Secrets, log *slog.Logger, registry prometheus.Registerer,
	n *node.Node) (*waitingRooms, error) {
	w := &waitingRooms{began: time.Now()}
	var err error
	if w.gate, err = shed.New(shed.Config{Work: c.WorkMax, Reads: c.WorkMax,
		Target: time.Duration(c.ShedTarget)}); err != nil {
		return nil, err
	}
	if w.rooms, err = rooms.New(rooms.Config{Node: n, Keys: s.Rooms, Strain: w.strain, Log: log,
		Registry: registry}); err != nil {
		return nil, err
	}
	n.Attach(w.rooms)
	return w, nil
}

// shedStrain is the load level (see waitingRooms.strain) that is reported when load shedding begins. At or above this
// level, rooms with an automatic admission rate admit fewer visitors.
const shedStrain = 0.8

// strain returns the API's load level, from 0 to 1. It is 0 if no hold, read or purchase requests are being shed.
// Otherwise it rises from shedStrain to 1 with the fraction of requests that are shed.
func (w *waitingRooms) strain() (strain float64) {
	n := w.gate.Numbers(time.Since(w.began))
	for _, class := range []shed.Class{shed.Hold, shed.Look, shed.Buy} {
		if share := n.Share[class]; share < 1 {
			strain = max(strain, shedStrain+(1-shedStrain)*(1-share))
		}
	}
	return strain
}

// adminRoom converts a room's state for the admin page.
func adminRoom(s client.RoomState) admin.Room {
	out := admin.Room{
		Name: s.Room, State: string(s.Phase), Owner: s.Owner, Waiting: int64(s.Waiting), Inside: int64(s.Inside),
		MaxActive: int64(s.MaxActive), Rate: s.Rate,
		Admitted: s.Admitted, Why: s.NotReady, Passthrough: s.Passthrough,
	}
	if s.Settings.Auto && out.Why == "" {
		out.Why = "automatic"
	}
	return out
}
