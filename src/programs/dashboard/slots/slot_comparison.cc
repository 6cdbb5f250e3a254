#include "programs/dashboard/slots/slot_comparison.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/number.h"
#include "data/persist/dump.h"
#include "programs/dashboard/core/answers.h"
#include "programs/dashboard/core/slot_ranges.h"
#include "topology/slot_map.h"

namespace banyan::dashboard::slots {
namespace {

// Sums do not depend on the order of elements, which servers do not share; nor do they write
// scores alike. `work` is about bytes.
constexpr Bytes kPrints = R"(
if redis.replicate_commands then redis.replicate_commands() end
local sizes = {hash='HLEN', set='SCARD', zset='ZCARD', list='LLEN', stream='XLEN'}
local work = 0
local function short(text)
  work = work + #text + 100
  return tonumber(string.sub(redis.sha1hex(text), 1, 8), 16)
end
local function sum_of(kind, key)
  local sum = 0
  if kind == 'set' then
    for _, each in ipairs(redis.call('SMEMBERS', key)) do sum = sum + short(each) end
  elseif kind == 'list' then
    for i, each in ipairs(redis.call('LRANGE', key, 0, -1)) do sum = sum + i * short(each) end
  elseif kind == 'hash' then
    local all = redis.call('HGETALL', key)
    for i = 1, #all, 2 do sum = sum + short(all[i] .. ' ' .. all[i + 1]) end
  elseif kind == 'zset' then
    local all = redis.call('ZRANGE', key, 0, -1, 'WITHSCORES')
    for i = 1, #all, 2 do sum = sum + short(string.format('%.17g ', all[i + 1]) .. all[i]) end
  else
    for _, each in ipairs(redis.call('XRANGE', key, '-', '+')) do
      sum = sum + short(each[1] .. table.concat(each[2], ' '))
    end
  end
  return sum
end
local function print_of(key)
  local kind, size, sum = redis.call('TYPE', key).ok, 0, 0
  if kind == 'string' then
    local start = redis.call('GETRANGE', key, '0', '65535')
    size, sum = #start < 65536 and #start or redis.call('STRLEN', key), short(start)
  elseif sizes[kind] then
    size = redis.call(sizes[kind], key)
    if size <= 128 then sum = sum_of(kind, key) end
  end
  return string.format('%s %d %d %d', kind, size % 2147483647, sum % 2147483647,
                       math.min(redis.call('PTTL', key), 0))
end
)";

// Returns the prints of as many of the keys as a millisecond or so allows.
constexpr Bytes kTakePrints = R"(
local prints = {}
for i = 2, #KEYS do
  prints[i - 1] = print_of(KEYS[i])
  if work > 200000 then break end
end
redis.call('HSET', KEYS[1], 'compared', ARGV[1])
return prints)";

constexpr Bytes kComparePrints = R"(
local differ = {}
for i = 2, #KEYS do
  if print_of(KEYS[i]) ~= ARGV[i - 1] then differ[#differ + 1] = i - 2 end
end
redis.call('HSET', KEYS[1], 'differ', table.concat(differ, ' ')))";

client::Words script_for(Bytes ending, const std::vector<std::string>& keys) {
  client::Words words = {"EVAL", fmt::format("{}{}", kPrints, ending),
                         std::to_string(keys.size() + 1), std::string(topology::SlotMap::kKey)};
  words.insert(words.end(), keys.begin(), keys.end());
  return words;
}

std::string evictions_in(Bytes info) {
  info.remove_prefix(std::min(info.find("\nevicted_keys:"), info.size()));
  return std::string(take_until(info, '\r'));
}

}  // namespace

SlotComparison::SlotComparison(Caller& caller, changes::Output& output,
                               std::pair<std::string, std::string> servers, std::string token,
                               Listener listener)
    : caller_(caller),
      output_(output),
      source_(std::move(servers.first)),
      target_(std::move(servers.second)),
      token_(std::move(token)),
      listener_(std::move(listener)) {}

void SlotComparison::ask(const std::string& server, const std::vector<client::Words>& commands,
                         std::function<void(const Replies& replies)> next) {
  caller_.call(
      server, commands,
      [this, is_ended = is_ended_, server, next = std::move(next)](const Result<Replies>& replies) {
        if (*is_ended) return;
        if (!replies) return listener_.on_failed(replies.error().describe());
        const auto error = std::ranges::find_if(*replies, &resp::Value::is_error);
        if (error != replies->end()) return listener_.on_failed(server + ": " + error->text);
        next(*replies);
        listener_.on_step();
      });
}

// ---- The target as a whole.

void SlotComparison::prepare(std::function<void()> next) {
  ask(target_, {{"HSET", std::string(topology::SlotMap::kKey), "copy", token_}, {"INFO", "stats"}},
      [this, next = std::move(next)](const Replies& replies) {
        evicted_ = evictions_in(replies[1].text);
        next();
      });
}

void SlotComparison::check_target(std::function<void()> next) {
  ask(target_, {{"HGET", std::string(topology::SlotMap::kKey), "copy"}, {"INFO", "stats"}},
      [this, next = std::move(next)](const Replies& replies) {
        if (evictions_in(replies[1].text) != evicted_)
          return listener_.on_failed(target_ + " evicts keys: it needs more memory");
        if (replies[0].text != token_) return listener_.on_failed(target_ + " was flushed");
        next();
      });
}

void SlotComparison::check_permit(std::string permit, std::function<void()> next) {
  ask(target_, {{"GET", std::string(kCopyKey)}},
      [this, permit = std::move(permit), next = std::move(next)](const Replies& replies) {
        if (replies[0].text != permit) return listener_.on_failed("another copy has begun");
        next();
      });
}

// ---- One round after the other.

void SlotComparison::begin() {
  stage_ = Stage::idle;
  go_on();
}

void SlotComparison::go_on() {
  if (stage_ != Stage::idle) return;
  if (!wrong_.empty()) return take_values();
  if (!is_scanned_ && unsure_.size() < kKeysAtOnce) return scan();
  if (!unsure_.empty()) take_prints();
}

void SlotComparison::scan() {
  stage_ = Stage::scanning;
  ask(source_, {{"SCAN", cursor_, "COUNT", "1000"}}, [this](const Replies& replies) {
    const Replies& parts = replies[0].items;
    if (parts.size() != 2) return listener_.on_failed("SCAN was not understood");
    for (const resp::Value& key : parts[1].items)
      if (listener_.has(key.text)) unsure_.insert(key.text);
    cursor_ = parts[0].text;
    is_scanned_ = cursor_ == "0";
    begin();
  });
}

void SlotComparison::take_prints() {
  asked_.clear();
  while (asked_.size() < kKeysAtOnce && !unsure_.empty())
    asked_.push_back(std::move(unsure_.extract(unsure_.begin()).value()));
  has_values_ = false;
  ++round_;
  client::Words words = script_for(kTakePrints, asked_);
  words.push_back(mark());
  ask_source({std::move(words)});
}

void SlotComparison::take_values() {
  const std::size_t staying = wrong_.size() - std::min(wrong_.size(), kValuesAtOnce);
  asked_.assign(wrong_.begin() + static_cast<std::ptrdiff_t>(staying), wrong_.end());
  wrong_.resize(staying);
  has_values_ = true;
  ++round_;
  std::vector<client::Words> commands = {{"MULTI"}, {"TIME"}};
  for (const std::string& key : asked_) {
    commands.push_back({"PTTL", key});
    commands.push_back({"DUMP", key});
  }
  commands.push_back({"HSET", std::string(topology::SlotMap::kKey), "compared", mark()});
  commands.push_back({"EXEC"});
  ask_source(commands);
}

// A read of the stream that was due may still bring the mark before the reply: then once more.
void SlotComparison::ask_source(const std::vector<client::Words>& commands) {
  stage_ = Stage::asking;
  is_overtaken_ = false;
  ask(source_, commands, [this](const Replies& replies) {
    told_ = replies.back().items;
    const bool is_whole = has_values_ ? told_.size() == 2 * asked_.size() + 2 &&
                                            told_[0].items.size() == 2 &&
                                            std::ranges::none_of(told_, &resp::Value::is_error)
                                      : !told_.empty() && told_.size() <= asked_.size();
    if (!is_whole) return listener_.on_failed(source_ + " does not tell what its keys hold");
    const std::size_t answered = is_overtaken_ ? 0 : has_values_ ? asked_.size() : told_.size();
    unsure_.insert(asked_.begin() + static_cast<std::ptrdiff_t>(answered), asked_.end());
    asked_.resize(answered);
    stage_ = Stage::marked;
    if (is_overtaken_) begin();
  });
}

void SlotComparison::on_mark(Bytes seen) {
  if (seen != mark()) return;
  is_overtaken_ = stage_ == Stage::asking;
  if (stage_ == Stage::marked) has_values_ ? replace() : compare();
}

void SlotComparison::compare() {
  client::Words words = script_for(kComparePrints, asked_);
  for (const resp::Value& print : told_) words.push_back(print.text);
  const std::vector<Bytes> views(words.begin(), words.end());
  const changes::Command command{.words = views};
  output_.add({.commands = {&command, 1}});
  stage_ = Stage::added;
}

bool SlotComparison::take_question() {
  if (stage_ != Stage::added) return false;
  stage_ = Stage::delivering;
  return true;
}

void SlotComparison::on_delivered() {
  ask(target_, {{"HGET", std::string(topology::SlotMap::kKey), "differ"}},
      [this](const Replies& replies) {
        for (Bytes numbers = replies[0].text; !numbers.empty();) {
          const auto number = parse_unsigned(take_until(numbers, ' '));
          if (number && *number < asked_.size()) wrong_.push_back(asked_[*number]);
        }
        begin();
      });
}

void SlotComparison::replace() {
  const Replies& time = told_[0].items;
  const UnixMs now =
      parse_int(time[0].text).value_or(0) * 1000 + parse_int(time[1].text).value_or(0) / 1000;
  for (std::size_t i = 0; i < asked_.size(); ++i) {
    const std::int64_t time_left = told_[1 + 2 * i].integer;
    const resp::Value& dump = told_[2 + 2 * i];
    if (dump.is_null()) {
      const Bytes words[] = {"DEL", asked_[i]};
      const changes::Command command{.words = words};
      output_.add({.commands = {&command, 1}});
      continue;
    }
    const auto value = persist::parse_dump(dump.text);
    if (!value) return listener_.on_failed(source_ + ": " + value.error().describe());
    persist::RdbKey key{
        .key = asked_[i], .type = value->type, .meta = {}, .payload = value->payload};
    if (time_left >= 0) key.meta.expires_at = now + time_left;
    constexpr std::size_t kFooter = 10;  // begins with the version
    output_.add_key(0, key, static_cast<unsigned char>(dump.text[dump.text.size() - kFooter]));
  }
  begin();
}

}  // namespace banyan::dashboard::slots
