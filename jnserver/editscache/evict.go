package editscache

import "container/heap"

// A standby that misses an edit in the cache reads the segments by HTTP, but only up to the committed txid that the nodes know. A writer
// sends that txid with its next batch, and sends no batch before the previous one is committed. So the newest block of a journal holds all
// its uncommitted edits, which a standby gets nowhere else for as long as the writer is quiet.

// add links a block, and evicts others until it fits. c.mu is held.
func (c *Cache) add(j *Journal, b *block) {
	j.blocks = append(j.blocks, b)
	c.resized(j, b.size)
	for c.used > c.capacity {
		victim := c.victims[0]
		oldest := victim.blocks[0]
		if oldest == b { // the other journals must make the rest of the room
			heap.Pop(&c.victims)
			continue
		}
		victim.blocks[0] = nil
		victim.blocks = victim.blocks[1:]
		c.resized(victim, -oldest.size)
	}
	if j.place == nowhere {
		heap.Push(&c.victims, j)
	}
}

// resized accounts for a block that a journal has gained or lost. c.mu is held.
func (c *Cache) resized(j *Journal, by int64) {
	c.used += by
	j.used += by
	switch {
	case j.place == nowhere:
		heap.Push(&c.victims, j)
	case len(j.blocks) == 0:
		heap.Remove(&c.victims, j.place)
	default:
		heap.Fix(&c.victims, j.place)
	}
}

// victims is a heap of the journals that have blocks. The first one loses its oldest block next: it is the largest journal of those
// that have more than their newest block, or else the largest of all.
type victims []*Journal

// nowhere is the place of a journal that is not among the victims.
const nowhere = -1

func (v victims) Len() int { return len(v) }

func (v victims) Less(a, b int) bool {
	if hasOlder := len(v[a].blocks) > 1; hasOlder != (len(v[b].blocks) > 1) {
		return hasOlder
	}
	return v[a].used > v[b].used
}

func (v victims) Swap(a, b int) {
	v[a], v[b] = v[b], v[a]
	v[a].place, v[b].place = a, b
}

func (v *victims) Push(x any) {
	j := x.(*Journal)
	j.place = len(*v)
	*v = append(*v, j)
}

func (v *victims) Pop() any {
	last := len(*v) - 1
	j := (*v)[last]
	(*v)[last], j.place = nil, nowhere
	*v = (*v)[:last]
	return j
}
