package crowd

// scheduleFaults schedules each kind of fault at its worst moment, followed by random faults.
func (w *World) scheduleFaults() {
	opens := w.opening()
	w.after(opens/3, func() { w.edges[0].restart(4000) })
	w.after(opens*2/3, func() { w.owner.kill(w.takeoverDelay()) })
	// Disconnect an edge while the owner seals the list, so that its last lobby visitors miss the draw.
	w.after(opens-12_000, func() { w.edges[len(w.edges)-1].cutOff(20_000) })
	w.after(opens+1500, func() { w.owner.kill(w.takeoverDelay()) }) // at the peak of arrivals
	w.after(opens+4000, func() { w.edges[len(w.edges)/2].cutOff(8000) })
	w.after(opens+9000, func() { w.edges[len(w.edges)/3].restart(3000) })
	w.after(opens+20_000, w.injectFault)
}

// scheduleSiteFaults is like scheduleFaults for the site scenario.
func (w *World) scheduleSiteFaults() {
	w.after(surgeStart/3, func() { w.owner.kill(w.takeoverDelay()) })
	w.after(surgeStart/2, func() { w.edges[0].restart(4000) })
	w.after(surgeStart-15_000, func() { w.edges[len(w.edges)-1].cutOff(20_000) })
	w.after(surgeStart+700, func() { w.owner.kill(200) }) // while admitted requests wait for the rate
	w.after(surgeStart+9000, func() { w.edges[len(w.edges)/3].restart(3000) })
	w.after(surgeEnd, w.injectFault)
}

// takeoverDelay returns a random time without an owner. After a crash, the old owner's session must expire first.
func (w *World) takeoverDelay() moment { return w.between(200, 4000) }

func (w *World) injectFault() {
	e := w.edges[w.rng.IntN(len(w.edges))]
	switch w.rng.IntN(5) {
	case 0:
		w.owner.kill(w.takeoverDelay())
	case 1:
		e.restart(w.between(1000, 10_000))
	case 2:
		e.cutOff(w.between(500, 30_000))
	case 3:
		if w.owner.up {
			w.check.faults["paused and resumed"]++
			w.owner.room.Pause(w.now.time(), "simulated")
			w.after(w.between(500, 5000), func() {
				if w.owner.up {
					w.owner.room.Resume(w.now.time(), "simulated")
				} else {
					w.check.paused = true
				}
			})
		}
	case 4:
		if w.owner.up && w.ticketsLeft > 0 {
			w.check.faults["opened by hand"]++
			w.owner.room.OpenPlaces(w.now.time(), uint64(w.cfg.Rate), "simulated")
		}
	}
	w.after(w.between(8000, 25_000), w.injectFault)
}
