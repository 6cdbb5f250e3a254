#include "client/delivery.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

namespace banyan::client {

void Delivery::add(Place sender, Bytes key) {
  Words& question = senders_[sender].question;
  if (question.empty()) question = {"ACTIVE", "HOMES", receiver_};
  question.emplace_back(key);
}

bool Delivery::ask(TopologyOwner& owner, const GroupTable& groups) {
  bool is_complete = true;
  for (auto& [place, sender] : senders_) {
    Server* const primary = groups.at(place).primary;
    if (sender.is_complete || (place != 0 && (primary == nullptr || primary->is_backing_off())))
      continue;
    is_complete = false;
    if (primary == nullptr || std::exchange(sender.is_asking, true)) continue;
    owner.ask(*primary, {sender.question},
              [self = shared_from_this(), &owner, at = place, primary](const auto& answers) {
                self->on_reply(at, *primary, answers);
                if (self->senders_[at].is_complete) owner.on_route_available();
              });
  }
  return is_complete;
}

void Delivery::on_reply(Place place, const Server& from,
                        const Result<std::vector<resp::Value>>& answers) {
  Sender& sender = senders_[place];
  sender.is_asking = false;
  if (!answers || answers->front().items.size() != 2) {
    error_ = answers ? answers->front().text : answers.error().describe();
    sender.is_complete = place != 0 || error_.starts_with("ERR wrong number of arguments");
    return;
  }
  error_.clear();
  const std::int64_t needed = answers->front().items[0].integer;
  // After a failover, the offset of an earlier reply means nothing.
  const bool is_same_log = std::exchange(sender.primary, &from) == &from;
  sender.needed = is_same_log ? std::min(sender.needed, needed) : needed;
  sender.is_complete = answers->front().items[1].integer >= sender.needed;
}

std::string Delivery::reason_to_wait() const {
  return fmt::format(
      "the command also has keys that are written at another site, and {} has not received the "
      "earlier writes to them{}{}",
      receiver_, error_.empty() ? "" : ": ", error_);
}

}  // namespace banyan::client
