// ACTIVE PEER: the requests that the primaries of other sites send to this node.
//
//   NODES site                                  returns the nodes of this site, with their slots
//   FOLLOW from standing site names databases   returns a Plan, and allows PULL (site_feeds.h)
//   COPY from standing digests                  returns some slots and the functions, or nothing;
//                                               for a large slot, its first part (slot_senders.h)
//   PART                                        returns the next part
//   COMPARE keys                                returns the keys that differ (site_check.h)
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "node/active/active_site.h"
#include "node/replication/replication.h"
#include "protocols/active/copy.h"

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

template <class Reply>
void answer_peer(const DeferredReply& client, Result<Reply> result) {
  if (!result) return answer_error(client, result.error().reply_line());
  answer(client, [value = *std::move(result)](resp::ReplyWriter& reply) {
    if constexpr (std::is_same_v<Reply, std::string>) {
      reply.bulk(value);
    } else {
      reply.array(value.size());
      for (const std::string& each : value) reply.bulk(each);
    }
  });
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
  if (is("COMPARE", 1))
    return answer_peer<std::string>(client, SiteCheck::compare(*context_, words[1]));
  answer_error(client, "ERR syntax error");
}

Result<std::string> ActiveSite::describe_nodes(std::span<const std::string> words) {
  if (words[1] != data().site().name())
    return fail("The site at this address is called " + data().site().name());
  active::Packer out;
  for (const SiteNode& node : nodes_ ? nodes_() : nodes_of_group(node_)) {
    out.text(node.host);
    out.number(node.port);
    node.slots.pack(out);
  }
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
  if (!standing.protocol())
    return fail(fmt::format(
        "{} supports versions {} to {} of the protocol between sites, but {} supports {} to {}",
        data().site().name(), active::kOldestProtocol, active::kNewestProtocol, words[1],
        standing.oldest_protocol, standing.newest_protocol));
  readmit(words[1]);
  return standing;
}

// A site that was forgotten with ACTIVE FORGET counts as a peer again when it reconnects.
void ActiveSite::readmit(const std::string& site) {
  std::set<std::string> given_up = data().site().given_up();
  if (given_up.erase(site) > 0 && context_->may_write())
    data().alone([&] { active::Site::write_given_up(given_up, data()); });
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
  const active::Plan plan =
      active::make_plan(asking, context_->standing(asking.has, words[1]), words[1] > name);
  feeds_->follow(client, words[1], *asking.protocol(), asking.has.only(plan.follow));
  active::Packer out;
  for (const active::Slots* const slots : {&plan.shared, &plan.follow, &plan.copy, &plan.refused})
    slots->pack(out);
  out.number(*asking.protocol());
  return std::move(out.bytes);
}

void ActiveSite::send_copy(const DeferredReply& client, std::span<const std::string> words) {
  const Result<active::Standing> asking = admit(words);
  if (!asking) return answer_error(client, asking.error().reply_line());
  const bool has_later_name = words[1] > data().site().name();
  // Two sites must never copy the same slot from each other. If both try, the site with the earlier
  // name cancels its copy.
  if (has_later_name && !context_->copying.only(asking->has).empty()) context_->copier->end_copy();
  std::vector<std::string> reply;
  bool is_streamed = false;
  if (context_->prepare_copy())
    data().alone([&] {
      const active::Slots slots =
          active::make_plan(*asking, context_->standing(asking->has, words[1]), has_later_name)
              .copy;
      if (slots.empty()) return;
      const active::Slot first = slots.spans()[0].first;
      is_streamed = asking->protocol() >= 2 && active::is_large(first, data());
      if (is_streamed)
        senders_->begin(client, first);
      else
        reply = make_copy(client.id, slots, words[3]);
      for (SitePeer& peer : peers_)
        for (SiteLink& link : peer.links())
          if (peer.name() == words[1]) link.stop_following(slots);
    });
  if (!is_streamed) answer_peer<std::vector<std::string>>(client, std::move(reply));
}

std::vector<std::string> ActiveSite::make_copy(std::uint64_t client, const active::Slots& slots,
                                               Bytes digests) {
  std::vector<std::string> reply;
  reply.push_back(active::make_copy(data().site(), slots, digests, context_->copy_bytes(), data()));
  context_->sent_copies.try_emplace(client, data()).first->second.set(4 * reply[0].capacity());
  reply[0] = context_->for_sending(std::move(reply[0]));
  for (const auto& [name, library] : node_.shared().functions.all()) reply.push_back(library->text);
  return reply;
}

}  // namespace banyan::node
