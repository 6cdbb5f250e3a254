// The settings of active sites.
#include <fmt/format.h>

#include <set>

#include "base/number.h"
#include "config/specials.h"
#include "config/words.h"

namespace banyan::config::special {
namespace {

// A part of notes in the replication stream, which colons separate.
bool is_name(const std::string& word) {
  constexpr std::size_t kNameMax = 32;
  return !word.empty() && word.size() <= kNameMax && std::ranges::all_of(word, [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' ||
           c == '_';
  });
}

constexpr const char* kBadName = "a site name must consist of at most 32 letters, digits, - and _";

Lines line(std::string_view name, const std::string& value) {
  if (value.empty()) return {};
  return {{.text = fmt::format("{} {}", name, value), .forced = true}};
}

bool is_nothing(Words words) { return words.empty() || (words.size() == 1 && words[0].empty()); }

}  // namespace

Result<> assign_active_site(Settings& settings, Words words, LoadState*) {
  if (words.size() != 1 || (!words[0].empty() && !is_name(words[0]))) return fail(kBadName);
  settings.replication.active.name = words[0];
  return {};
}

std::string active_site_text(const Settings& settings) { return settings.replication.active.name; }

Lines active_site_lines(const Settings& settings, std::string_view name) {
  return line(name, active_site_text(settings));
}

Result<> assign_active_peer(Settings& settings, Words words, LoadState* state) {
  constexpr std::size_t kPeersMax = 7;
  std::vector<ActiveSite::Peer> peers;
  if (is_nothing(words)) words = {};
  if (state != nullptr && state->active_peer_seen && !words.empty())
    peers = settings.replication.active.peers;
  if (words.size() % 3 != 0)
    return fail("each peer needs a site name, followed by the host and port of one of its nodes");
  std::set<std::string> names;
  for (const ActiveSite::Peer& peer : peers) names.insert(peer.name);
  for (std::size_t i = 0; i < words.size(); i += 3) {
    const auto port = parse_int(words[i + 2]);
    if (!is_name(words[i])) return fail(kBadName);
    names.insert(words[i]);
    if (names.size() > kPeersMax) return fail("at most 8 sites are supported");
    if (!port || *port < 0 || *port > 65535) return fail("invalid port");
    peers.push_back({words[i], words[i + 1], static_cast<std::uint16_t>(*port)});
  }
  settings.replication.active.peers = std::move(peers);
  if (state != nullptr) state->active_peer_seen = true;
  return {};
}

std::string active_peer_text(const Settings& settings) {
  std::string out;
  for (const ActiveSite::Peer& peer : settings.replication.active.peers)
    out += fmt::format("{}{} {} {}", out.empty() ? "" : " ", peer.name, peer.host, peer.port);
  return out;
}

Lines active_peer_lines(const Settings& settings, std::string_view name) {
  return line(name, active_peer_text(settings));
}

Result<> assign_active_home(Settings& settings, Words words, LoadState* state) {
  std::vector<ActiveSite::Home> homes;
  if (is_nothing(words)) words = {};
  if (state != nullptr && state->active_home_seen && !words.empty())
    homes = settings.replication.active.homes;
  if (words.size() % 2 != 0) return fail("each pattern must be followed by a site name");
  for (std::size_t i = 0; i < words.size(); i += 2) {
    if (!is_name(words[i + 1])) return fail(kBadName);
    std::erase_if(homes, [&](const ActiveSite::Home& home) { return home.pattern == words[i]; });
    homes.push_back({words[i], words[i + 1]});
  }
  settings.replication.active.homes = std::move(homes);
  if (state != nullptr) state->active_home_seen = true;
  return {};
}

std::string active_home_text(const Settings& settings) {
  std::string out;
  for (const ActiveSite::Home& home : settings.replication.active.homes)
    out += fmt::format("{}{} {}", out.empty() ? "" : " ", quote_if_needed(home.pattern), home.site);
  return out;
}

Lines active_home_lines(const Settings& settings, std::string_view name) {
  return line(name, active_home_text(settings));
}

}  // namespace banyan::config::special
