// ACTIVE PEER: the requests that the primaries of other sites send to this node.
//
//   NODES site                                  returns the nodes of this site, with their slots
//   FOLLOW from standing site names databases   returns a Plan, and allows PULL (site_feeds.h)
//   COPY from standing unused                   returns some slots and the functions, or nothing;
//                                               for a large slot, its first part (slot_senders.h)
//   PART                                        returns the next part
//   COMPARE keys                                returns the keys that differ (site_check.h)
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "node/active/active_site.h"
#include "node/replication/replication.h"

namespace banyan::node {

namespace {

std::vector<SiteNode> nodes_of_group(Node& node) {
  std::vector<SiteNode> nodes{{"", 0, active::Slots::all()}};
  if (node.replication().is_replica()) {
    const replication::Address& primary = *node.replication().upstream().link().primary();
    nodes = {{primary.host, static_cast<std::uint16_t>(primary.port), active::Slots::all()},
             {"", 0}};
  }
  for (const auto& [id, feed] : node.replication().replicas().all())
    if (const int port = feed->core().profile().listening_port; port != 0)
      nodes.push_back({feed->core().ip(), static_cast<std::uint16_t>(port)});
  return nodes;
}

void answer_peer(const DeferredReply& client, Result<std::string> result) {
  if (!result) return answer_error(client, result.error().reply_line());
  answer(client, [value = *std::move(result)](resp::ReplyWriter& reply) { reply.bulk(value); });
}

}  // namespace

void ActiveSite::serve(const DeferredReply& client, std::span<const std::string> words) {
  const auto is = [&](Bytes verb, std::size_t count) {
    return equals_ignoring_case(words[0], verb) && words.size() == count + 1;
  };
  if (!is_on()) return answer_error(client, "ERR This server has no active-site setting.");
  if (!has_started_) return answer_error(client, "LOADING This server is loading its data.");
  if (is("NODES", 1)) return answer_peer(client, describe_nodes(words));
  on_role();
  if (!leads_) return answer_error(client, "TRYAGAIN This server is not a primary.", true);
  if (is("PULL", 0)) return feeds_->pull(client);
  if (is("FOLLOW", 5)) return answer_peer(client, begin_feed(client.id, words));
  if (is("COPY", 3)) return send_copy(client, words);
  if (is("PART", 0)) return senders_->ask(client);
  if (is("COMPARE", 1)) return answer_peer(client, SiteCheck::compare(*context_, words[1]));
  answer_error(client, "ERR syntax error");
}

Result<std::string> ActiveSite::describe_nodes(std::span<const std::string> words) {
  if (words[1] != data().site().name())
    return fail("The site at this address is called " + data().site().name());
  active::Packer out;
  for (const SiteNode& node : nodes_ ? nodes_() : nodes_of_group(node_))
    out.add(node.host, node.port, node.slots);
  return std::move(out.bytes);
}

Result<active::Standing> ActiveSite::admit(std::span<const std::string> words) {
  if (std::ranges::count(peers_, words[1], &SitePeer::name) == 0)
    return fail(fmt::format("The active-peer setting of {} does not name the connecting site",
                            data().site().name()));
  active::Unpacker in(words[2]);
  active::Standing standing = active::Standing::unpack(in);
  if (!in.is_good())
    return fail("The request cannot be read; the sites may run incompatible versions");
  if (standing.newest_protocol < active::kOldestProtocol)
    return fail(context_->refuse(context_->too_old_text(words[1], standing.newest_protocol)));
  if (!standing.protocol())
    return fail(fmt::format(
        "{} supports versions {} to {} of the protocol between sites, but {} supports {} to {}",
        data().site().name(), active::kOldestProtocol, active::kNewestProtocol, words[1],
        standing.oldest_protocol, standing.newest_protocol));
  // A site that was forgotten with ACTIVE FORGET counts as a peer again when it reconnects.
  std::set<std::string> given_up = data().site().given_up();
  if (given_up.erase(words[1]) > 0 && context_->may_write())
    data().alone([&] { data().write_note(active::Note::given_up, active::pack_all(given_up)); });
  data().peers().on_standing(words[1], standing.has);
  return standing;
}

// A site of 0.5.0 revives or parks data only if it knows the versions of all others. It learns them
// from our reports if it has no link to those sites, and from our log after a rollback.
void ActiveSite::note_protocols() {
  const active::Site& site = data().site();
  active::Protocols protocols;
  for (const SitePeer& peer : peers_) {
    if (peer.is_given_up()) continue;
    unsigned version =
        peer.addresses().empty() ? context_->protocols[peer.name()] : peer.protocol();
    if (version == 0 && site.protocols().contains(peer.name()))
      version = site.protocols().at(peer.name());
    if (version != 0) protocols[peer.name()] = version;
  }
  if (protocols != site.protocols() && context_->may_write())
    data().alone([&] { data().write_note(active::Note::protocols, active::pack_all(protocols)); });
}

active::Plan ActiveSite::plan_for(const std::string& site, const active::Standing& asking) {
  return active::make_plan(asking, context_->standing(asking.has, site),
                           site > data().site().name());
}

Result<std::string> ActiveSite::begin_feed(std::uint64_t client,
                                           std::span<const std::string> words) {
  const std::string& name = data().site().name();
  const std::string names = fmt::format("{}", fmt::join(context_->names, ","));
  const std::string databases = std::to_string(node_.keyspace().database_count());
  if (words[3] != name) return fail("The site at this address is called " + name);
  on_names_of(words[1], words[4] == names);
  if (words[4] != names)
    return fail(fmt::format("{} has a different list of sites: {}", name, names));
  if (words[5] != databases)
    return fail(fmt::format("{} has {} databases, and all sites must have the same number", name,
                            databases));
  TRY(const active::Standing asking, admit(words));
  const active::Plan plan = plan_for(words[1], asking);
  for (SiteLink& link : std::ranges::find(peers_, words[1], &SitePeer::name)->links())
    link.on_too_old(asking.too_old.without(plan.copy).without(context_->copying));
  feeds_->follow(client, words[1], asking.node, asking.has.only(plan.follow));
  // The other site has not lost our writes if it is this one that has to copy.
  const active::Slots to_copy = data().site().has().lacking(asking.rested).without(plan.copy);
  const active::Progress rested = data().site().rested().only(plan.shared).without(to_copy);
  // The empty set has no meaning, but the protocol expects slots in its place.
  return active::pack_all(plan.shared, plan.follow, plan.copy, active::Slots(), *asking.protocol(),
                          context_->id, rested, plan.untraced);
}

void ActiveSite::send_copy(const DeferredReply& client, std::span<const std::string> words) {
  const Result<active::Standing> asking = admit(words);
  if (!asking) return answer_error(client, asking.error().reply_line());
  const bool has_later_name = words[1] > data().site().name();
  // Two sites must never copy the same slot from each other. If both try, the site with the earlier
  // name cancels its copy.
  if (has_later_name && !context_->copying.only(asking->has).empty()) context_->copier->end_copy();
  active::Slots slots;
  if (context_->prepare_copy() && is_turn_of(words[1], asking->has))
    data().alone([&] {
      slots = plan_for(words[1], *asking).copy;
      if (slots.empty()) return;
      data().peers().on_copy(words[1], send_piece(client, slots, *asking));
      for (SiteLink& link : std::ranges::find(peers_, words[1], &SitePeer::name)->links())
        link.stop_following(slots);
    });
  if (slots.empty()) answer(client, [](resp::ReplyWriter& reply) { reply.array(0); });
}

// Two sites that have the same writes for this one copy it in turn. Otherwise both would replay
// those writes, and one of them would have to copy again.
bool ActiveSite::is_turn_of(const std::string& site, const active::Progress& has) {
  const Instant now = context_->now();
  std::erase_if(copiers_, [&](const auto& each) { return now > each.second.until; });
  for (const auto& [name, other] : copiers_)
    if (name != site && !copiers_.contains(site) && !data().site().has().has(has.common(other.has)))
      return false;
  copiers_[site].has.add(has);
  copiers_[site].until = now + 10s;
  return true;
}

// Sends the first few of the slots, and returns them. A piece should fit into the journal. It grows
// with the journal, all of which is searched for each piece.
active::Slots ActiveSite::send_piece(const DeferredReply& client, const active::Slots& slots,
                                     const active::Standing& asking) {
  constexpr std::size_t kPieceBytesMax = 128 * 1024 * 1024, kUntracedKeyBytes = 256;
  const active::Site& site = data().site();
  const std::size_t journal = site.journal().section_bytes();
  const auto least = static_cast<std::size_t>(std::clamp<std::int64_t>(
      node_.settings().replication.active_backlog_bytes / 16, 16 * 1024, 4 * 1024 * 1024));
  // A site whose changes have left no traces has to decide each of its own keys as well.
  const std::size_t untraced = site.has().has(asking.rested) ? 0 : asking.keys * kUntracedKeyBytes;
  const auto [piece, bytes] =
      active::first_slots(slots, std::clamp(journal / 8, least, kPieceBytesMax),
                          (journal + untraced) / kClusterSlots, data());
  if (std::max(bytes, journal) > active::kLargeBytes) {
    senders_->begin(client, piece);
    return piece;
  }
  std::vector<std::string> libraries;
  for (auto& [name, text] : data().libraries()) libraries.push_back(std::move(text));
  for (const auto& [database, catalog] : data().catalogs())
    libraries.push_back(fmt::format("{} {}", database, catalog));
  context_->answer(client, active::make_copy(site.pack(piece), piece, data()),
                   context_->sent_copies[client.id] = context_->new_charge(), std::move(libraries));
  return piece;
}

}  // namespace banyan::node
