#include "client/home_follower.h"

#include <algorithm>
#include <set>

#include "base/glob.h"
#include "client/delivery.h"
#include "client/facts/command_facts.h"
#include "resp/request_parser.h"

namespace banyan::client {

constexpr Duration kDeliveryPause = 10ms;

void HomeFollower::poll() {
  constexpr Duration kPollPeriod = 1s;
  alarm_.ring_by(loop_.now() + kPollPeriod);
  Server* const primary = groups_.at(0).primary;
  if (primary == nullptr || std::exchange(is_asking_, true)) return;
  owner_.ask(*primary, {{"ACTIVE", "HOMES"}},
             [this, primary](const Result<std::vector<resp::Value>>& answers) {
               is_asking_ = false;
               if (answers) take(*primary, answers->front());
             });
}

std::optional<Place> HomeFollower::place_of_site(Bytes name) const {
  if (name == local_name_) return 0;
  const auto found = std::ranges::find(deployment_.origins, name, &Origin::site);
  if (name.empty() || found == deployment_.origins.end()) return std::nullopt;
  return static_cast<Place>(found - deployment_.origins.begin());
}

// The reply contains the name of the site, and then each pattern with its home. The first pattern
// that matches a key applies. A home that the deployment does not list is skipped, so writes to its
// keys are refused.
void HomeFollower::take(const Server& from, const resp::Value& reply) {
  if (reply.is_error() || reply.items.empty()) {
    if (!homes_ && !reply.text.starts_with("LOADING"))
      owner_.on_refused(from, "ACTIVE HOMES has failed: " + reply.text);
    return;
  }
  local_name_ = reply.items[0].text;
  std::vector<Home> homes;
  for (std::size_t i = 1; i + 1 < reply.items.size(); i += 2)
    if (const std::optional<Place> place = place_of_site(reply.items[i + 1].text))
      homes.push_back({reply.items[i].text, *place});
  if (homes_ == homes) return;
  for (const Home& former : std::exchange(homes_, homes).value_or(homes))
    if (Server* const server = groups_.at(former.place).primary;
        server != nullptr && std::ranges::count(homes, former) == 0)
      close_if_unreachable(*server);
  owner_.on_route_changed();
  owner_.on_tracking_lost();
  owner_.on_route_available();
}

// Commands may still be blocked at a site that is no longer their home. If that site is alive, it
// refuses them. If it is unreachable, they would wait indefinitely, so its connections are closed.
void HomeFollower::close_if_unreachable(Server& server) {
  constexpr Duration kHomeProbeTimeout = 2s;
  owner_.probe(
      kHomeProbeTimeout, server, [&server](const Result<std::vector<resp::Value>>& answers) {
        if (!answers)
          server.close_silent(Error(Errc::closed, "the home site of its keys has changed"));
      });
}

std::vector<HomeFollower::Key> HomeFollower::keys_in(Bytes commands) const {
  constexpr resp::Limits kAnySize{.bulk_max = SIZE_MAX / 2, .arguments_max = INT32_MAX};
  const std::span<const Home> homes = homes_ ? std::span(*homes_) : std::span<const Home>();
  std::vector<Key> found;
  std::vector<Bytes> words;
  std::vector<std::size_t> keys;
  for (resp::RequestParser parser;
       parser.parse(commands, kAnySize, words) == resp::RequestParser::Outcome::command;
       words.clear(), keys.clear()) {
    commands.remove_prefix(parser.consumed());
    const CommandFacts* const facts = words.empty() ? nullptr : find_command(words);
    if (facts != nullptr && has_right_arity(*facts, words.size())) find_keys(*facts, words, keys);
    // The pattern of SORT stands for keys that no argument names.
    if (!keys.empty() && facts->name.starts_with("sort"))
      for (std::size_t i = 3; i < words.size(); ++i)
        if (words[i].contains('*')) keys.push_back(i);
    for (const std::size_t key : keys) {
      const auto home = std::ranges::find_if(
          homes, [&](const Home& each) { return glob_match(each.pattern, words[key]); });
      found.push_back(
          {words[key], home == homes.end() ? std::nullopt : std::optional(home->place)});
    }
  }
  return found;
}

bool HomeFollower::route(Request& request, ParkedRequests& parked) {
  constexpr Duration kPause = 200ms;
  if (request.only != nullptr) return true;
  if (homes_ && homes_->empty()) return send_to(0, {}, request, parked);
  const std::vector<Key> keys = keys_in(request.command.bytes);
  if (!homes_ && !keys.empty()) {
    alarm_.ring_by(loop_.now());
    request.command.place = 0;
    request.delay().last_error = "the local site has not answered ACTIVE HOMES";
    parked.park(request, kPause);
    return false;
  }
  const auto first =
      std::ranges::find_if(keys, [](const Key& key) { return key.home.has_value(); });
  return send_to(first == keys.end() ? 0 : first->home.value_or(0), keys, request, parked);
}

bool HomeFollower::route_to(const Server& server, Request& request, ParkedRequests& parked) {
  const auto place = static_cast<Place>(groups_.index_of(server.group));
  return send_to(place, keys_in(request.command.bytes), request, parked);
}

bool HomeFollower::send_to(Place place, const std::vector<Key>& keys, Request& request,
                           ParkedRequests& parked) {
  // A single write with a key of another home is refused there, so it need not wait for that key.
  const Command& command = request.command;
  const bool may_read_homes = command.is_readonly || command.is_transaction || command.runs_script;
  const auto is_foreign = [&](const Key& key) {
    return key.home ? *key.home != place && may_read_homes : place != 0;
  };
  request.command.place = place;
  request.spans_sites = std::ranges::any_of(keys, is_foreign);
  if (parked.would_overtake(request)) {
    parked.park(request, 0us);
    return false;
  }
  if (!request.spans_sites) return true;
  std::shared_ptr<Delivery>& delivery = request.delay().delivery;
  if (delivery == nullptr || delivery->receiver() != name_of(place)) {
    delivery = std::make_shared<Delivery>(name_of(place));
    for (const Key& key : keys)
      if (is_foreign(key)) delivery->add(key.home.value_or(0), key.name);
  }
  if (delivery->ask(owner_, groups_)) return true;
  request.delay().last_error = delivery->reason_to_wait();
  parked.park(request, kDeliveryPause);
  return false;
}

// The command has run, so its reply is not given up for sites that are disconnected.
bool HomeFollower::holds_reply(Request& request, Bytes reply, ParkedRequests& parked) {
  constexpr Duration kHoldMax = 3s;
  Request::Delay& delay = request.delay();
  if (delay.held_reply.empty()) {
    const auto place = static_cast<Place>(groups_.index_of(request.server->group));
    if (place == 0 || place >= groups_.size() || request.command.is_readonly) return false;
    delay.delivery = std::make_shared<Delivery>(local_name_);
    for (const Key& key : keys_in(request.command.bytes))
      if (!key.home) delay.delivery->add(place, key.name);
    delay.held_reply = reply;
    delay.held_until = loop_.now() + std::min(kHoldMax, (request.deadline - loop_.now()) / 2);
    delay.may_have_run = true;
  }
  if (loop_.now() >= delay.held_until || delay.delivery->ask(owner_, groups_)) return false;
  parked.park(request, kDeliveryPause);
  return true;
}

// The error is "HOMESITE key is written at site". For a script, more text follows the site name.
bool HomeFollower::on_refused(Bytes commands, Bytes error) {
  constexpr Bytes kBeforeName = " is written at ";
  alarm_.ring_by(loop_.now());
  const std::size_t at = error.rfind(kBeforeName);
  if (at == Bytes::npos) return false;
  const Bytes rest = error.substr(at + kBeforeName.size());
  const std::vector<Key> keys = keys_in(commands);
  std::set<Place> homes;
  for (const Key& key : keys)
    if (key.home) homes.insert(*key.home);
  return place_of_site(rest.substr(0, rest.find(' '))) && homes.size() <= 1 && !keys.empty();
}

}  // namespace banyan::client
