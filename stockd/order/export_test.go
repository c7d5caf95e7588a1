package order

import (
	"context"

	"ticketrush/internal/admission"
)

// CallSoon wakes the outbox worker.
func (s *Service) CallSoon() { s.wakeOutbox() }

// AdmissionsWorker returns the job that restores lost check-ins.
func (s *Service) AdmissionsWorker() func(context.Context) error { return s.admissionsWorker() }

// Admissions returns the check-ins in memory.
func (s *Service) Admissions() *admission.Memory { return s.config.Admissions }
