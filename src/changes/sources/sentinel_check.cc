#include "changes/sources/sentinel_check.h"

#include <fmt/core.h>

#include "client/line.h"

namespace banyan::changes {

// The check of one Sentinel, and of the primary that it names.
class SentinelCheck::Probe {
 public:
  Probe(SentinelCheck& check, const client::Deployment& servers, Address sentinel,
        std::string group, std::string option)
      : check_(check),
        sentinel_(std::move(sentinel)),
        group_(std::move(group)),
        option_(std::move(option)),
        to_sentinel_(check.loop_, servers.sentinel_login),
        to_primary_(check.loop_, servers.login) {
    ask_sentinel();
  }
  ~Probe() { check_.loop_.cancel(timer_); }

 private:
  static constexpr Duration kPause = 5s;

  // Only SENTINEL MASTER says that a group is unknown.
  void ask_sentinel() {
    client::Questions questions;
    for (const Bytes view : {"MASTER", "GET-MASTER-ADDR-BY-NAME"})
      questions.add({"SENTINEL", view, group_});
    to_sentinel_.ask(sentinel_, std::move(questions), [this](const auto& replies) {
      if (!replies) return blame_sentinel(replies.error().describe());
      for (const resp::Value& reply : *replies)
        if (reply.is_error()) return blame_sentinel("SENTINEL: " + reply.text);
      if (const std::vector<resp::Value>& parts = replies->back().items; parts.size() == 2)
        if (const auto at = client::parse_endpoint(parts[0].text + ":" + parts[1].text, sentinel_))
          return ping(*at);
      blame_sentinel("the reply contains no address of a primary");
    });
  }

  void blame_sentinel(Bytes cause) {
    const std::string name = sentinel_.to_string();
    if (cause.starts_with(name + ": ")) cause.remove_prefix(name.size() + 2);
    end_attempt(
        cause.starts_with("AUTH") || cause.contains("NOAUTH")
            ? fmt::format("cannot log in to the Sentinel {} (see {}): {}", name, option_, cause)
            : fmt::format("cannot ask the Sentinel {} for the primary of {}: {}", name, group_,
                          cause));
  }

  void ping(const Address& primary) {
    to_primary_.ask(
        primary, client::Questions().add({"PING"}), [this, primary](const auto& replies) {
          if (!replies)
            return end_attempt(
                fmt::format("cannot connect to the primary that the Sentinel {} names: {}",
                            sentinel_.to_string(), replies.error().describe()));
          if (!last_failure_.empty())
            check_.log_(fmt::format("the Sentinel {} and the primary {} can be reached now",
                                    sentinel_.to_string(), primary.to_string()));
          end_attempt("");
        });
  }

  void end_attempt(const std::string& failure) {
    if (std::exchange(last_failure_, failure) != failure && !failure.empty()) check_.log_(failure);
    timer_ = check_.loop_.call_after(kPause, [this] { ask_sentinel(); });
  }

  SentinelCheck& check_;
  const Address sentinel_;
  const std::string group_, option_;
  client::ServerLine to_sentinel_, to_primary_;
  TimerId timer_ = TimerId::none;
  std::string last_failure_;  // the log line of the last attempt, if it failed
};

SentinelCheck::SentinelCheck(Loop& loop, Log log) : loop_(loop), log_(std::move(log)) {}

SentinelCheck::~SentinelCheck() = default;

void SentinelCheck::watch(const client::Deployment& servers, const std::string& option) {
  for (const client::Origin& origin : servers.origins) {
    if (origin.sentinel_group.empty()) continue;
    for (const Address& address : origin.servers)
      probes_.push_back(
          std::make_unique<Probe>(*this, servers, address, origin.sentinel_group, option));
  }
}

}  // namespace banyan::changes
