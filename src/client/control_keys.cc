#include "client/control_keys.h"

#include <fmt/core.h>

#include <algorithm>
#include <functional>
#include <memory>

#include "base/number.h"
#include "resp/reply_cutter.h"
#include "resp/request_writer.h"
#include "topology/slot_map.h"

namespace banyan::client {
namespace {

using topology::SlotMap;

// If a server has one key besides the two control keys, the probability that all these draws miss
// it is about 10^-11.
constexpr std::uint32_t kDraws = 64;

// This script flushes a server but keeps the slot map. The key that permits a copy is deleted
// together with the copied keys, which makes a running slot move restart its current step.
constexpr Bytes kFlushAllButMap = R"(
local fields = redis.call('HGETALL', KEYS[1])
local reply = redis.pcall(unpack(ARGV))
if reply.err then return reply end
for i = 1, #fields, 2 do redis.call('HSET', KEYS[1], fields[i], fields[i + 1]) end
return reply)";

std::vector<Bytes> split_replies(Bytes replies) {
  std::vector<Bytes> all;
  while (!replies.empty()) {
    const Result<std::size_t> size = resp::ReplyCutter().find_end(replies);
    if (!size || *size == 0) break;
    all.push_back(replies.substr(0, *size));
    replies.remove_prefix(*size);
  }
  return all;
}

bool is_control_key_reply(Bytes reply) {
  if (!reply.starts_with('$')) return false;
  reply.remove_prefix(reply.find('\n') + 1);
  return reply.size() >= 2 && topology::is_control_key(reply.substr(0, reply.size() - 2));
}

// Passes the replies to a function, which either calls the Answer or starts another command for it.
class Intercepted final : public Answer {
 public:
  using OnReplies = std::move_only_function<void(Bytes replies)>;

  static void start(Router& router, Command command, Answer& answer, OnReplies on_replies) {
    router.start(std::move(command), *new Intercepted(answer, std::move(on_replies)));
  }

  void on_reply(Bytes replies) override {
    const std::unique_ptr<Intercepted> self(this);
    on_replies_(replies);
  }
  void on_failure(const Failure& failure) override {
    const std::unique_ptr<Intercepted> self(this);
    answer_.on_failure(failure);
  }

 private:
  Intercepted(Answer& answer, OnReplies on_replies)
      : answer_(answer), on_replies_(std::move(on_replies)) {}

  Answer& answer_;
  OnReplies on_replies_;
};

// This uses HGET because every user of a proxy may run it. If the server refuses one of the two
// checks, that control key is not subtracted.
void count_keys(Router& router, Command command, Answer& answer) {
  resp::append_command(command.bytes, {"HGET", SlotMap::kKey, "version"});
  resp::append_command(command.bytes, {"EXISTS", SlotMap::kCopyKey});
  command.replies = 3;
  command.is_transaction = true;  // if the first command is refused, all are retried
  Intercepted::start(router, std::move(command), answer, [&answer](Bytes replies) {
    const std::vector<Bytes> all = split_replies(replies);
    const Bytes size = all.at(0);
    const auto keys = parse_int(size.substr(1, size.size() - 3));
    if (size[0] != ':' || !keys) return answer.on_reply(size);
    const bool has_map = all.at(1).starts_with('$') && !all[1].starts_with("$-1");
    const std::int64_t hidden = (has_map ? 1 : 0) + (all.at(2) == ":1\r\n" ? 1 : 0);
    answer.on_reply(fmt::format(":{}\r\n", std::max(*keys, hidden) - hidden));
  });
}

void draw_key(Router& router, const Command& command, Answer& answer) {
  const Bytes none = router.deployment().login.protocol == 3 ? "_\r\n" : "$-1\r\n";
  Intercepted::start(router, command, answer, [&router, &answer, command, none](Bytes reply) {
    if (!is_control_key_reply(reply)) return answer.on_reply(reply);
    Command again = command;
    for (again.replies = 1; again.replies < kDraws; ++again.replies) again.bytes += command.bytes;
    Intercepted::start(router, std::move(again), answer, [&answer, none](Bytes replies) {
      const std::vector<Bytes> all = split_replies(replies);
      const auto found = std::ranges::find_if_not(all, is_control_key_reply);
      answer.on_reply(found == all.end() ? none : *found);
    });
    router.flush();
  });
}

// If the server refuses the script, the original command is sent instead. The server then either
// runs it or returns its own error.
void flush_keys(Router& router, std::span<const Bytes> words, Command plain, Answer& answer) {
  std::vector<Bytes> call = {"EVAL", kFlushAllButMap, "1", SlotMap::kKey};
  call.insert(call.end(), words.begin(), words.end());
  Command script = plain;
  script.bytes.clear();
  resp::append_command(script.bytes, call);
  Intercepted::start(router, std::move(script), answer,
                     [&router, &answer, plain = std::move(plain)](Bytes reply) mutable {
                       if (!reply.starts_with("-NOPERM") && !reply.starts_with("-ERR"))
                         return answer.on_reply(reply);
                       router.start(std::move(plain), answer);
                       router.flush();
                     });
}

}  // namespace

bool touches_control_key(const CommandFacts* facts, std::span<const Bytes> words) {
  if (facts == nullptr) return words.size() > 1 && topology::is_control_key(words[1]);
  if (facts->name == "swapdb") return true;
  if (std::ranges::none_of(words, topology::is_control_key)) [[likely]]
    return false;
  if (!has_right_arity(*facts, words.size())) return false;  // the server refuses it
  std::vector<std::size_t> keys;
  find_keys(*facts, words, keys);
  return std::ranges::any_of(keys, [&](auto key) { return topology::is_control_key(words[key]); });
}

bool may_take_two_rounds(const CommandFacts& facts) {
  return facts.name == "randomkey" || facts.name == "flushall" || facts.name == "flushdb";
}

bool meets_control_keys(const CommandFacts& facts) {
  return facts.spread == Spread::everywhere &&
         (facts.name == "keys" || facts.name == "dbsize" || may_take_two_rounds(facts));
}

void start_around_control_keys(Router& router, const CommandFacts& facts,
                               std::span<const Bytes> words, Command command, Answer& answer) {
  if (facts.name == "dbsize") return count_keys(router, std::move(command), answer);
  if (facts.name == "randomkey") return draw_key(router, command, answer);
  if (facts.name != "keys") return flush_keys(router, words, std::move(command), answer);
  Intercepted::start(router, std::move(command), answer,
                     [&answer](Bytes reply) { answer.on_reply(without_control_keys(reply)); });
}

std::string without_control_keys(Bytes reply) {
  if (!reply.starts_with('*') ||
      (!reply.contains(SlotMap::kKey) && !reply.contains(SlotMap::kCopyKey)))
    return std::string(reply);
  std::vector<Bytes> keys = split_replies(reply.substr(reply.find('\n') + 1));
  std::erase_if(keys, is_control_key_reply);
  std::string out = fmt::format("*{}\r\n", keys.size());
  for (const Bytes key : keys) out += key;
  return out;
}

}  // namespace banyan::client
