#include "client/home_follower.h"

#include <algorithm>
#include <set>

#include "base/glob.h"
#include "client/command_facts.h"
#include "resp/request_parser.h"

namespace banyan::client {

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
    for (const std::size_t key : keys) {
      const auto home = std::ranges::find_if(
          homes, [&](const Home& each) { return glob_match(each.pattern, words[key]); });
      found.push_back(
          {words[key], home == homes.end() ? std::nullopt : std::optional(home->place)});
    }
  }
  return found;
}

HomeFollower::Route HomeFollower::route_to(Place place, const std::vector<Key>& keys) {
  Route route{place};
  for (const Key& key : keys)
    if (place != 0 && !key.home) route.other_keys.emplace_back(key.name);
  return route;
}

std::optional<HomeFollower::Route> HomeFollower::route_of(Bytes commands) {
  if (homes_ && homes_->empty()) return Route{};
  const std::vector<Key> keys = keys_in(commands);
  if (!homes_ && !keys.empty()) {
    alarm_.ring_by(loop_.now());
    return std::nullopt;
  }
  const auto first =
      std::ranges::find_if(keys, [](const Key& key) { return key.home.has_value(); });
  return route_to(first == keys.end() ? 0 : first->home.value_or(0), keys);
}

HomeFollower::Route HomeFollower::route_at(Place place, Bytes commands) const {
  return place == 0 ? Route{} : route_to(place, keys_in(commands));
}

bool HomeFollower::is_delivered(const Route& route, std::shared_ptr<Delivery>& delivery) {
  const std::string& site = deployment_.origins[route.place].site;
  if (delivery == nullptr || delivery->site() != site)
    delivery = std::make_shared<Delivery>(site, route.other_keys);
  if (delivery->is_complete()) return true;
  if (Server* const primary = groups_.at(0).primary) delivery->ask(owner_, *primary);
  return false;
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
