package daemon

import (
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
	"gojn/storage"
)

// askVotersTimeout is how long the other nodes may take, all together.
const askVotersTimeout = 15 * time.Second

// CheckAllowVote asks the other nodes whether this one, which is stopped, may vote for a journal without the risk that a NameNode
// becomes active without acknowledged edits. An error is why not, and what to do. atRisk are the nodes that a NameNode would no
// longer need.
func CheckAllowVote(s *hadoopconf.JournalNode, jid string) (atRisk []string, err error) {
	ctx, cancel := context.WithTimeout(context.Background(), askVotersTimeout)
	defer cancel()
	address, noLog := s.RPC.Address, slog.New(slog.DiscardHandler)
	id, err := newIdentity(s, noLog)
	if err != nil {
		return nil, err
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
		return nil, fmt.Errorf("cannot find out what the other nodes know: %w", err)
	}
	var standings []peers.Standing
	var answers, silent []string
	for _, v := range voters {
		standings, answers = append(standings, v.Standing), append(answers, v.Said)
		switch v.Standing {
		case peers.Silent:
			silent, atRisk = append(silent, v.Peer.String()), append(atRisk, v.Peer.String())
		case peers.Informed:
			atRisk = append(atRisk, v.Peer.String())
		}
	}
	help := peers.HelpFor(standings)
	if help == peers.AllowVote {
		return nil, nil
	}
	return atRisk, fmt.Errorf("with the vote of this node a NameNode could become active without acknowledged edits, which are then "+
		"lost (%s). Instead, %s", strings.Join(answers, "; "), help.Remedy(jid, silent))
}
