#include "sim/history/history_order.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace banyan::sim {
namespace {

using resp::Value;

// What came of an operation, as far as others can tell: nothing when it was refused.
bool has_run(const Operation& operation) {
  const bool is_given_up = operation.is_transaction && operation.reply.is_null();
  return operation.answered == kNever || !(is_refusal(operation.reply) || is_given_up);
}

Model::Outcome run(const Model& model, const Operation& operation) {
  return model.run(operation.database, operation.commands, operation.is_transaction,
                   operation.reply);
}

// BLPOP is logged as LPOP.
Bytes logged_name(Bytes name) {
  return name.starts_with("bl") || name.starts_with("br") ? name.substr(1) : name;
}

// Different commands may do the same: FLUSHALL deletes what DEL does, when there is one key.
bool is_alike(const Operation& operation, const Logged& entry) {
  return std::ranges::all_of(entry.commands, [&](const Words& logged) {
    return logged[0] == "select" ||
           std::ranges::any_of(operation.commands, [&](const Words& words) {
             return logged_name(words[0]) == logged[0];
           });
  });
}

std::string join(const std::vector<Words>& commands) {
  std::string text;
  for (const Words& words : commands) {
    if (!text.empty()) text += "; ";
    text += fmt::format("{}", fmt::join(words, " "));
  }
  return text.size() > 300 ? text.substr(0, 300) + "..." : text;
}

std::string short_text(const Value& reply) {
  const std::string text = resp::to_text(reply);
  return text.size() > 300 ? text.substr(0, 300) + "..." : text;
}

}  // namespace

Order::Order(const History& history, Claims claims)
    : history_(history), claims_(std::move(claims)), placed_(claims_.before.size()) {
  const std::size_t operations = history.operations().size();
  for (std::size_t i = 0; i < history.heard().size(); ++i)
    hearings_.emplace(history.heard()[i].text, operations + i);
  for (const std::size_t step : claims_.free) placed_[step] = true;
  skip_heard();
}

void Order::skip_heard() {
  const std::size_t operations = history_.operations().size();
  while (next_heard_ < history_.heard().size() && placed_[operations + next_heard_]) ++next_heard_;
}

std::optional<std::string> Order::find_fault() {
  for (const Logged& entry : history_.logged()) {
    settle();
    if (auto fault = take(entry)) return fault;
    ++next_entry_;
  }
  settle();
  const bool is_done =
      next_claim_ == claims_.claims.size() && next_heard_ == history_.heard().size() &&
      std::ranges::all_of(waiting_, [](const Waiting& each) { return each.claim->is_optional; });
  if (is_done) return std::nullopt;
  return blame() + "  The log ends there.\n";
}

// The first moment after which nothing may be asked that has its place now.
Moment Order::horizon() const {
  Moment first = kNever;
  if (next_entry_ < history_.logged().size()) first = history_.logged()[next_entry_].seen;
  if (next_heard_ < history_.heard().size())
    first = std::min(first, history_.heard()[next_heard_].at);
  for (const Waiting& each : waiting_)
    if (!each.claim->is_optional) first = std::min(first, each.claim->due);
  return first;
}

void Order::admit() {
  while (next_claim_ < claims_.claims.size() && claims_.claims[next_claim_].asked < horizon())
    waiting_.push_back({&claims_.claims[next_claim_++], next_entry_, std::nullopt});
}

// Gives a place to all that fits between the last entry of the log and the next.
void Order::settle() {
  for (bool is_over = false; !is_over;) {
    admit();
    const auto fitting =
        std::ranges::stable_partition(waiting_, [this](Waiting& each) { return !fits(each); });
    is_over = fitting.empty();
    for (const Waiting& each : fitting) place(*each.claim);
    waiting_.erase(fitting.begin(), fitting.end());
  }
}

bool Order::fits(Waiting& waiting) {
  const std::vector<std::size_t>& together = waiting.claim->operations;
  if (waiting.claim->is_optional) return false;
  return std::ranges::all_of(together, [&](std::size_t number) {
    const Operation& operation = history_.operations()[number];
    const std::size_t before = claims_.before[number];
    if (!is_placed(before) && !std::ranges::binary_search(together, before)) return false;
    if (!has_run(operation)) return true;
    const bool is_logged =
        operation.answered == kNever || std::ranges::any_of(operation.commands, is_always_logged);
    if (is_logged) return false;
    Model::Outcome outcome = run(model_, operation);
    if (outcome.effects.none() && outcome.reply == operation.reply) return true;
    if (!waiting.expected) waiting.expected = std::move(outcome.reply);
    return false;
  });
}

void Order::place(const Claim& claim) {
  for (const std::size_t number : claim.operations) placed_[number] = true;
  last_asked_ = std::max(last_asked_, claim.asked);
  if (!claim.is_optional) return;
  const std::size_t number = claim.operations[0];
  present_.insert(number);
  last_present_[history_.operations()[number].client] = number;
}

bool Order::explains(const Waiting& waiting, const Logged& entry,
                     const Model::Effects& effects) const {
  if (waiting.claim->operations.size() != 1) return false;
  const std::size_t number = waiting.claim->operations[0];
  const Operation& operation = history_.operations()[number];
  if (!is_alike(operation, entry)) return false;
  const auto last = last_present_.find(operation.client);
  if (waiting.claim->is_optional && last != last_present_.end() && number < last->second)
    return false;
  if (!has_run(operation) || !is_placed(claims_.before[number])) return false;
  const Model::Outcome outcome = run(model_, operation);
  const bool is_told = operation.answered == kNever || outcome.reply == operation.reply;
  return is_told && outcome.effects == effects;
}

// If several operations explain an entry, the lowest rank is taken: first one with an answer that
// fits only here; then one that was answered; then one without an answer that may still come; last,
// one that should have come before. Within each group the earliest due comes first. In the last
// group it is the latest: the longer ago an operation was due, the less likely it ever ran.
std::pair<int, Moment> Order::rank(const Claim& claim) const {
  const Operation& operation = history_.operations()[claim.operations[0]];
  const bool is_telling =
      operation.answered != kNever && operation.reply.kind != Value::Kind::simple;
  const int kind = is_telling ? 0 : !claim.is_optional ? 1 : claim.due > last_asked_ ? 2 : 3;
  return {kind, kind == 3 ? kNever - claim.due : claim.due};
}

// The claim whose operation made this entry of the log, taken out of those that wait.
const Claim* Order::take_owner(const Logged& entry, const Model::Effects& effects) {
  auto owner = waiting_.end();
  for (auto each = waiting_.begin(); each != waiting_.end(); ++each) {
    if (!explains(*each, entry, effects)) continue;
    if (owner == waiting_.end() || rank(*each->claim) < rank(*owner->claim)) owner = each;
  }
  if (owner == waiting_.end()) return nullptr;
  const Claim* const claim = owner->claim;
  waiting_.erase(owner);
  return claim;
}

std::optional<std::string> Order::take(const Logged& entry) {
  const Model::Effects effects = model_.run(entry.database, entry.commands, false, Value()).effects;
  owners_.push_back(kNoStep);
  if (effects.none() && !std::ranges::any_of(entry.commands, is_always_logged)) return std::nullopt;
  const Claim* const owner = take_owner(entry, effects);
  if (!owner) return blame(entry, effects);
  owners_.back() = owner->operations[0];
  place(*owner);
  model_.apply(effects);
  for (const Model::Message& message : effects.messages)
    if (auto fault = deliver(message, entry)) return fault;
  return std::nullopt;
}

// Subscribers receive a message at its place in the log.
std::optional<std::string> Order::deliver(const Model::Message& message, const Logged& entry) {
  const auto [first, last] = hearings_.equal_range(message.text);
  for (auto each = first; each != last; ++each) {
    const std::size_t step = each->second;
    const std::size_t before = claims_.before[step];
    if (!is_placed(before))
      return fmt::format(
          "  {}, and before that\n  {}.\n  The log has them the other way: the message ends at "
          "{}.\n",
          name(step), name(before), entry.offset);
    placed_[step] = true;
  }
  skip_heard();
  return std::nullopt;
}

std::string Order::name(std::size_t step) const {
  const std::vector<Operation>& operations = history_.operations();
  if (step >= operations.size()) {
    const Heard& heard = history_.heard()[step - operations.size()];
    return fmt::format("client {} heard \"{}\" on {} (#{})", heard.client, heard.text,
                       heard.channel, heard.at);
  }
  const Operation& operation = operations[step];
  const std::string question =
      fmt::format("client {} asked (#{}) {}{}{}", operation.client, operation.asked,
                  operation.database ? fmt::format("in database {}: ", operation.database) : "",
                  operation.is_transaction ? "MULTI; " : "", join(operation.commands));
  if (operation.answered == kNever) return question + " and was told nothing";
  return fmt::format("{} and was told (#{}) {}", question, operation.answered,
                     short_text(operation.reply));
}

// What should have had its place by now, and has none.
std::string Order::blame() const {
  const Waiting* first = nullptr;
  for (const Waiting& each : waiting_)
    if (!each.claim->is_optional && (!first || each.claim->due < first->claim->due)) first = &each;
  if (!first)
    return next_heard_ < history_.heard().size()
               ? "  " + name(history_.operations().size() + next_heard_) +
                     ", which the log does not have by then.\n"
               : "  Nothing else is missing.\n";
  return blame(*first);
}

std::string Order::blame(const Waiting& waiting) const {
  std::string text;
  if (waiting.claim->due < waiting.claim->asked)
    text += fmt::format("  While CLIENT PAUSE was in force (#{} to #{}) something changed:\n",
                        waiting.claim->due, waiting.claim->asked);
  for (const std::size_t number : waiting.claim->operations) {
    const Operation& operation = history_.operations()[number];
    if (!has_run(operation)) continue;
    const Model::Outcome outcome = run(model_, operation);
    if (outcome.effects.none() && outcome.reply == operation.reply) continue;
    text += fmt::format("  {}.\n", name(number));
    if (!outcome.effects.none()) return text + "  The log does not have it.\n";
    const std::string now = short_text(outcome.reply);
    const std::string first = waiting.expected ? short_text(*waiting.expected) : now;
    text += "  Right would have been " + (first == now ? now : first + ", then " + now);
    std::size_t entries = waiting.entries;
    while (entries > 0 && owners_[entries - 1] == kNoStep) --entries;
    return text + (entries == 0 ? ".\n"
                                : ", as it has its place behind this:\n  " +
                                      name(owners_[entries - 1]) + ".\n");
  }
  return text;
}

std::string Order::blame(const Logged& entry, const Model::Effects& effects) const {
  std::string text = blame();
  text +=
      fmt::format("  Then the log has, up to offset {}: {}\n", entry.offset, join(entry.commands));
  for (std::size_t number = 0; number < history_.operations().size(); ++number) {
    const Operation& operation = history_.operations()[number];
    if ((placed_[number] && has_run(operation)) ||
        !std::ranges::any_of(operation.commands, may_write))
      continue;
    const Model::Outcome outcome = run(model_, operation);
    if (outcome.effects != effects) continue;
    text += fmt::format("  {}.\n", name(number));
    if (has_run(operation) && operation.answered != kNever && outcome.reply != operation.reply)
      text += fmt::format("  Right would have been {}.\n", short_text(outcome.reply));
    if (!is_placed(claims_.before[number]))
      text += fmt::format("  But before that {}.\n", name(claims_.before[number]));
    return text;
  }
  return text + "  No client asked for that.\n";
}

}  // namespace banyan::sim
