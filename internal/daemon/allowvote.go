package daemon

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/url"
	"strings"
	"time"

	"gojn/internal/hadoopconf"
	"gojn/internal/nodeclient"
	"gojn/internal/nodetls"
	"gojn/internal/peers"
	"gojn/internal/quorum"
	"gojn/storage"
)

// askVotersTimeout is how long the other nodes may take, all together.
const askVotersTimeout = 15 * time.Second

// CheckAllowVote asks the other nodes whether this one, which is stopped, may vote for a journal without the risk that a NameNode
// becomes active without acknowledged edits. An error is why not, and what to do. atRisk are the nodes that a NameNode would no
// longer need, promised the highest epoch that one of those that answered has promised.
func CheckAllowVote(s *hadoopconf.JournalNode, jid string) (atRisk []string, promised storage.Epoch, err error) {
	ctx, cancel := context.WithTimeout(context.Background(), askVotersTimeout)
	defer cancel()
	address, noLog := s.RPC.Address, slog.New(slog.DiscardHandler)
	id, err := newIdentity(s, noLog)
	if err != nil {
		return nil, 0, err
	}
	others := newPeers(s, id, peers.NewProcess(), peers.ListenAddress(ctx, s.RPC.Listen()), nil, noLog)
	defer others.Close()
	clientTLS := nodetls.NewClient(s.HTTPSClient, noLog)
	voters, err := others.Voters(ctx, jid, peers.Peer{Host: address.Host, Port: address.Port},
		func(ctx context.Context, base string) (storage.Epoch, error) {
			u, err := url.Parse(base)
			if err != nil {
				return 0, err
			}
			client := nodeclient.Client{URL: base, Identify: id.credentials().AddTicket}
			if u.Scheme == "https" {
				if client.TLS, err = clientTLS.Config(ctx, u.Hostname()); err != nil {
					return 0, err
				}
			}
			return client.LastWriterEpoch(ctx, jid)
		})
	if err != nil {
		var known interface{ Remedy() string }
		if errors.As(err, &known) {
			err = fmt.Errorf("%w; %s", err, known.Remedy())
		}
		return nil, 0, fmt.Errorf("cannot find out what the other nodes know: %w", err)
	}
	help, remedy := voters.Help(jid)
	if help == quorum.AllowVote {
		return nil, voters.Highest(), nil
	}
	var answers []string
	for _, n := range voters.Answers {
		answers = append(answers, n.Name+": "+cmp.Or(n.Error, n.Standing.String()))
		if n.Standing == quorum.Silent || n.Standing == quorum.Informed {
			atRisk = append(atRisk, n.Name)
		}
	}
	return atRisk, voters.Highest(), fmt.Errorf("with the vote of this node a NameNode could become active without acknowledged edits, "+
		"which are then lost (%s). Instead, %s", strings.Join(answers, "; "), remedy)
}
