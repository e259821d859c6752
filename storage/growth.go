package storage

import "gojn/storage/editlog"

// A batch that makes a segment's file grow is slow: its sync also waits for the new padding and for the metadata of the new blocks. All
// nodes get the same bytes, so if each node extended its file only when it was full, all nodes would be slow for the same batch, and the
// NameNode would find no fast majority. So each node extends its file early, by a different fraction of a step.
const (
	// SmallBlock is the smallest initial size of a segment's file. A NameNode in safe mode writes only a few hundred bytes.
	SmallBlock = 8 << 10
	// minStep is the step by which a segment grows while batches are small. With longer steps fewer batches wait, but each waits longer.
	minStep = 256 << 10
	maxStep = editlog.PreallocateSize
	// batchesInStep is how many batches a step should hold, so that one node has extended its file before the next node begins to.
	batchesInStep = 16
)

// growth decides how long a segment's file should be. If only unit is set, the file grows in steps of unit, and only when it is full.
type growth struct {
	unit    int64   // the shortest step
	longest int64   // the longest step
	ahead   float64 // the fraction of a step that should remain as padding after each batch
	recent  int64   // moving average of the batches' sizes
}

// wanted records the size of a batch that ends at the offset end, and returns the size that the file should have. Each step is unit times a
// power of two, and the size is a multiple of the step. So nodes that have had the same batches keep growing at different batches, whatever
// their earlier steps were.
func (g *growth) wanted(batch, end int64) int64 {
	g.recent += (batch - g.recent) / 8
	// With batches this large the nodes cannot each grow at a different batch, and syncing padding ahead only doubles the bytes written.
	if g.recent > maxStep/3 {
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

// frugal makes the file grow only when it must, from now on. It is used when the disk is short of space.
func (g *growth) frugal() { *g = growth{unit: g.unit} }

func roundUp(n, unit int64) int64 { return (n + unit - 1) / unit * unit }

// growth returns the growth policy for a new segment whose file has the given size.
func (o Options) growth(size int64) growth {
	padding := int64(o.padding())
	g := growth{unit: min(minStep, padding), longest: min(maxStep, padding)}
	switch {
	case size < padding: // the disk had no room for a full first block
		g.frugal()
	case o.GrowAhead != nil:
		if ahead := o.GrowAhead(); ahead > 0 && ahead < 1 {
			g.ahead = ahead
		}
	}
	return g
}
