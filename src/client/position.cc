#include "client/position.h"

#include <fmt/core.h>

#include <algorithm>
#include <memory>
#include <string>

#include "resp/info_text.h"
#include "resp/request_writer.h"

namespace banyan::client {
namespace {

// Builds a position from the reply to INFO replication. The object destroys itself afterwards.
class EndOfLog final : public Answer {
 public:
  EndOfLog(const Router& router, Instant write_began, Answer& answer)
      : router_(router), write_began_(write_began), answer_(answer) {}

  void on_reply(Bytes info) override {
    const std::unique_ptr<EndOfLog> self(this);
    if (info.starts_with('-')) return answer_.on_reply(info);
    const Bytes id = resp::info_field(info, "master_replid");
    const Bytes end = resp::info_field(info, "master_repl_offset");
    if (id.empty() || end.empty())
      return answer_.on_reply("-ERR the server does not report a replication position\r\n");
    const std::string position = may_lack_the_write(resp::info_field(info, "role"))
                                     ? std::string(id.size(), '0') + ":0"
                                     : fmt::format("{}:{}", id, end);
    answer_.on_reply(fmt::format("${}\r\n{}\r\n", position.size(), position));
  }
  void on_failure(const Failure& failure) override {
    const std::unique_ptr<EndOfLog> self(this);
    answer_.on_failure(failure);
  }

 private:
  // A broken connection may mean that the primary has restarted with older data.
  bool may_lack_the_write(Bytes role) const {
    if (write_began_ == Instant()) return false;
    const Group* const group = router_.find_group(0);
    return role != "master" || group == nullptr || group->primary == nullptr ||
           write_began_ <= std::max(group->replaced_at, group->primary->broke_at);
  }

  const Router& router_;
  const Instant write_began_;
  Answer& answer_;
};

}  // namespace

Router::Ticket run_for_position(Router& router, const CommandFacts& facts,
                                std::span<const Bytes> words, const CallOptions& options,
                                Answer& answer) {
  if (!router.has_one_group()) {
    answer.on_reply(
        "-ERR a position applies to one group of servers, but this deployment has several "
        "groups\r\n");
    return {};
  }
  if (facts.name != "client|position" || words.size() != 2)
    return router.start(make_command(router, &facts, words, options), answer);
  Command info{
      .place = 0, .is_readonly = true, .sender = options.sender, .timeout = options.timeout};
  resp::append_command(info.bytes, {"INFO", "replication"});
  const Instant write_began = options.write_began.value_or(router.write_began());
  router.start(std::move(info), *std::make_unique<EndOfLog>(router, write_began, answer).release());
  return {};
}

}  // namespace banyan::client
