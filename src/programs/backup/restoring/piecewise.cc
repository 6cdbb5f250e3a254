#include "programs/backup/restoring/piecewise.h"

#include <array>

#include "commands/keys/dump_codec.h"
#include "data/documents/text.h"
#include "data/persist/owned_entry.h"
#include "data/persist/value_commands.h"
#include "data/values/document_body.h"

namespace banyan::backup {
namespace {

constexpr std::size_t kTransactionBytes = std::size_t{256} << 10;

Bytes length_command(values::Type type) {
  using values::Type;
  constexpr auto kCommands = std::to_array<std::pair<Type, Bytes>>({{Type::list, "LLEN"},
                                                                    {Type::set, "SCARD"},
                                                                    {Type::sorted_set, "ZCARD"},
                                                                    {Type::hash, "HLEN"},
                                                                    {Type::stream, "XLEN"}});
  const auto* const found = std::ranges::find(kCommands, type, &std::pair<Type, Bytes>::first);
  return found == kCommands.end() ? "EXISTS" : found->second;
}

// One key on its way. A transaction keeps its commands in order if they are redirected. Between two
// transactions, an eviction or a failover can undo a part, so each one asks for the length at its
// beginning and its end, and the last one does nothing else.
class Construction {
 public:
  Construction(const DumpedKey& dumped, const store::Entry& entry, std::uint32_t slots,
               bool replaces)
      : dumped_(dumped),
        entry_(entry),
        temporary_(temporary_name(dumped.key.key, slots)),
        replaces_(replaces) {}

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
    else if (!is_split_ || is_final_)
      step_ = Step::rename;
  }

 private:
  enum class Step : std::uint8_t { build, rename, discard, done };

  // Returns whether the value was as the last transaction had left it.
  bool take_lengths(const resp::Value& results) {
    if (results.items.empty()) return false;
    if (!is_split_) return true;
    const bool was_intact = !length_ || length_ == results.items.front().integer;
    // The expiry times of fields follow all the fields.
    const bool may_shrink = entry_.type() == values::Type::hash && progress_.is_second_pass;
    length_ = may_shrink ? std::nullopt : std::optional(results.items.back().integer);
    return was_intact;
  }

  changes::Questions next_transaction() {
    is_final_ = is_written_;
    changes::Questions piece;
    if (!is_split_) piece.add({"DEL", temporary_});
    if (!is_written_) add_piece(piece);
    is_split_ = is_split_ || !is_written_;
    const Bytes length = length_command(entry_.type());
    changes::Questions transaction = one_command({"MULTI"});
    if (is_split_) transaction.add({length, temporary_});
    transaction.bytes += piece.bytes;
    transaction.count += piece.count;
    if (is_split_) transaction.add({length, temporary_});
    transaction.add({"EXEC"});
    return transaction;
  }

  // A document is never sent with RESTORE, which may be what the target has refused.
  void add_piece(changes::Questions& piece) {
    constexpr encodings::Division kDivision = migration::kDivisionForAnyServer;
    if (!is_split_ && entry_.type() == values::Type::document &&
        persist::is_one_command(entry_, kDivision)) {
      piece.add({"JSON.SET", temporary_, "$", json_of(values::DocumentBody::of(entry_.body()))});
      is_written_ = true;
    }
    const std::uint64_t before = progress_.commands;
    while (!is_written_ && piece.bytes.size() < kTransactionBytes) {
      progress_.work = kTransactionBytes;
      is_written_ =
          persist::append_as_commands(piece.bytes, entry_, temporary_, {kDivision}, progress_);
    }
    piece.count += static_cast<std::uint32_t>(progress_.commands - before);
    if (!is_written_) return;
    if (dumped_.expiry != kNoExpiry)
      piece.add({"PEXPIREAT", temporary_, std::to_string(dumped_.expiry)});
    else if (entry_.has_expiry())
      piece.add({"PERSIST", temporary_});
  }

  const DumpedKey& dumped_;
  const store::Entry& entry_;
  const std::string temporary_;
  const bool replaces_;
  persist::ValueProgress progress_;
  std::optional<std::int64_t> length_;
  bool is_split_ = false;  // one transaction does not suffice
  bool is_written_ = false, is_final_ = false;
  Step step_ = Step::build;
  Servers::Answer outcome_;
};

Servers::Answers construct(Servers& servers, std::list<Construction>& all) {
  std::vector<Construction*> open;
  for (Construction& each : all) open.push_back(&each);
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

std::string temporary_name(Bytes key, std::uint32_t slots) {
  return migration::temporary_name(key, "banyan-restore", slots);
}

std::size_t longest_argument(const store::Entry& entry) {
  std::size_t longest = 0;
  persist::ValueProgress progress;
  for (bool is_last = false; !is_last;) {
    std::string piece;
    progress.work = kTransactionBytes;
    is_last =
        persist::append_as_commands(piece, entry, "", {migration::kDivisionForAnyServer}, progress);
    longest = std::max(longest, changes::find_longest_argument(piece).bytes);
  }
  return longest;
}

Servers::Answers write_piecewise(Servers& servers, std::span<const DumpedKey* const> keys,
                                 bool replaces) {
  std::vector<persist::OwnedEntry> entries;
  std::list<Construction> all;
  for (const DumpedKey* const key : keys) {
    const values::EncodingLimits limits;
    const Result<store::Entry*> loaded =
        keys::restore_value(key->key.key, key->payload, {.limits = limits, .keep_expired = true});
    CHECK(loaded && *loaded != nullptr);  // the payload is our own
    all.emplace_back(*key, *entries.emplace_back(*loaded), servers.deployment().slots, replaces);
  }
  return construct(servers, all);
}

Servers::Answer write_piecewise(Servers& servers, const DumpedKey& key, const store::Entry& entry,
                                bool replaces) {
  std::list<Construction> all;
  all.emplace_back(key, entry, servers.deployment().slots, replaces);
  return construct(servers, all).front();
}

// A server checks the commands of a transaction when it queues them. Without MULTI they would run.
// A command without its arguments aborts the transaction, because the user may lack DISCARD.
std::string try_piecewise(Servers& servers, const changes::Key& key, values::Type type,
                          bool replaces) {
  const Servers::Answer empty =
      servers.send_one({key, one_command({"MULTI"}).add({"EXEC"}), true, true});
  if (std::string error = empty.error(); !error.empty()) return error;
  const std::string name = temporary_name(key.key, servers.deployment().slots);
  changes::Questions trial = one_command({"MULTI"});
  trial.add(sample_command(type, name)).add({"PEXPIREAT", name, "1"}).add({"DEL", name});
  trial.add({replaces ? "RENAME" : "RENAMENX", name, key.key});
  const std::size_t tried = trial.count;
  Servers::Answer answer = servers.send_one({key, trial.add({"DEL"}).add({"EXEC"}), true, true});
  if (answer.replies && answer.replies->size() > tried) answer.replies->resize(tried);
  return answer.error();
}

}  // namespace banyan::backup
