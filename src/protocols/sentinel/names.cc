#include "protocols/sentinel/names.h"

#include <algorithm>

namespace banyan::sentinel {

void Names::ask_if_due(const std::string& host, bool is_connected, AwakeInstant now, Actions& out) {
  if (is_ip(host)) return;
  const auto [entry, is_new] = known_.try_emplace(host);
  Known& known = entry->second;
  const Duration period = known.is_asked ? kPatience : is_connected ? kPeriod : kPeriodWhenLost;
  if (!is_new && now - known.asked_at < period) return;
  known.asked_at = now;
  known.is_asked = true;
  out.push_back(Resolve{host});
}

void Names::ask_again(const std::string& host, AwakeInstant since, AwakeInstant now, Actions& out) {
  const auto entry = known_.find(host);
  if (entry == known_.end() || entry->second.is_asked || entry->second.asked_at >= since) return;
  entry->second.asked_at = now;
  entry->second.is_asked = true;
  out.push_back(Resolve{host});
}

void Names::on(const Resolved& event) {
  const auto entry = known_.find(event.host);
  if (entry == known_.end()) return;
  Known& known = entry->second;
  known.is_asked = false;
  if (event.ips.empty()) return;
  // A name with several addresses keeps the one that was announced.
  const bool is_kept =
      !known.ips.empty() && std::ranges::find(event.ips, known.ips[0]) != event.ips.end();
  const std::string first = is_kept ? known.ips[0] : event.ips[0];
  known.ips = event.ips;
  known.found_at = known.asked_at;
  std::swap(known.ips[0], *std::ranges::find(known.ips, first));
}

const std::string& Names::ip_of(const std::string& host) const {
  const auto entry = known_.find(host);
  return entry == known_.end() || entry->second.ips.empty() ? host : entry->second.ips[0];
}

std::string Names::place_of(const std::string& host, std::size_t attempt) const {
  if (is_ip(host)) return host;
  const auto entry = known_.find(host);
  if (entry == known_.end() || entry->second.ips.empty()) return {};
  return entry->second.ips[attempt % entry->second.ips.size()];
}

void Names::on_reached(const std::string& host, const std::string& ip) {
  const auto entry = known_.find(host);
  if (entry == known_.end()) return;
  const auto place = std::ranges::find(entry->second.ips, ip);
  if (place != entry->second.ips.end()) std::iter_swap(entry->second.ips.begin(), place);
}

bool Names::has_address(const std::string& host, const std::string& ip, AwakeInstant since) const {
  const auto entry = known_.find(host);
  return entry == known_.end() || (entry->second.found_at >= since && !has_left(host, ip));
}

bool Names::has_left(const std::string& host, const std::string& ip) const {
  const auto entry = known_.find(host);
  if (entry == known_.end() || entry->second.ips.empty()) return false;
  return std::ranges::find(entry->second.ips, ip) == entry->second.ips.end();
}

bool Names::are_same(const Address& one, const Address& other) const {
  if (one.port != other.port) return false;
  if (one.host == other.host) return true;
  const auto ips_of = [this](const std::string& host) {
    const auto entry = known_.find(host);
    return entry == known_.end() ? std::vector{host} : entry->second.ips;
  };
  const auto first = ips_of(one.host), second = ips_of(other.host);
  return std::ranges::find_first_of(first, second) != first.end();
}

}  // namespace banyan::sentinel
