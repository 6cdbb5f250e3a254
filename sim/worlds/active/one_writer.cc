#include "sim/worlds/active/one_writer.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <ranges>
#include <set>

#include "base/number.h"
#include "data/values/hash_value.h"
#include "node/active/active_site.h"
#include "resp/request_writer.h"
#include "sim/worlds/server_node.h"

namespace banyan::sim {
namespace {

// k and o are keys, and n and m numbers below 100 and 3. i is a new stream ID and j a recent one.
// s is a deadline that falls soon, f one that never does, and t either.
struct WriteFamily {
  Bytes creation;  // all of these commands
  Bytes changes;   // one of these
};
constexpr WriteFamily kWriteFamilies[] = {
    {"SET k n",
     "INCR k; INCRBYFLOAT k 0.5; SET k n KEEPTTL; SET k n NX; SET k n PXAT t; GETEX k PXAT t;"
     "GETDEL k; MSET k n o m; APPEND k m; SETRANGE k m n"},
    {"SETBIT k n 1", "SETBIT k n 1; SETBIT k m 0; BITFIELD k INCRBY u8 m n; BITOP OR k k o"},
    {"PFADD k n m", "PFADD k n; PFCOUNT k; PFMERGE k o"},
    {"HSET k 0 n 1 n 2 n", "HSET k m n; HINCRBY k m n; HDEL k m; HSETNX k m n"},
    {"HSET k 0 n 1 n 2 n; HPEXPIREAT k s FIELDS 2 0 m",
     "HPEXPIREAT k f FIELDS 3 0 1 2; HPEXPIREAT k t FIELDS 1 m; HPERSIST k FIELDS 2 0 m;"
     "HSETEX k PXAT t FIELDS 1 m n; HSET k m n; HINCRBY k m n; HDEL k m"},
    {"SADD k 0 1 n", "SADD k m n; SREM k m; SMOVE k o m; SUNIONSTORE k k o"},
    {"ZADD k n 0 n 1", "ZADD k n m; ZINCRBY k 0.5 m; ZADD k GT n m; ZREM k m; ZPOPMIN k"},
    {"RPUSH k 0 1 2 m",
     "RPUSH k m; LPUSH k n m; LPOP k; RPOP k 2; LTRIM k 1 5; LREM k -1 m; LSET k m n;"
     "LINSERT k BEFORE m n; LMOVE k o LEFT RIGHT"},
    {"XADD k i a n; XADD k i a n",
     "XADD k i a n; XADD k MAXLEN 2 i a n; XDEL k j; XTRIM k MINID j; XSETID k i"},
    {"XADD k i a n; XADD k i a n; XGROUP CREATE k g 0; XREADGROUP GROUP g m COUNT 1 STREAMS k >",
     "XADD k i a n; XREADGROUP GROUP g m STREAMS k >; XREADGROUP GROUP g m NOACK STREAMS k >;"
     "XACK k g j j; XACK k g j; XAUTOCLAIM k g m 0 0 COUNT 1; XCLAIM k g m 0 j; XDEL k j;"
     "XTRIM k MAXLEN 2; XGROUP SETID k g j; XGROUP DELCONSUMER k g m; XGROUP DESTROY k g;"
     "XGROUP CREATE k g $"},
    {"BF.RESERVE k 0.01 4; BF.ADD k n", "BF.ADD k n; BF.MADD k n n n"},
    {"CF.RESERVE k 64; CF.ADD k m", "CF.ADD k m; CF.DEL k m"},
    {"CMS.INITBYDIM k 16 2", "CMS.INCRBY k m n"},
    {"TOPK.RESERVE k 2 64 3 1", "TOPK.ADD k m m"},
    {R"(JSON.SET k $ {"a":1,"l":[1,2],"b":{}})",
     "JSON.NUMINCRBY k $.a n; JSON.ARRAPPEND k $.l n; JSON.ARRPOP k $.l m; JSON.SET k $.b.c n;"
     R"(JSON.DEL k $.b.c; JSON.MERGE k $ {"d":1}; JSON.SET k $ {"a":2,"l":[]})"},
    {"VADD k VALUES 2 n 1 0; VADD k VALUES 2 1 n 1",
     R"(VADD k VALUES 2 n 1 m; VREM k m; VSETATTR k m {"a":1})"}};
constexpr Bytes kChangesOfAnyType =
    "PEXPIREAT k f; PEXPIREAT k f; PEXPIREAT k f GT; PEXPIREAT k t; PEXPIREAT k s; PERSIST k;"
    "PEXPIREAT k s GT; PEXPIREAT k t LT; PEXPIREAT k t NX; DEL k; RENAME k o; COPY o k REPLACE";

// As in Redis, a hash keeps its lifetime and type until its expired fields are deleted, which a
// server does when it likes. The client avoids the commands that would show when its site does.
enum class ExpiredFields : std::uint8_t { none, some, all };
ExpiredFields expired_fields_of(const store::Entry* entry, UnixMs now) {
  if (entry == nullptr || entry->type() != values::Type::hash || entry->is_expired(now))
    return ExpiredFields::none;
  const values::HashView hash(entry->body());
  std::uint64_t count = 0;
  hash.for_each([&](const values::HashField& field) {
    if (field.expiry != kNoExpiry && field.expiry < now) ++count;
  });
  if (count == 0) return ExpiredFields::none;
  return count < hash.size() ? ExpiredFields::some : ExpiredFields::all;
}

void send_words(Client& client, const active::TestWords& words) {
  std::string command;
  resp::append_command(command, std::vector<Bytes>(words.begin(), words.end()));
  client.send(command);
}

resp::Value reply_to(World& world, Client& client, const active::TestWords& words) {
  send_words(client, words);
  resp::ReplyParser parser;
  std::vector<resp::Value> replies;
  const auto has_come = [&] { return parser.feed(client.take(), replies) && !replies.empty(); };
  const bool is_answered = world.run_until(has_come, 30s);
  CHECK(is_answered);
  return replies.front();
}

// Leaves out what XINFO STREAM says about the times of deliveries and the layout in memory.
std::string reply_text(const resp::Value& value) {
  if (value.is_null()) return "nil";
  if (value.is_text()) return value.text;
  if (!value.is_aggregate())
    return value.integer < NodeClock::kWorldStart / 2 ? std::to_string(value.integer) : "-";
  std::vector<std::string> texts;
  for (std::size_t at = 0; at < value.items.size(); ++at) {
    const std::string& name = value.items[at].text;
    if (name.starts_with("radix-tree") || name.ends_with("-time"))
      ++at;
    else
      texts.push_back(reply_text(value.items[at]));
  }
  return fmt::format("[{}]", fmt::join(texts, " "));
}

// A digest would include the expired fields of a hash, and a hash with no others does not count.
std::string value_text(const std::function<resp::Value(const active::TestWords&)>& ask,
                       const std::string& key, Bytes type) {
  if (type == "none") return {};
  if (type == "stream") return reply_text(ask({"XINFO", "STREAM", key, "FULL", "COUNT", "0"}));
  if (type == "list") return reply_text(ask({"LRANGE", key, "0", "-1"}));
  if (type != "hash") return reply_text(ask({"DEBUG", "DIGEST-VALUE", key}));
  std::set<std::string> fields;
  const resp::Value names = ask({"HKEYS", key});
  for (const resp::Value& field : names.items)
    fields.insert(
        fmt::format("{}={} until {}", field.text, ask({"HGET", key, field.text}).text,
                    ask({"HPEXPIRETIME", key, "FIELDS", "1", field.text}).items.at(0).integer));
  return fmt::format("{}", fmt::join(fields, ", "));
}

}  // namespace

OneWriter::OneWriter(World& world, std::string tag, std::uint64_t seed, bool has_large_values)
    : world_(world),
      tag_(std::move(tag)),
      rng_(seed),
      has_large_values_(has_large_values),
      client_(world, "client" + tag_),
      plain_(plain_world_.add_node("plain", [](Env& env) {
        return ServerNode::start(env, {}, "save ''\nenable-debug-command yes\n");
      })) {
  for (std::size_t at = 0; at < 2 * std::size(kWriteFamilies); ++at)
    keys_.push_back({fmt::format("{}{}", tag_, at), at / 2});
  plain_world_.jump_wall(plain_, -60s);  // no site's clock is so far behind
  plain_world_.run_for(100ms);
  plain_client_.connect(plain_, ServerNode::kPort);
}

// ---- Writes.

std::uint64_t OneWriter::last_in(server::Server& server) const {
  const store::Entry* const entry = server.active_site().data().find(0, tag_ + "last");
  IntegerText room;
  return entry != nullptr ? parse_unsigned(entry->text(room)).value_or(0) : 0;
}

void OneWriter::fill(active::TestWords words, Key& key, Transaction& into) {
  const auto seconds = static_cast<std::uint64_t>(kLifetimeMax / 1s);
  for (std::string& word : words) {
    if (word == "t") word = rng_.chance(0.5) ? "s" : "f";
    if (word == "k")
      word = key.name;
    else if (word == "o")
      word = sibling_of(key).name;
    else if (word == "n" || word == "m")
      word = std::to_string(rng_.below(word == "n" ? 100 : 3));
    else if (word == "i")
      word = fmt::format("{}-1", ++key.last_id + 3);
    else if (word == "j")
      word = fmt::format("{}-1", key.last_id + 3 - rng_.below(3));
    else if (word == "s")
      word =
          fmt::format("{}000", into.sent_at / 1000 + 1 + static_cast<UnixMs>(rng_.below(seconds)));
    else if (word == "f")
      word = std::to_string(4'000'000'000'000 + rng_.below(100));
  }
  into.commands.push_back(std::move(words));
}

void OneWriter::draw(server::Server& server, Transaction& into) {
  Key& key = keys_[rng_.below(keys_.size())];
  const store::Entry* const entry = server.active_site().data().find(0, key.name);
  const ExpiredFields expired = expired_fields_of(entry, into.sent_at);
  if (expired == ExpiredFields::all) return;
  if (entry != nullptr && !entry->is_expired(into.sent_at)) {
    const auto all = active::commands_in(rng_.chance(0.45) ? kChangesOfAnyType
                                                           : kWriteFamilies[key.family].changes);
    const active::TestWords& words = all[rng_.below(all.size())];
    const store::Entry* const other = server.active_site().data().find(0, sibling_of(key).name);
    const bool names_other = std::ranges::count(words, "o") > 0;
    if (expired != ExpiredFields::none && (names_other || words[0] == "HDEL")) return;
    if (names_other && expired_fields_of(other, into.sent_at) != ExpiredFields::none) return;
    return fill(words, key, into);
  }
  if (rng_.chance(0.2)) key.family = rng_.below(std::size(kWriteFamilies));
  if (rng_.chance(0.5)) key.last_id = 0;
  for (const active::TestWords& words : active::commands_in(kWriteFamilies[key.family].creation))
    fill(words, key, into);
  if (has_large_values_ && key.family == 1) fill({"SETBIT", "k", "9000000", "1"}, key, into);
  if (rng_.chance(0.75)) fill({"PEXPIREAT", "k", "s"}, key, into);
}

void OneWriter::take_replies() {
  std::vector<resp::Value> replies;
  const Result<> parsed = parser_.feed(client_.take(), replies);
  CHECK(parsed && replies.size() <= awaited_);
  awaited_ -= replies.size();
  if (replies.empty() || awaited_ > 0) return;
  if (replies.back().is_error()) {
    unchecked_.pop_back();
    std::erase_if(history_, [number = fmt::format("#{} ", sent_)](const auto& line) {
      return line.second.starts_with(number);
    });
  } else {
    required_ = sent_;
  }
}

void OneWriter::step(NodeId primary) {
  take_replies();
  server::Server* const server = find_server(world_, primary);
  if (server == nullptr || is_waiting_ || client_.state() == Client::State::connecting) return;
  if (!client_.is_connected()) {
    on_crash();
    return client_.connect(primary, ServerNode::kPort);
  }
  const UnixMs now = world_.clock(primary).unix_ms(world_.now());
  if (awaited_ > 0 || now % 1000 < 100 || now % 1000 > 500 || !server->active_site().leads())
    return;
  Transaction& next = unchecked_.emplace_back(++sent_, now);
  for (std::uint64_t left = 1 + rng_.below(4); left > 0; --left) draw(*server, next);
  for (const active::TestWords& words : next.commands)
    history_.emplace_back(words, fmt::format("#{} at {}", sent_, now));
  next.commands.push_back({"SET", tag_ + "filler", std::string(600, 'x')});
  next.commands.push_back({"SET", tag_ + "last", std::to_string(sent_)});
  send_words(client_, {"MULTI"});
  for (const active::TestWords& words : next.commands) send_words(client_, words);
  send_words(client_, {"EXEC"});
  awaited_ = next.commands.size() + 2;
}

void OneWriter::on_crash() {
  take_replies();
  is_waiting_ |= std::exchange(awaited_, 0) > 0;
  client_.close();
  parser_ = resp::ReplyParser();
}

void OneWriter::on_loss(server::Server* successor) {
  on_crash();
  if (successor != nullptr) note_held(*successor);
  is_waiting_ |= successor == nullptr || last_in(*successor) < required_;
  required_ = held_;
}

// ---- The comparison.

void OneWriter::advance_plain_clock(UnixMs to) {
  const UnixMs now = plain_world_.clock(plain_).unix_ms(plain_world_.now());
  if (to / 1000 > now / 1000) {
    plain_world_.jump_wall(plain_, std::chrono::milliseconds(to / 1000 * 1000 + 100 - now));
    for (const Key& key : keys_)  // this deletes the expired fields
      reply_to(plain_world_, plain_client_, {"HMGET", key.name, "0", "1", "2"});
  }
  CHECK(plain_world_.clock(plain_).unix_ms(plain_world_.now()) / 1000 == to / 1000);
}

void OneWriter::replay(const Transaction& transaction) {
  advance_plain_clock(transaction.sent_at);
  for (const active::TestWords& words : transaction.commands)
    reply_to(plain_world_, plain_client_, words);
}

OneWriter::Content OneWriter::content_of(World& world, Client& client, NodeId node) const {
  client.connect(node, ServerNode::kPort);
  const auto ask = [&](const active::TestWords& words) { return reply_to(world, client, words); };
  Content content;
  const resp::Value keys = ask({"KEYS", tag_ + "*"});
  for (const resp::Value& each : keys.items) {
    const std::string &key = each.text, type = ask({"TYPE", key}).text;
    const std::string value = value_text(ask, key, type);
    if (!value.empty())
      content[key] = fmt::format("{} until {}: {}", type, ask({"PEXPIRETIME", key}).integer, value);
  }
  return content;
}

// It includes the earlier commands for a key from which this one may have data.
std::string OneWriter::history_of(const std::string& key) const {
  std::string text;
  std::set<std::string> keys{key};
  for (const auto& [words, remark] : history_ | std::views::reverse) {
    const auto is_named = [&](const std::string& word) { return keys.contains(word); };
    if (!words.empty() && std::ranges::none_of(words, is_named)) continue;
    for (const std::string& word : words)
      if (word.starts_with(tag_)) keys.insert(word);
    text.insert(0, fmt::format("\n  {} ({})", fmt::join(words, " "), remark));
  }
  return text;
}

Result<> OneWriter::check(std::span<const NodeId> nodes) {
  on_crash();
  const std::uint64_t last = last_in(*find_server(world_, nodes.front()));
  if (last < required_)
    return fail(fmt::format("{}: the last transaction is #{}, although #{} had to survive{}", tag_,
                            last, required_, history_of("")));
  note(fmt::format("the sites are compared, and have all up to #{}", last));
  for (; !unchecked_.empty(); unchecked_.pop_front())
    if (unchecked_.front().number <= last) replay(unchecked_.front());
  required_ = held_ = last;
  is_waiting_ = false;

  // The plain server's clock must not run ahead of that of the next write.
  UnixMs earliest = store::kNever;
  for (const NodeId node : nodes)
    earliest = std::min(earliest, world_.clock(node).unix_ms(world_.now()));
  advance_plain_clock(earliest);
  Content right = content_of(plain_world_, plain_client_, plain_);
  compared_keys_ += right.size();
  for (const NodeId node : nodes) {
    Content content = content_of(world_, client_, node);
    client_.close();
    for (const auto& [key, text] : right) content.try_emplace(key, "nothing");
    for (const auto& [key, text] : content)
      if (const std::string its = right.contains(key) ? right[key] : "nothing"; text != its)
        return fail(fmt::format("{} differs from a plain server\n  {} has {}\n  instead of {}{}",
                                key, ip_of(node), text, its, history_of(key)));
  }
  return {};
}

}  // namespace banyan::sim
