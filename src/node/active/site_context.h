// SiteContext: what the links, the feeds and the commands of an active site share.
//
// Vocabulary   A primary *serves* its slots but for those that are being handed over; without a
//              cluster, all. It exchanges writes for these only.
// Threads      The main worker's, inside the gate.
#pragma once

#include "node/active/site_data.h"
#include "node/clients/deferred.h"
#include "node/clients/pause.h"
#include "node/clients/worker.h"
#include "protocols/active/compression.h"

namespace banyan::node {

class SiteLink;

// A node of a site, as the other sites are told of it.
struct SiteNode {
  std::string host;  // empty: the one that answers
  std::uint16_t port = 0;
  active::Slots slots{};  // of which it is the primary
};

struct SiteContext {
  explicit SiteContext(Node& of) : node(of), data(of) {}

  Instant now() { return node.main_worker().loop().now(); }
  // Offsets must not move during some pauses.
  bool may_write() { return !node.pause().stills_log(); }
  active::Standing standing(const active::Slots& slots, const std::string& other) {
    data.read();
    active::Standing result = active::Standing::of(data.site(), slots.only(served), data);
    result.copying = copying;
    result.copying.add(copied);
    result.followed = online.size() - online.count(other);
    return result;
  }
  // Each piece of a copy takes a look at all of the journal: that is to be short for a while.
  // False until it is.
  bool prepare_copy() {
    const bool was_wanted = now() < copies_until;
    copies_until = now() + 10s;
    node.wake_main();
    return data.site().journal().section_bytes() <= kCopyJournalBytes ||
           (was_wanted && !is_trimming);
  }
  static constexpr std::size_t kCopyJournalBytes = 8 * 1024 * 1024;

  // Of the keys in one piece. What is written again because of it should fit into the journal, and
  // its sections are looked for in all of that.
  std::size_t copy_bytes() {
    const std::int64_t part = node.settings().replication.active_backlog_bytes / 16;
    return std::max(static_cast<std::size_t>(std::clamp<std::int64_t>(part, 1024, 1024 * 1024)),
                    data.site().journal().section_bytes() / 8);
  }

  std::string for_sending(std::string message) {
    if (!node.settings().replication.active_compression) return message;
    return active::compressed(std::move(message));
  }
  // Answers a request of another site. The message does not count for maxmemory while it is passed
  // to the client's worker. Afterwards `unsent` holds the size of that client's output buffer.
  void answer(const DeferredReply& client, std::string message, std::shared_ptr<HeldBytes> unsent);

  Node& node;
  SiteData data;
  std::vector<std::string> names;  // of all sites, in order
  std::set<std::string> online;    // those with which it has links that work
  active::Slots served;
  active::Progress kept;      // what this site's replicas and its disk have, too
  std::uint64_t version = 0;  // of what a report says

  // One link at a time replaces slots by copies. Their writes are not sent meanwhile.
  SiteLink* copier = nullptr;
  active::Slots copying;
  // Nor afterwards, until the site keeps the log up to there: a replica that is promoted without
  // the copy would write the same changes again.
  active::Slots copied;
  log::Offset copied_at;
  Instant copies_until{};
  bool is_trimming = false;
  std::map<std::uint64_t, HeldBytes> sent_copies;  // by client: the last piece, until copies_until
};

}  // namespace banyan::node
