// SiteContext: the state that the links, the feeds and the commands of an active site share.
//
// Vocabulary   A primary *serves* its slots, except for those that are being handed over. Outside
//              cluster mode, it serves all slots. It exchanges writes only for slots that it
//              serves.
// Threads      The main worker's thread, inside the gate.
#pragma once

#include "node/active/site_data.h"
#include "node/clients/deferred.h"
#include "node/clients/pause.h"
#include "node/clients/worker.h"
#include "protocols/active/copies/copy.h"

namespace banyan::node {

class SiteLink;

// A node of a site, as it is described to the other sites.
struct SiteNode {
  std::string host;  // empty for the node that sends the reply
  std::uint16_t port = 0;
  active::Slots slots{};  // the slots of which the node is the primary
};

struct SiteContext {
  explicit SiteContext(Node& of) : node(of), data(of) {}

  Instant now() { return node.main_worker().loop().now(); }
  // Returns false during the kinds of pause in which the offset of the log must not move.
  bool may_write() { return !node.pause().stills_log(); }
  active::Standing standing(const active::Slots& slots, const std::string& other) {
    data.read();
    active::Standing result = active::Standing::of(data.site(), slots.only(served), data);
    result.copying = copying;
    result.copying.add(copied);
    result.followed = online.size() - online.count(other);
    result.node = id;
    return result;
  }
  // Notes that a copy is under way. The source passes over its whole journal for each piece, so
  // this returns false while a long journal is being trimmed anyway.
  bool prepare_copy() {
    const bool was_wanted = now() < copies_until;
    copies_until = now() + 10s;
    return data.site().journal().section_bytes() <= active::kLargeBytes ||
           (was_wanted && !is_trimming);
  }

  // Logs once why the request of another site is refused, and returns that reason.
  std::string refuse(std::string reason);
  // `protocol` is the newest version that the site speaks.
  std::string too_old_text(const std::string& site, std::uint64_t protocol);

  // Replies to a request from another site, with the message alone, or with an array of the message
  // and `more`. Afterwards `unsent` holds the size of that client's output buffer. Only the
  // client's worker changes it.
  void answer(const DeferredReply& client, std::string message,
              std::shared_ptr<store::Charge> unsent,
              std::optional<std::vector<std::string>> more = std::nullopt);
  std::shared_ptr<store::Charge> new_charge() const {
    return std::make_shared<store::Charge>(data.messages());
  }

  Node& node;
  SiteData data;
  const std::uint64_t id = random_seed(node.env()) | 1;  // see Standing::node
  UnixMs clock = 1;                  // all commands that began before this time are in the log
  std::vector<std::string> names;    // the names of all sites, sorted
  std::set<std::string> online;      // the sites to which this node has working links
  std::set<std::string> exchanging;  // the sites that are linked, but wait for some copy
  std::set<std::string> refusals;    // the reasons that refuse() has logged
  active::Protocols protocols;  // of the sites without a link, as the others have reported them
  active::Slots served;
  active::Progress kept;      // the writes that this site's replicas and disk also have
  std::uint64_t version = 0;  // increases when the content of a report may have changed

  // Only one link at a time replaces slots by copies. The writes of the slots in `copying` are not
  // sent in the meantime.
  SiteLink* copier = nullptr;
  active::Slots copying;
  std::size_t copied_bytes = 0;  // what the present copy has added to the journal
  // The writes of these slots are held back after the copy as well, until the site keeps the log up
  // to `copied_at`. A replica that was promoted without the copy would replay the same writes
  // again.
  active::Slots copied;
  log::Offset copied_at;
  Instant copies_until{};
  bool is_trimming = false;
  // By client, the memory of the last piece that was sent. It is counted until copies_until.
  std::map<std::uint64_t, std::shared_ptr<store::Charge>> sent_copies;
};

}  // namespace banyan::node
