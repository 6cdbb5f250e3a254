#include "client/sentinels.h"

#include <algorithm>
#include <utility>

#include "base/number.h"
#include "client/server.h"

namespace banyan::client {
namespace {

std::optional<Address> parse_address(const std::string& host, Bytes port_text) {
  const auto port = parse_unsigned(port_text);
  if (host.empty() || !port || *port == 0 || *port > UINT16_MAX) return std::nullopt;
  return Address{.host = host, .port = static_cast<std::uint16_t>(*port), .path = {}};
}

std::optional<Address> address_in(const resp::Value& fields) {
  const resp::Value* host = find_field(fields, "ip");
  const resp::Value* port = find_field(fields, "port");
  if (host == nullptr || port == nullptr) return std::nullopt;
  return parse_address(host->text, port->text);
}

// Reads the replies to GET-MASTER-ADDR-BY-NAME, MASTER and REPLICAS. The address is not taken from
// MASTER, which shows the old address with the new epoch for a second after a switch.
std::optional<Sentinels::Report> read_answers(const std::vector<resp::Value>& answers) {
  if (answers.size() < 3 || answers[0].items.size() != 2) return std::nullopt;
  const auto primary = parse_address(answers[0].items[0].text, answers[0].items[1].text);
  const resp::Value* epoch = find_field(answers[1], "config-epoch");
  if (!primary || epoch == nullptr) return std::nullopt;
  Sentinels::Report report{
      .primary = *primary, .epoch = parse_unsigned(epoch->text).value_or(0), .replicas = {}};
  for (const resp::Value& replica : answers[2].items)
    if (const auto address = address_in(replica); address && *address != *primary)
      report.replicas.push_back(*address);
  return report;
}

}  // namespace

const resp::Value* find_field(const resp::Value& fields, Bytes name) {
  for (std::size_t i = 0; i + 1 < fields.items.size(); i += 2)
    if (fields.items[i].text == name) return &fields.items[i + 1];
  return nullptr;
}

Sentinels::Sentinels(Asker& asker, ServerSet& servers, const Origin& origin, OnReport on_report)
    : asker_(asker),
      servers_(servers),
      name_(origin.sentinel_group),
      on_report_(std::move(on_report)) {
  for (const Address& address : origin.servers)
    sources_.push_back({.server = &servers.sentinel_at(address)});
}

std::vector<Server*> Sentinels::named() const {
  std::vector<Server*> servers;
  for (const Source& source : sources_)
    if (source.id.empty()) servers.push_back(source.server);
  return servers;
}

std::string Sentinels::identity() const {
  std::string text = name_;
  for (const Server* const server : named()) text += ' ' + server->address().to_string();
  return text;
}

std::vector<KnownTopology::Sentinel> Sentinels::learned() const {
  std::vector<KnownTopology::Sentinel> all;
  for (const Source& source : sources_)
    if (!source.id.empty()) all.push_back({source.server->address(), source.id});
  return all;
}

// A learned Sentinel is not waited for until it has answered once, because the address by which its
// peers know it may be out of our reach.
void Sentinels::add_learned(const KnownTopology::Sentinel& sentinel) {
  Server* const server = &servers_.sentinel_at(sentinel.address);
  if (std::ranges::count(sources_, server, &Source::server) == 0)
    sources_.push_back({.server = server, .id = sentinel.id, .has_failed = true});
}

void Sentinels::listen(Loop& loop, const Login& login) {
  for (const Source& source : sources_) {
    const Server* const server = source.server;
    listeners_.push_back(std::make_unique<Subscriber>(
        loop, login, [server] { return std::optional(server->address()); },
        [this](const Message& message) {
          if (message.kind != Message::Kind::gap && message.text.starts_with(name_ + " ")) ask();
        }));
    listeners_.back()->add(Subscriber::Way::channel, "+switch-master");
  }
}

void Sentinels::ask() {
  if (std::exchange(is_in_round_, true)) {
    asks_again_ = true;
    return;
  }
  const bool asks_all = is_primary_in_question_ || std::ranges::none_of(sources_, [](auto& each) {
                          return each.id.empty() && !each.has_failed;
                        });
  for (Source& source : sources_) {
    if ((!source.id.empty() && !asks_all) || std::exchange(source.is_asked, true)) continue;
    std::vector<Words> question = {{"SENTINEL", "GET-MASTER-ADDR-BY-NAME", name_},
                                   {"SENTINEL", "MASTER", name_},
                                   {"SENTINEL", "REPLICAS", name_},
                                   {"SENTINEL", "SENTINELS", name_}};
    if (!source.id.empty()) question.push_back({"SENTINEL", "MYID"});
    asker_.ask(*source.server, question,
               [this, &source](const auto& answers) { on_answers(source, answers); });
  }
}

// `others` is a reply to SENTINEL SENTINELS.
void Sentinels::learn(const resp::Value& others) {
  if (others.items.empty()) return;
  sources_.remove_if(
      [](const Source& each) { return !each.id.empty() && each.has_failed && !each.is_asked; });
  for (const resp::Value& other : others.items) {
    const auto address = address_in(other);
    const resp::Value* const id = find_field(other, "runid");
    if (address && id != nullptr && !id->text.empty()) add_learned({*address, id->text});
  }
}

void Sentinels::on_answers(Source& from, const Result<std::vector<resp::Value>>& answers) {
  std::optional<Report> report;
  if (answers && (from.id.empty() || answers->back().text == from.id))
    report = read_answers(*answers);
  from.is_asked = false;
  from.has_failed = !report;
  if (report) learn((*answers)[3]);
  if (!is_in_round_) {
    if (report) ask();  // it is back, and may know more than the others
    return;
  }
  from.has_answered = report.has_value();
  if (report && (!best_ || report->epoch > best_->epoch)) best_ = std::move(report);
  const auto is_awaited = [this](const Source& each) {
    return each.is_asked && (!each.has_failed || !best_);
  };
  const bool is_news = best_ && epoch_ && best_->epoch > *epoch_;
  if (!is_news && std::ranges::any_of(sources_, is_awaited)) return;
  end_round();
}

void Sentinels::end_round() {
  std::size_t named = 0, answered = 0;
  for (Source& source : sources_) {
    const bool has_answered = std::exchange(source.has_answered, false);
    if (!source.id.empty()) continue;
    ++named;
    if (has_answered) ++answered;
  }
  if (best_) {
    best_->is_of_majority = 2 * answered > named;
    epoch_ = std::max(best_->is_of_majority ? 0 : epoch_.value_or(0), best_->epoch);
  }
  is_in_round_ = false;
  // Report even if another round is pending, which is nearly always so while a group is in doubt.
  on_report_(std::exchange(best_, std::nullopt));
  if (std::exchange(asks_again_, false)) ask();
}

}  // namespace banyan::client
