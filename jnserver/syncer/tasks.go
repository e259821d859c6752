package syncer

import (
	"context"
	"sync"
	"time"

	"gojn/internal/base/taskrunner"
	"gojn/jnserver"
)

// taskInterval is how often the tasks of the open journals are started.
const taskInterval = time.Second

// A task is a periodic job for one journal.
type task struct {
	run     func()
	cleanup func()        // optional; called once at shutdown, after the last run
	busy    chan struct{} // semaphore that is held while the task is queued or running
}

// runTasks runs the tasks of each open journal immediately and then once a second, skipping any task that is still
// running. It calls tasksOf once per journal, including journals that are opened later. It returns when ctx is done and
// all tasks have finished.
func runTasks(ctx context.Context, node *jnserver.Node, tasksOf func(*jnserver.Journal) []*task) {
	var running sync.WaitGroup
	defer running.Wait()
	var tasks []*task
	known := make(map[*jnserver.Journal]bool)
	tick := time.Tick(taskInterval)
	for ctx.Err() == nil {
		for _, j := range node.Journals() {
			if !known[j] {
				known[j] = true
				for _, t := range tasksOf(j) {
					t.busy = make(chan struct{}, 1)
					tasks = append(tasks, t)
				}
			}
		}
		var due []func()
		for _, t := range tasks {
			select {
			case t.busy <- struct{}{}:
				due = append(due, func() {
					t.run()
					<-t.busy
				})
			default:
			}
		}
		taskrunner.Run(due, running.Go)
		select {
		case <-tick:
		case <-ctx.Done():
		}
	}
	for _, t := range tasks {
		if t.cleanup != nil {
			running.Go(func() {
				t.busy <- struct{}{}
				t.cleanup()
			})
		}
	}
}
