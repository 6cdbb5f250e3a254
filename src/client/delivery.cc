#include "client/delivery.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

namespace banyan::client {

Delivery::Delivery(const std::string& site, const Words& keys)
    : question_{"ACTIVE", "HOMES", site} {
  question_.insert(question_.end(), keys.begin(), keys.end());
}

void Delivery::ask(TopologyOwner& owner, Server& local_primary) {
  if (std::exchange(is_asking_, true)) return;
  owner.ask(local_primary, {question_},
            [self = shared_from_this(), &owner, &local_primary](const auto& answers) {
              self->is_asking_ = false;
              if (answers)
                self->on_reply(local_primary, answers->front());
              else
                self->error_ = answers.error().describe();
              if (self->is_complete_) owner.on_route_available();
            });
}

void Delivery::on_reply(const Server& from, const resp::Value& reply) {
  error_ = reply.is_error() ? reply.text : "";
  is_complete_ = error_.starts_with("ERR wrong number of arguments");
  if (reply.items.size() != 2) return;
  const std::int64_t needed = reply.items[0].integer, reached = reply.items[1].integer;
  // After a failover, the offset of an earlier reply means nothing.
  needed_ = std::exchange(primary_, &from) == &from ? std::min(needed_, needed) : needed;
  is_complete_ = reached >= needed_;
}

std::string Delivery::reason_to_wait() const {
  return fmt::format(
      "the command also has keys without a home, and {} has not received the earlier writes of "
      "the local site{}{}",
      site(), error_.empty() ? "" : ": ", error_);
}

}  // namespace banyan::client
