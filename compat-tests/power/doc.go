// Package power cuts the power of real JournalNodes on the kernel's file systems: make long-power.
//
// A scenario runs once, on devices that record their writes and flushes, and notes when each answer came. Then, for the moment before each
// flush, the test builds all disks as a power cut would have left them, starts the nodes on them, and asks for what they had acknowledged.
package power
