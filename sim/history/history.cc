#include "sim/history/history.h"

#include <map>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "sim/history/history_order.h"
#include "sim/history/history_promises.h"

namespace banyan::sim {

unsigned History::add_client() {
  ends_.push_back(kNever);
  return static_cast<unsigned>(ends_.size() - 1);
}

std::size_t History::ask(Operation operation) {
  operation.asked = ++now_;
  operations_.push_back(std::move(operation));
  return operations_.size() - 1;
}

void History::answer(std::size_t operation, resp::Value reply) {
  operations_[operation].answered = ++now_;
  operations_[operation].reply = std::move(reply);
}

void History::hear(unsigned client, std::string channel, std::string text) {
  heard_.push_back({client, std::move(channel), std::move(text), ++now_});
}

void History::log(std::int64_t offset, unsigned database, std::vector<Words> commands) {
  logged_.push_back({offset, database, std::move(commands), ++now_});
}

void History::end(unsigned client) { ends_[client] = ++now_; }

// Whether an unanswered operation took effect shows in the log alone. So the first search leaves it
// open when that was; the second one knows which did, and that they did so in time.
std::optional<std::string> find_fault(const History& history) {
  if (auto fault = find_broken_promise(history)) return fault;
  Order order(history, make_claims(history, nullptr));
  if (auto fault = order.find_fault()) return fault;
  if (order.present().empty()) return std::nullopt;
  return Order(history, make_claims(history, &order.present())).find_fault();
}

std::string to_text(const History& history) {
  std::map<Moment, std::string> lines;
  for (const Operation& each : history.operations()) {
    std::string commands = each.is_transaction ? "multi" : "";
    for (const Words& words : each.commands)
      commands += fmt::format("{}{}", commands.empty() ? "" : "; ", fmt::join(words, " "));
    lines[each.asked] =
        fmt::format("client {} asks in {}: {}", each.client, each.database, commands);
    if (each.answered != kNever)
      lines[each.answered] = fmt::format("client {} is told, for #{}: {}", each.client, each.asked,
                                         resp::to_text(each.reply));
  }
  for (const Heard& each : history.heard())
    lines[each.at] = fmt::format("client {} hears {}: {}", each.client, each.channel, each.text);
  for (const Logged& each : history.logged()) {
    std::string& line = lines[each.seen] = fmt::format("log {} in {}", each.offset, each.database);
    for (const Words& words : each.commands) line += fmt::format("; {}", fmt::join(words, " "));
  }
  for (unsigned client = 0; client < history.ends().size(); ++client)
    if (history.ends()[client] != kNever)
      lines[history.ends()[client]] = fmt::format("client {} is gone", client);
  std::string text;
  for (const auto& [moment, line] : lines) text += fmt::format("#{} {}\n", moment, line);
  return text;
}

}  // namespace banyan::sim
