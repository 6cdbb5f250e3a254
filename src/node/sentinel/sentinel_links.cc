#include "node/sentinel/sentinel_links.h"

namespace banyan::node {
namespace {

constexpr std::size_t kReplyMax = 16 << 20;  // INFO with ten thousand replicas is a tenth

}  // namespace

SentinelLinks::Link::Link(SentinelLinks& links, sentinel::LinkId link, const Address& to,
                          const ConnectOptions& options)
    : owner(links),
      id(link),
      connection(links.loop_, to, *this,
                 {.connect = options,
                  .replies = {.depth_max = 8, .bulk_max = kReplyMax, .items_max = 1000}}) {}

void SentinelLinks::connect(const sentinel::Connect& action, const ConnectOptions& options) {
  const Address to{action.to.host, static_cast<std::uint16_t>(action.to.port), {}};
  links_[action.link] = std::make_unique<Link>(*this, action.link, to, options);
}

void SentinelLinks::send(const sentinel::Send& action) {
  const auto found = links_.find(action.link);
  if (found == links_.end()) return;
  Link& link = *found->second;
  const std::vector<Bytes> words(action.words.begin(), action.words.end());
  link.connection.send(words, [&link](resp::Value reply) { link.on_reply(std::move(reply)); });
  link.connection.flush();
}

std::vector<sentinel::Unacknowledged> SentinelLinks::unacknowledged() {
  std::vector<sentinel::Unacknowledged> all;
  for (const auto& [id, link] : links_)
    if (link->connection.stream() &&
        (!link->connection.is_open() || link->connection.awaited() > 0))
      all.push_back({id, link->connection.stream()->unacknowledged_for()});
  return all;
}

void SentinelLinks::close(const sentinel::Closed& event) {
  links_.erase(event.link);
  on_event_(event);
}

}  // namespace banyan::node
