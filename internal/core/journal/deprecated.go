package journal

import "gojn/internal/core/storage"

// SegmentsBack is never emitted. It is declared here because only this package can declare an Event.
//
// Deprecated: listen to SegmentSynced.
type SegmentsBack struct{ Segments []storage.Segment }

func (SegmentsBack) event() {}
