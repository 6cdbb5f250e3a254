#include "node/replication/downstream.h"

#include "protocols/replication/psync.h"

namespace banyan::node {

namespace feed = replication::feed;
namespace primary_clock = replication::primary_clock;

Downstream::Downstream(Node& node, const Parts& parts)
    : node_(node),
      history_(node.log_history()),
      acknowledgements_(node.acknowledgements()),
      upstream_(parts.upstream),
      replicas_(parts.replicas),
      full_syncs_(parts.full_syncs),
      quorum_(parts.quorum),
      failover_(parts.failover),
      lease_(parts.lease),
      guardian_(parts.guardian),
      dropped_(parts.dropped),
      bounded_lag_(parts.bounded_lag) {}

void Downstream::adopt(Connection::Handover client, const Result<>& leads) {
  std::vector<std::string> words = std::move(client.words);
  Feed& added = replicas_.add(*this, std::move(client));
  history_.on(primary_clock::ReplicasChanged{replicas_.all().size()});
  if (!leads) return added.refuse(leads.error());
  if (const Result<> is_ours = quorum_.admit_replica(added.core().profile()); !is_ours)
    return added.refuse(is_ours.error());
  // The election is still running, so the request gets no reply. When this node has won, it closes
  // all links, and the replica sends its request again.
  if (quorum_.is_on() && !quorum_.leads() && words.size() == 4) return;
  answer(added, std::move(words));
}

void Downstream::answer(Feed& added, std::vector<std::string> words) {
  auto refusal =
      failover_.core().is_on() ? feed::Refusal::failing_over
      : ((is_replica() && !is_link_up()) || lease_.is_in_doubt()) &&
              !(quorum_.is_on() && added.core().profile().fetches)
          ? (is_replica() ? feed::Refusal::not_connected_to_primary : feed::Refusal::unconfirmed)
          : feed::Refusal::no;
  if (refusal == feed::Refusal::no) check_extensions(added);
  if (added.is_over()) return;
  if (equals_ignoring_case(words[0], "SYNC")) return added.on(feed::Sync{refusal});
  words.erase(words.begin());
  const Result<replication::PsyncRequest> request = replication::parse_psync(words);
  if (!request) return added.close(request.error().text());
  if (!is_replica()) guardian_.hear_replica(added.core(), *request);
  if (lease_.is_behind()) refusal = feed::Refusal::behind;
  history_.note_id_sent();
  history_.on_psync(*request);
  const replication::Verdict verdict =
      replication::judge(*request, replicas_.window_for(added, history_.window()));
  // The replica has newer data than this node, and a full resync would delete them. It must wait
  // until our primary has sent those data to this node too.
  const bool is_ahead = verdict.answer == replication::Continuation::not_held &&
                        request->first_wanted > verdict.window.next;
  if (is_replica() && is_ahead && refusal == feed::Refusal::no) refusal = feed::Refusal::behind;
  added.on(feed::Psync{*request, verdict, refusal, history_.describe_alone(),
                       upstream_.safekeeping().is_ordered()});
}

// Before its first acknowledgement a replica has no data, not even at offset 0.
void Downstream::on_acks(Feed& feed) {
  if (feed.core().is_in_doubt()) return acknowledgements_.remove_replica(feed.id());
  const log::Offset acked(feed.core().acked());
  if (!is_replica()) dropped_.on_copied(history_.now().id, acked);
  if (quorum_.is_on() ? quorum_.voter_of(feed.core()) != nullptr
                      : feed.core().profile().listening_port != 0)
    guardian_.on_copied();
  quorum_.on_confirmed(feed.core());
  if (acknowledgements_.on_replica(feed.id(), acked, log::Offset(feed.core().fsynced())))
    replicas_.note_change();
  bounded_lag_.look();
  failover_.on_acks();
}

void Downstream::on_feed_over(Feed& feed) {
  if (replicas_.find(feed.id()) == nullptr) return node_.snapshots().drop_target(feed);
  if (feed.core().was_admitted())
    node_.logger().notice("Replica {} is no longer connected.", feed.core().name());
  replicas_.remove(feed);
  acknowledgements_.remove_replica(feed.id());
  history_.on(primary_clock::ReplicasChanged{replicas_.all().size()});
  full_syncs_.forget(feed);
}

void Downstream::on_counter(feed::Counter counter) {
  switch (counter) {
    case feed::Counter::sync_full:
      ++counters_.full;
      break;
    case feed::Counter::sync_partial_ok:
      ++counters_.partial_ok;
      break;
    case feed::Counter::sync_partial_err:
      ++counters_.partial_error;
      break;
  }
}

void Downstream::pass_ack_request() { upstream_.on(replication::link::AckRequested{}); }

}  // namespace banyan::node
