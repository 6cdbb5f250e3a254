#include "programs/backup/restoring/piecewise.h"

#include <fmt/core.h>

#include <array>

#include "commands/keys/dump_codec.h"
#include "data/documents/text.h"
#include "data/persist/owned_entry.h"
#include "data/persist/value_commands.h"
#include "data/values/document_body.h"
#include "resp/request_parser.h"
#include "resp/request_writer.h"
#include "topology/slot_map.h"

namespace banyan::backup {
namespace {

// Returns nothing for the types that a single command writes.
Bytes length_command(values::Type type) {
  using values::Type;
  constexpr auto kCommands = std::to_array<std::pair<Type, Bytes>>({{Type::list, "LLEN"},
                                                                    {Type::set, "SCARD"},
                                                                    {Type::sorted_set, "ZCARD"},
                                                                    {Type::hash, "HLEN"},
                                                                    {Type::stream, "XLEN"}});
  const auto* const found = std::ranges::find(kCommands, type, &std::pair<Type, Bytes>::first);
  return found == kCommands.end() ? "" : found->second;
}

// One key on its way. A transaction keeps its commands in order if they are redirected. Between two
// transactions, an eviction or a failover can undo a part, so each one asks for the length at its
// beginning and its end, and the last one does nothing else.
class Construction {
 public:
  Construction(const DumpedKey& dumped, std::uint32_t slots, bool replaces)
      : dumped_(dumped), temporary_(temporary_name(dumped.key.key, slots)), replaces_(replaces) {
    const values::EncodingLimits limits;
    const Result<store::Entry*> loaded =
        keys::restore_value(temporary_, dumped.payload, {.limits = limits, .keep_expired = true});
    CHECK(loaded && *loaded != nullptr);  // the payload is our own
    const persist::OwnedEntry entry(*loaded);
    resp::append_command(commands_, {"DEL", temporary_});
    if (entry->type() == values::Type::document)
      resp::append_command(commands_, {"JSON.SET", temporary_, "$",
                                       json_of(values::DocumentBody::of(entry->body()))});
    else
      persist::append_as_commands(commands_, *entry);
    if (dumped.expiry != kNoExpiry)
      resp::append_command(commands_, {"PEXPIREAT", temporary_, std::to_string(dumped.expiry)});
    if (commands_.size() > kTransactionBytes) length_command_ = length_command(entry->type());
  }

  bool is_done() const { return step_ == Step::done; }
  const Servers::Answer& outcome() const { return outcome_; }

  Servers::Request next_request() {
    const changes::Key& key = dumped_.key;
    if (step_ == Step::build)
      return {.key = key, .commands = next_transaction(), .is_transaction = true};
    if (step_ == Step::discard) return {key, one_command({"DEL", temporary_}), true};
    return {key, one_command({replaces_ ? "RENAME" : "RENAMENX", temporary_, key.key})};
  }

  void take(Servers::Answer answer) {
    const auto replace_by = [&](Bytes error) {
      answer.replies = changes::Replies{resp::Value::of_text(resp::Value::Kind::error, error)};
    };
    if (answer.error().empty() && step_ == Step::build && !take_lengths(answer.replies->back()))
      replace_by(kValueVanished);
    if (answer.replies && step_ == Step::rename &&
        answer.replies->front() == resp::Value::of_integer(0))
      replace_by("BUSYKEY");
    if (step_ != Step::discard) outcome_ = std::move(answer);
    if (step_ != Step::discard && !outcome_.error().empty())
      step_ = Step::discard;
    else if (step_ != Step::build)
      step_ = Step::done;
    else if (length_command_.empty() || is_final_)
      step_ = Step::rename;
  }

 private:
  enum class Step : std::uint8_t { build, rename, discard, done };

  static constexpr std::size_t kTransactionBytes = std::size_t{256} << 10;

  // Returns whether the value was as the last transaction had left it.
  bool take_lengths(const resp::Value& results) {
    if (results.items.empty()) return false;
    if (length_command_.empty()) return true;
    const bool was_intact = !length_ || length_ == results.items.front().integer;
    length_ = may_shrink_ ? std::nullopt : std::optional(results.items.back().integer);
    return was_intact;
  }

  changes::Questions next_transaction() {
    constexpr resp::Limits kAnySize{.bulk_max = SIZE_MAX / 2, .arguments_max = INT32_MAX};
    changes::Questions transaction = one_command({"MULTI"});
    resp::RequestParser parser;
    std::vector<Bytes> words;
    const bool is_split = !length_command_.empty();
    const std::size_t end =
        is_split ? std::min(sent_ + kTransactionBytes, commands_.size()) : commands_.size();
    is_final_ = sent_ == commands_.size();
    if (is_split) transaction.add({length_command_, temporary_});
    for (; sent_ < end; sent_ += parser.consumed()) {
      words.clear();
      const auto parsed = parser.parse(Bytes(commands_).substr(sent_), kAnySize, words);
      CHECK(parsed == resp::RequestParser::Outcome::command);
      transaction.add(words);
      may_shrink_ = may_shrink_ || words[0] == "HPEXPIREAT";  // these follow all the fields
    }
    if (is_split) transaction.add({length_command_, temporary_});
    transaction.add({"EXEC"});
    return transaction;
  }

  const DumpedKey& dumped_;
  const std::string temporary_;
  const bool replaces_;
  std::string commands_;
  std::size_t sent_ = 0;
  Bytes length_command_;  // empty if one transaction suffices
  std::optional<std::int64_t> length_;
  bool may_shrink_ = false, is_final_ = false;
  Step step_ = Step::build;
  Servers::Answer outcome_;
};

std::vector<Bytes> sample_command(values::Type type, Bytes key) {
  using values::Shape;
  switch (shape_of(type)) {
    case Shape::string:
      return {"SET", key, "1"};
    case Shape::list:
      return {"RPUSH", key, "1"};
    case Shape::set:
      return {"SADD", key, "1"};
    case Shape::sorted_set:
      return {"ZADD", key, "1", "1"};
    case Shape::hash:
      return {"HSET", key, "1", "1"};
    case Shape::stream:
      return {"XADD", key, "1-1", "1", "1"};
    case Shape::opaque:
      if (type == values::Type::document) return {"JSON.SET", key, "$", "1"};
      break;
  }
  return {"RESTORE", key, "0", ""};
}

}  // namespace

bool is_about_payload(Bytes error) {
  return error.starts_with("ERR DUMP payload") || error.starts_with("ERR Bad data format");
}

// A tag also works through a proxy, whose slots are unknown. Not every key can be one.
std::string temporary_name(Bytes key, std::uint32_t slots) {
  const std::uint32_t slot = topology::slot_of(key, slots);
  std::string name = fmt::format("{0}:banyan-restore:{{{0}}}", key);
  for (std::uint64_t number = 0; topology::slot_of(name, slots) != slot; ++number)
    name = fmt::format("{}:banyan-restore:{}", key, number);
  return name;
}

Servers::Answers write_piecewise(Servers& servers, std::span<const DumpedKey* const> keys,
                                 bool replaces) {
  std::list<Construction> all;
  std::vector<Construction*> open;
  for (const DumpedKey* const key : keys)
    open.push_back(&all.emplace_back(*key, servers.deployment().slots, replaces));
  while (!open.empty()) {
    std::vector<Servers::Request> requests;
    requests.reserve(open.size());
    for (Construction* const each : open) requests.push_back(each->next_request());
    Servers::Answers answers = servers.send(std::move(requests));
    for (std::size_t i = 0; i < open.size(); ++i) open[i]->take(std::move(answers[i]));
    std::erase_if(open, [](const Construction* each) { return each->is_done(); });
  }
  Servers::Answers outcomes;
  for (const Construction& each : all) outcomes.push_back(each.outcome());
  return outcomes;
}

// A server checks the commands of a transaction when it queues them. Without MULTI they would run.
std::string try_piecewise(Servers& servers, const changes::Key& key, values::Type type,
                          bool replaces) {
  const std::string name = temporary_name(key.key, servers.deployment().slots);
  changes::Questions trial = one_command({"MULTI"});
  const auto send = [&] {
    return servers.send_one({key, changes::Questions(trial).add({"DISCARD"}), true, true}).error();
  };
  if (std::string error = send(); !error.empty()) return error;
  trial.add(sample_command(type, name)).add({"PEXPIREAT", name, "1"}).add({"DEL", name});
  trial.add({replaces ? "RENAME" : "RENAMENX", name, key.key});
  return send();
}

}  // namespace banyan::backup
