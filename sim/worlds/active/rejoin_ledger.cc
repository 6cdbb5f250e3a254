#include "sim/worlds/active/rejoin_ledger.h"

#include <fmt/core.h>

#include "base/number.h"
#include "base/take_until.h"
#include "node/active/active_site.h"

namespace banyan::sim {
namespace {

// The set "marks" says which scripts have run: "7", "done7" or "renewed7".
constexpr const char* kAddScript = R"(local t, m = KEYS[1], ARGV[1]
redis.call('SADD', t .. 'marks', m) redis.call('INCR', t .. 'sum')
redis.call('HINCRBY', t .. 'hash', m, 1) redis.call('APPEND', t .. 'text', m .. ';')
redis.call('RPUSH', t .. 'list', m) redis.call('XADD', t .. 'stream', '*', 'm', m)
redis.call('RPUSH', t .. 'jobs', m) redis.call('SADD', t .. 'open', m)
redis.call('SET', t .. 'session' .. m, m .. ';', 'PX', 1500))";
constexpr const char* kJobScript = R"(local t = KEYS[1] local m = redis.call('LPOP', t .. 'jobs')
if m then redis.call('SREM', t .. 'open', m) redis.call('SADD', t .. 'marks', 'done' .. m) end)";
constexpr const char* kRenewalScript = R"(local t, m = KEYS[1], ARGV[1]
if redis.call('EXPIRE', t .. 'session' .. m, 9000) == 1 then
  redis.call('SADD', t .. 'marks', 'renewed' .. m) end)";

}  // namespace

std::vector<std::string> RejoinLedger::draw(Rng& rng) {
  const std::uint64_t kind = rng.below(4);
  const std::uint64_t mark = kind < 2 ? ++count_ : count_ - std::min(count_, rng.below(8));
  return {"EVAL",
          kind < 2    ? kAddScript
          : kind == 2 ? kJobScript
                      : kRenewalScript,
          "1", tag_, std::to_string(mark)};
}

// A deletion counts as the empty mark.
RejoinLedger::Marks RejoinLedger::marks_in(Bytes commands, Bytes name) const {
  Marks marks;
  const std::string key = tag_ + std::string(name);
  active::Writes writes(commands, 0, 0);
  while (const active::Write* const write = writes.next()) {
    if (write->words[1] != key) continue;
    const active::Edit edit = active::read_edit(*write, 1);
    if (edit.action == active::Edit::Action::remove_key) marks.emplace();
    if (edit.action == active::Edit::Action::list)
      marks.insert(write->words.begin() + 2, write->words.end());
    if (edit.action != active::Edit::Action::put) continue;
    if (edit.type == active::Type::stream) {
      marks.emplace(write->words.back());
    } else if (edit.type == active::Type::string) {
      for (Bytes rest = edit.cells[0].value; !rest.empty();) marks.emplace(take_until(rest, ';'));
    } else {
      for (const active::Edit::Cell& cell : edit.cells)
        for (auto left = parse_int(cell.value).value_or(1); left > 0; --left)
          marks.emplace(cell.name);
    }
  }
  return marks;
}

RejoinLedger::Marks RejoinLedger::marks_in(server::Server& server, Bytes name) const {
  const std::string key = tag_ + std::string(name);
  Marks marks =
      marks_in(active::whole_commands(key, server.active_site().data().find(0, key)), name);
  marks.erase("");
  return marks;
}

std::set<std::string> RejoinLedger::marks_of(server::Server& server) const {
  const Marks marks = marks_in(server, "marks");
  return {marks.begin(), marks.end()};
}

void RejoinLedger::before_failure(server::Server& failing, std::span<server::Server* const> others,
                                  Bytes dropped) {
  Marks marks = marks_in(dropped, "marks");
  marks.merge(marks_of(failing));
  for (const std::string& mark : marks) owed_.erase(mark);
  for (server::Server* const other : others) observe(*other);
  std::ranges::set_difference(marks, owed_, std::inserter(orphans_, orphans_.end()));
}

Result<> RejoinLedger::check(server::Server& server, Bytes dropped, bool may_forget) const {
  const auto wrong = [&](Bytes name, Bytes what, Bytes mark) {
    return fail(fmt::format("{}{} {} {}", tag_, name, what, mark));
  };
  std::set<std::string> all = marks_of(server);
  all.insert(owed_.begin(), owed_.end());
  const auto is_addition = [](Bytes mark) { return parse_int(mark).has_value(); };
  for (const Bytes name : {"marks", "hash", "text", "list", "stream", "jobs", "open"}) {
    const Marks found = marks_in(server, name), filed = marks_in(dropped, name);
    for (const std::string& mark : found)
      if (found.count(mark) > 1) return wrong(name, "has twice the mark", mark);
    for (const std::string& mark : all) {
      if (!is_addition(mark) && name != "marks") continue;
      const bool is_done = (name == "jobs" || name == "open") && all.contains("done" + mark);
      if (is_done && found.contains(mark) && filed.empty() && !may_forget)
        return wrong(name, "has the finished job", mark);
      if (!is_done && !found.contains(mark) && !filed.contains(mark) &&
          !((name == "jobs" || name == "open") &&
            marks_in(dropped, "marks").contains("done" + mark)))
        return wrong(name, "has lost the mark", mark);
    }
  }
  for (const std::string& mark : all) {
    const std::string name =
        mark.starts_with("renewed") && !orphans_.contains(mark) ? "session" + mark.substr(7) : "";
    if (!name.empty() && marks_in(server, name).empty() && marks_in(dropped, name).empty())
      return wrong(name, "is gone after", mark);
  }
  const Marks sum = marks_in(server, "sum");
  const std::string expected = std::to_string(std::ranges::count_if(all, is_addition));
  if (dropped.empty() && (sum.empty() ? "0" : *sum.begin()) != expected)
    return wrong("sum", "is not", expected);
  return {};
}

}  // namespace banyan::sim
