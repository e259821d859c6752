// Package prealloc decides when a segment's file is extended with padding, and by how much.
//
// A batch that makes a segment's file grow is slow: its sync also waits for the new padding and for the metadata of the new blocks. All
// nodes get the same bytes, so if each node extended its file only when it was full, all nodes would be slow for the same batch, and the
// NameNode would find no fast majority. So each node extends its file early, by a different fraction of a step.
package prealloc

import "gojn/storage/editlog"

const (
	// SmallBlock is the smallest initial size of a segment's file. A NameNode in safe mode writes only a few hundred bytes.
	SmallBlock = 8 << 10
	// minStep is the step by which a segment grows while batches are small. With longer steps fewer batches wait, but each waits longer.
	minStep = 256 << 10
	maxStep = editlog.PreallocateSize
	// batchesInStep is how many batches a step should hold, so that one node has extended its file before the next node begins to.
	batchesInStep = 16
)

// A Policy decides how long one segment's file should be.
type Policy struct {
	unit    int64   // the shortest step
	longest int64   // the longest step
	ahead   float64 // the fraction of a step that should remain as padding after each batch
	recent  int64   // moving average of the batches' sizes
}

// New returns the policy for a new segment whose file has size bytes, of the usual number that a segment begins with. If the disk had room
// for all of them, New calls growAhead, unless it is nil, for the fraction of a step that should remain as padding after each batch.
func New(size, usual int64, growAhead func() float64) Policy {
	p := Policy{unit: min(minStep, usual), longest: min(maxStep, usual)}
	switch {
	case size < usual:
		p.BeFrugal()
	case growAhead != nil:
		if ahead := growAhead(); ahead > 0 && ahead < 1 {
			p.ahead = ahead
		}
	}
	return p
}

// Wanted records the size of a batch that ends at the offset end, and returns the size that the file should have. Each step is unit times a
// power of two, and the size is a multiple of the step. So nodes that have had the same batches keep growing at different batches, whatever
// their earlier steps were.
func (p *Policy) Wanted(batch, end int64) int64 {
	p.recent += (batch - p.recent) / 8
	// With batches this large the nodes cannot each grow at a different batch, and syncing padding ahead only doubles the bytes written.
	if p.recent > maxStep/3 {
		return p.Needed(end)
	}
	step := p.unit
	for 2*step <= p.longest && step < p.recent*batchesInStep {
		step *= 2
	}
	return roundUp(end+int64(p.ahead*float64(step)), step)
}

// Needed is the least size for a file whose batches end at end.
func (p *Policy) Needed(end int64) int64 { return roundUp(end, p.unit) }

// GrowsAhead reports whether the file should grow before it is full.
func (p *Policy) GrowsAhead() bool { return p.ahead != 0 }

// BeFrugal makes the file grow only when it must, from now on. It is used when the disk is short of space.
func (p *Policy) BeFrugal() { *p = Policy{unit: p.unit} }

func roundUp(n, unit int64) int64 { return (n + unit - 1) / unit * unit }
