package storage

import "gojn/storage/editlog"

// The batch for which a segment grows waits until the disk has the new padding too, and the metadata of its blocks. All nodes get the
// same bytes: if each grew when its file is full, all would in the same batch, and the writer's majority would hide none of them. So
// each grows ahead of need, by a different part of a step.
const (
	// SmallBlock is the least with which a segment begins. A NameNode in safe mode writes a few hundred bytes.
	SmallBlock = 8 << 10
	// minStep is the unit by which a segment grows under small batches. With longer steps fewer batches wait, but longer.
	minStep = 256 << 10
	maxStep = editlog.PreallocateSize
	// batchesInStep is how many batches a step should hold, so that a node has done growing before the next one begins.
	batchesInStep = 16
)

// growth decides how long a segment's file should be. The zero value with a unit grows by that, when it must.
type growth struct {
	unit    int64   // the shortest step
	longest int64   // step
	ahead   float64 // the part of a step that is to remain after each batch
	recent  int64   // moving average of the batches' sizes
}

// wanted records a batch that ends at end, and returns the size for the file. Steps are powers of two times the unit and sizes
// their multiples, so nodes that have had the same batches stay apart whatever the steps were before.
func (g *growth) wanted(batch, end int64) int64 {
	g.recent += (batch - g.recent) / 8
	if g.recent > maxStep/3 { // nodes cannot stay a batch apart, and padding that a sync has written ahead only doubles the bytes
		return g.needed(end)
	}
	step := g.unit
	for 2*step <= g.longest && step < g.recent*batchesInStep {
		step *= 2
	}
	return roundUp(end+int64(g.ahead*float64(step)), step)
}

// needed is the least size for a file whose batches end at end.
func (g *growth) needed(end int64) int64 { return roundUp(end, g.unit) }

// frugal is for a disk that is short of space: from now on, no more is wanted than needed.
func (g *growth) frugal() { *g = growth{unit: g.unit} }

func roundUp(n, unit int64) int64 { return (n + unit - 1) / unit * unit }

// growth is that of a new segment of this size.
func (o Options) growth(size int64) growth {
	padding := int64(o.padding())
	g := growth{unit: min(minStep, padding), longest: min(maxStep, padding)}
	switch {
	case size < padding: // it has found no room
		g.frugal()
	case o.GrowAhead != nil:
		if ahead := o.GrowAhead(); ahead > 0 && ahead < 1 {
			g.ahead = ahead
		}
	}
	return g
}
