#include "changes/redis_output.h"

#include <fmt/core.h>

#include "base/check.h"
#include "changes/key_json.h"
#include "data/persist/dump.h"
#include "data/persist/value_commands.h"
#include "resp/reply_parser.h"
#include "resp/request_writer.h"

namespace banyan::changes {
namespace {

std::vector<resp::Value> values_in(Bytes replies) {
  std::vector<resp::Value> values;
  (void)resp::ReplyParser().feed(replies, values);  // they are whole: a connection has cut them
  return values;
}

}  // namespace

RedisOutput::RedisOutput(Env& env, OutputOwner& owner, Settings settings)
    : loop_(env.main_loop()),
      owner_(owner),
      settings_(std::move(settings)),
      key_("banyan-relay:" + settings_.name),
      router_(loop_, settings_.target, random_seed(env)) {}

void RedisOutput::start(Found found) {
  found_ = std::move(found);
  ask_for_position();
}

// ---- What is added.

void RedisOutput::append(Batch& batch, std::int64_t database, std::span<const Bytes> words) const {
  if (batch.database != database) {
    resp::append_command(batch.commands, {"SELECT", std::to_string(database)});
    batch.database = database;
    ++batch.count;
  }
  resp::append_command(batch.commands, words);
  ++batch.count;
}

void RedisOutput::begin_snapshot() {
  if (settings_.empties_target) append(batch_, home(), {"FLUSHALL"});
  append(batch_, home(), {"DEL", key_});
}

// As commands, which every version knows; but what only a module can read as it came.
void RedisOutput::add_key(std::int64_t database, const persist::RdbKey& key, int version) {
  const auto entry = load_entry(key);
  if (!entry) {
    std::string dump;
    persist::begin_dump(dump, key.type);
    dump += key.payload;
    persist::end_dump(dump, version);
    return append(batch_, database,
                  {"RESTORE", key.key, std::to_string(key.meta.expires_at.value_or(0)), dump,
                   "REPLACE", "ABSTTL"});
  }
  append(batch_, database, {"DEL", key.key});
  if (*entry == nullptr) return;
  std::string commands;
  persist::append_as_commands(commands, **entry);
  if (key.meta.expires_at)
    resp::append_command(commands, {"PEXPIREAT", key.key, std::to_string(*key.meta.expires_at)});
  batch_.commands += commands;
  batch_.count += static_cast<std::uint32_t>(resp::count_commands(commands));
}

void RedisOutput::add_function(Bytes code) {
  append(batch_, home(), {"FUNCTION", "LOAD", "REPLACE", code});
}

void RedisOutput::add(const Change& change) {
  for (const Command& command : change.commands) append(batch_, command.database, command.words);
}

// ---- Sending.

void RedisOutput::send(const std::optional<StreamPosition>& position, bool, Task done) {
  CHECK(!found_ && !done_);  // The batch that is on its way would be lost.
  done_ = std::move(done);
  position_ = position;
  leaving_ = std::exchange(batch_, {});
  if (position_) append(leaving_, home(), {"SET", key_, to_text(*position_)});
  if (leaving_.database != home()) append(leaving_, home(), {"PING"});
  send_batch();
}

void RedisOutput::send_batch() {
  CHECK(done_);  // A batch that has been reported as delivered must not run again.
  DCHECK(leaving_.count == resp::count_commands(leaving_.commands));
  DCHECK(leaving_.database == home());  // The key that is watched next is in that database.
  std::string bytes = resp::encode_command({"MULTI"});
  bytes += leaving_.commands;
  resp::append_command(bytes, {"EXEC"});
  resp::append_command(bytes, {"WATCH", key_});  // for the next one
  asks_position_ = false;
  router_.start({.bytes = std::move(bytes), .replies = leaving_.count + 3, .session = session_},
                *this);
  router_.flush();
}

// On a new connection: what is still on its way on the old one must not run behind what follows.
void RedisOutput::ask_for_position() {
  if (session_ != client::SessionId::none) router_.close_session(session_, false);
  session_ = router_.open_session(router_.all_places().front());
  std::string bytes = resp::encode_command({"WATCH", key_});
  resp::append_command(bytes, {"GET", key_});
  asks_position_ = true;
  router_.start({.bytes = std::move(bytes), .replies = 2, .session = session_}, *this);
  router_.flush();
}

void RedisOutput::try_again(const Error& error) {
  owner_.on_trouble(error);
  loop_.cancel(retry_);
  retry_ = loop_.call_after(kRetryPause, [this] { ask_for_position(); });
}

void RedisOutput::on_failure(const client::Failure& failure) { try_again(failure.error); }

void RedisOutput::on_reply(Bytes replies) {
  return asks_position_ ? on_position(replies) : on_sent(replies);
}

void RedisOutput::on_position(Bytes reply) {
  const std::vector<resp::Value> values = values_in(reply);
  for (const resp::Value& value : values)
    if (value.is_error()) return try_again({Errc::err, value.text});
  const std::optional<StreamPosition> there = parse_position(values.back().text);
  if (found_) return std::exchange(found_, {})(there);
  if (position_ && there == position_) return std::exchange(done_, {})();  // it had run
  send_batch();
}

void RedisOutput::on_sent(Bytes replies) {
  const std::vector<resp::Value> values = values_in(replies);
  // The first error says why a transaction was refused, the last only that it was.
  for (const resp::Value& value : values)
    if (value.is_error()) return try_again({Errc::err, "the target refuses: " + value.text});
  const resp::Value& results = values[values.size() - 2];
  if (results.is_null() && settings_.yields)
    return owner_.on_hopeless({Errc::err, "another relay has begun"});
  if (results.is_null()) return ask_for_position();  // the watched key has changed
  for (const resp::Value& value : results.items)
    if (value.is_error()) owner_.on_trouble({Errc::err, "a command failed: " + value.text});
  std::exchange(done_, {})();
}

}  // namespace banyan::changes
