// Package power tests real JournalNodes against simulated power cuts on the kernel's file systems. Run it with "make
// power-cuts".
//
// Each scenario runs once on devices that record their writes and flushes, while the test records the time of each
// response. For a moment just before a flush, the test then reconstructs the disks as a power cut would have left them,
// starts the nodes, and checks that they still have everything they had acknowledged.
package power
