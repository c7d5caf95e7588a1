package order

// CallSoon wakes the worker of the outbox.
func (s *Service) CallSoon() { s.callSoon() }
