#include "programs/proxy/splitting/split_stream_read.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>

#include "programs/proxy/core/reply_text.h"
#include "programs/proxy/splitting/split_call.h"
#include "programs/proxy/splitting/split_wait.h"
#include "resp/reply_parser.h"

namespace banyan::proxy {
namespace {

// Returns the XREAD for one stream. It has all options but BLOCK, so that a server checks them.
std::vector<Bytes> read_of_one(Words words, std::span<const std::size_t> keys, std::size_t key) {
  std::vector<Bytes> read = {words[0]};
  for (std::size_t i = 1; i < keys.front(); ++i) {
    if (equals_ignoring_case(words[i], "block") && i + 2 < keys.front())
      ++i;
    else
      read.push_back(words[i]);
  }
  read.insert(read.end(), {words[key], words[key + keys.size()]});
  return read;
}

// Returns an empty text if no stream has entries. Failures count as streams without entries.
std::string join_streams(const Outcomes& outcomes, int protocol) {
  std::string streams;
  std::size_t count = 0;
  for (const Outcome& outcome : outcomes) {
    if (outcome.failure || is_null_reply(outcome.replies)) continue;
    streams += after_header(outcome.replies);
    ++count;
  }
  return count == 0 ? "" : fmt::format("{}{}\r\n{}", protocol == 3 ? '%' : '*', count, streams);
}

// Returns the id of the only entry in a reply to XREVRANGE or XREAD, or 0-0 if there is none.
std::string find_entry_id(Bytes reply, bool is_of_xread) {
  std::vector<resp::Value> parsed;
  if (!resp::ReplyParser().feed(reply, parsed) || parsed.empty()) return "0-0";
  const resp::Value* value = parsed.data();
  if (is_of_xread && value->kind == resp::Value::Kind::array && !value->items.empty())
    value = value->items.data();
  if (is_of_xread && !value->items.empty()) value = &value->items.back();
  while (!value->items.empty()) value = value->items.data();
  return value->text.empty() ? "0-0" : value->text;
}

class SplitStreamRead final : public SplitCall {
 public:
  SplitStreamRead(Client& client, const Request& request)
      : SplitCall(client, request, request.raw.size()) {}

  void start(Words words, std::span<const std::size_t> keys) {
    std::vector<client::Command> commands;
    for (const std::size_t key : keys) commands.push_back(make(read_of_one(words, keys, key)));
    run(std::move(commands), [this](const Outcomes& outcomes) {
      const auto bad = std::ranges::find_if(outcomes, &Outcome::is_bad);
      if (bad != outcomes.end()) return report(*bad);
      const std::string joined = join_streams(outcomes, protocol());
      reply(joined.empty() ? null_array(protocol()) : joined);
    });
  }
};

class SplitBlockingStreamRead final : public SplitWait {
 public:
  SplitBlockingStreamRead(Client& client, const Request& request, std::span<const std::size_t> keys)
      : SplitWait(client, request), keys_(keys.begin(), keys.end()), round_(router()) {}

 private:
  const std::string& id_of(std::size_t key) { return blocked().word(key + keys_.size()); }

  void look(std::optional<std::size_t> /*ready*/) override {
    std::vector<std::size_t> open = keys_;
    std::erase_if(open, [this](std::size_t key) { return id_of(key) != "$"; });
    open.empty() ? read() : find_ends(std::move(open));
  }

  // Servers before Redis 7.4 lack the id `+`, so it serves only users who may not run XREVRANGE.
  void find_ends(std::vector<std::size_t> open) {
    const bool uses_xread = waits().is_refused("XREVRANGE");
    std::vector<client::Command> commands;
    for (const std::size_t key : open) {
      const Bytes name = blocked().word(key);
      const std::array<Bytes, 6> range = {"XREVRANGE", name, "+", "-", "COUNT", "1"};
      const std::array<Bytes, 4> last = {"XREAD", "STREAMS", name, "+"};
      commands.push_back(make(uses_xread ? Words(last) : Words(range), kShortestSearch));
    }
    note_sent(round_.start(std::move(commands),
                           [this, keys = std::move(open), uses_xread](const Outcomes& outcomes) {
                             on_ends(keys, outcomes, uses_xread);
                           }));
  }

  void on_ends(std::span<const std::size_t> keys, const Outcomes& outcomes, bool is_of_xread) {
    bool has_missed = false;
    for (std::size_t i = 0; i < keys.size(); ++i) {
      const Outcome& outcome = outcomes[i];
      if (!is_of_xread && waits().note_refusal("XREVRANGE", outcome.replies)) continue;
      if (is_final(outcome)) return report(outcome);
      has_missed |= outcome.failure.has_value();
      if (!outcome.failure)
        blocked().set_word(keys[i] + keys_.size(), find_entry_id(outcome.replies, is_of_xread));
    }
    has_missed ? wait({}, true) : look(std::nullopt);
  }

  void read() {
    const std::vector<Bytes> words = blocked().words();
    std::vector<client::Command> commands;
    for (const std::size_t key : keys_)
      commands.push_back(make(read_of_one(words, keys_, key), kShortestSearch));
    note_sent(round_.start(std::move(commands), [this](const Outcomes& all) { on_read(all); }));
  }

  void on_read(const Outcomes& outcomes) {
    if (const auto bad = std::ranges::find_if(outcomes, is_final); bad != outcomes.end())
      return report(*bad);
    const std::string joined = join_streams(outcomes, owner().login().protocol());
    if (!joined.empty()) return reply(joined);
    std::vector<KeyWaits::Condition> conditions;
    for (const std::size_t key : keys_)
      conditions.push_back({{"XREAD", "COUNT", "1", "BLOCK", KeyWaits::kMilliseconds, "STREAMS",
                             blocked().word(key), id_of(key)}});
    wait(conditions, false);
  }

  // Returns true if the error would occur again in a later attempt.
  static bool is_final(const Outcome& outcome) {
    return outcome.failure ? outcome.failure->error.code() == Errc::custom : outcome.is_bad();
  }

  const std::vector<std::size_t> keys_;
  Round round_;
};

}  // namespace

void run_split_stream_read(Client& client, const Request& request,
                           std::span<const std::size_t> keys) {
  const auto is_total = [](Bytes word) {
    return equals_ignoring_case(word, "maxcount") || equals_ignoring_case(word, "maxsize");
  };
  if (keys.front() + 2 * keys.size() != request.words.size())
    client.replies().add(
        encode_error("ERR Unbalanced 'xread' list of streams: for each stream key an ID or '$' "
                     "must be specified."));
  else if (std::ranges::any_of(request.words.first(keys.front()), is_total))
    client.replies().add(refuse_to_split("MAXCOUNT and MAXSIZE cannot be split"));
  else if (!client::will_block(*request.facts, request.words))
    (new SplitStreamRead(client, request))->start(request.words, keys);
  else if (SplitWait::admit(client, request, keys.size()))
    SplitWait::begin(std::make_unique<SplitBlockingStreamRead>(client, request, keys), request);
}

}  // namespace banyan::proxy
