package ldapgroups

import "gojn/internal/config/hadoopconf"

// order chooses the servers for the attempts of one look-up. Each server gets one attempt. Then each in turn gets the rest of
// AttemptsBeforeFailover. Java's node makes all of those on the first server, so that with its defaults it never reaches the second.
type order struct {
	left int // attempts

	servers, first, inARow int
	turns                  int
	repeats                []int
}

func newOrder(conf hadoopconf.LDAP, first int) *order {
	return &order{left: conf.Attempts, servers: len(conf.Servers), first: first, inARow: max(1, conf.AttemptsBeforeFailover-1)}
}

// hasUntried reports whether the next attempt is a server's first, or its first with another bind user.
func (o *order) hasUntried() bool { return o.turns < o.servers || len(o.repeats) > 0 }

// repeat gives the next attempt to a server out of turn.
func (o *order) repeat(server int) { o.repeats = append(o.repeats, server) }

// next uses up an attempt, and returns the index of its server.
func (o *order) next() (server int) {
	o.left--
	if len(o.repeats) > 0 {
		server, o.repeats = o.repeats[0], o.repeats[1:]
		return server
	}
	steps := o.turns
	if steps >= o.servers {
		steps = (steps - o.servers) / o.inARow
	}
	o.turns++
	return (o.first + steps) % o.servers
}
