#include "programs/dashboard/core/latencies.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <numeric>

#include "base/tools.h"
#include "json/writer.h"
#include "programs/dashboard/core/rounded.h"

namespace banyan::dashboard {
namespace {

// A limit that keeps sums from overflowing, whatever a server reports.
std::int64_t plausible(std::int64_t count) {
  return std::clamp<std::int64_t>(count, 0, std::int64_t{1} << 48U);
}

}  // namespace

bool is_for_tools(Bytes command) {
  const Bytes name = command.substr(0, command.find('|'));
  return is_housekeeping(command) || name == "acl" || name == "lease" || name == "failover";
}

void Latencies::Usage::add(const Usage& other, int sign) {
  calls += sign * other.calls;
  us += sign * other.us;
  for (std::size_t i = 0; i < kBuckets; ++i)
    buckets[i] = std::max<std::int64_t>(buckets[i] + sign * other.buckets[i], 0);
}

std::optional<double> Latencies::Usage::p99_us() const {
  double missing = 0.99 * std::accumulate(buckets.begin(), buckets.end(), 0.0);
  for (std::size_t i = 0; i < kBuckets; ++i) {
    const auto count = static_cast<double>(buckets[i]);
    if (count > 0 && missing <= count) {
      const double end = std::ldexp(1.024, static_cast<int>(i)), begin = i == 0 ? 0 : end / 2;
      return begin + (end - begin) * missing / count;
    }
    missing -= count;
  }
  return std::nullopt;
}

// The histogram of a command is "calls", N, "histogram_usec", [END, CALLS UP TO THAT END, ...].
Latencies::ByCommand Latencies::read(const resp::Value& stats, const resp::Value& histograms) {
  ByCommand all;
  for (const CommandStats& each : read_command_stats(stats.text))
    all[each.name] = {.calls = plausible(each.calls), .us = plausible(each.us)};
  for (std::size_t i = 0; i + 1 < histograms.items.size(); i += 2) {
    const auto usage = all.find(histograms.items[i].text);
    const std::vector<resp::Value>& fields = histograms.items[i + 1].items;
    if (usage == all.end() || fields.size() < 4) continue;
    const std::vector<resp::Value>& steps = fields[3].items;
    std::int64_t below = 0;
    for (std::size_t step = 0; step + 1 < steps.size(); step += 2) {
      const auto end = static_cast<std::uint64_t>(std::max<std::int64_t>(steps[step].integer, 1));
      const auto bucket = std::min<std::size_t>(std::bit_width(end), Usage::kBuckets) - 1;
      const std::int64_t up_to = std::max(plausible(steps[step + 1].integer), below);
      usage->second.buckets.at(bucket) += up_to - std::exchange(below, up_to);
    }
  }
  return all;
}

void Latencies::on_report(const std::string& address, const resp::Value& stats,
                          const resp::Value& histograms, UnixMs now) {
  Reports next = {.time = now, .totals = read(stats, histograms)};
  if (stats.is_error()) next.error = "INFO commandstats: " + stats.text;
  if (histograms.is_error()) next.error = "LATENCY HISTOGRAM: " + histograms.text;
  const Reports& last = nodes_[address];
  // After a restart or CONFIG RESETSTAT the totals begin again, so there is no difference.
  const bool continues =
      last.time != 0 && last.time < now && last.error == next.error &&
      std::ranges::all_of(
          last.totals,
          [&](const auto& each) {
            const auto found = next.totals.find(each.first);
            return found != next.totals.end() && found->second.calls >= each.second.calls;
          });
  if (continues) {
    next.window_ms = now - last.time;
    for (const auto& [name, total] : next.totals) {
      Usage recent = total;
      if (const auto before = last.totals.find(name); before != last.totals.end())
        recent.add(before->second, -1);
      if (recent.calls == 0) continue;
      // Each Sentinel publishes every two seconds, and a replica also applies its primary's.
      const bool are_hellos =
          name == "publish" && recent.calls <= sentinels_ * (next.window_ms / 1000 + 3);
      if (are_hellos || is_for_tools(name))
        next.of_tools.insert(name);
      else
        next.of_clients.add(recent);
      next.recent[name] = recent;
    }
  }
  nodes_[address] = std::move(next);
}

void Latencies::forget_silent(const Survey& survey) {
  sentinels_ = std::ranges::count_if(survey.nodes(),
                                     [](const auto& entry) { return entry.second.is_sentinel; });
  std::erase_if(nodes_, [&](const auto& entry) {
    const auto node = survey.nodes().find(entry.first);
    return node == survey.nodes().end() || !node->second.is_up();
  });
}

std::optional<Latencies::Rates> Latencies::rates(const std::string& address) const {
  const auto found = nodes_.find(address);
  if (found == nodes_.end()) return std::nullopt;
  const Reports& reports = found->second;
  if (reports.window_ms == 0 || !reports.error.empty()) return std::nullopt;
  Rates rates;
  for (const auto& [name, usage] : reports.recent) {
    const double rate =
        static_cast<double>(usage.calls) * 1000 / static_cast<double>(reports.window_ms);
    (is_for_tools(name) ? rates.housekeeping : rates.others) += rate;
    if (name == "publish") rates.publish = rate;
  }
  return rates;
}

std::optional<double> Latencies::p99_us(const std::string& address) const {
  if (!address.empty()) {
    const auto found = nodes_.find(address);
    return found == nodes_.end() ? std::nullopt : found->second.of_clients.p99_us();
  }
  Usage all;
  for (const auto& [each, reports] : nodes_) all.add(reports.of_clients);
  return all.p99_us();
}

std::string Latencies::write(const std::string& address) const {
  struct Row {
    Bytes name = {}, slowest_node = {};
    Usage sum = {};
    double calls_per_s = 0, slowest_us = -1;
  };
  std::map<std::pair<bool, Bytes>, Row> by_name;  // the flag marks those of tools
  std::vector<Row> commands, of_tools, nodes;
  std::vector<std::string> errors;
  UnixMs window_ms = 0;
  double all_us = 0;
  for (const auto& [node, reports] : nodes_) {
    if (!address.empty() && node != address) continue;
    if (!reports.error.empty()) errors.push_back(node + ": " + reports.error);
    if (reports.window_ms == 0) continue;
    window_ms = std::max(window_ms, reports.window_ms);
    const double seconds = static_cast<double>(reports.window_ms) / 1000;
    nodes.push_back({.name = node,
                     .sum = reports.of_clients,
                     .calls_per_s = static_cast<double>(reports.of_clients.calls) / seconds});
    for (const auto& [name, usage] : reports.recent) {
      const bool is_of_tools = reports.of_tools.contains(name);
      Row& row = by_name[{is_of_tools, name}];
      row.name = name;
      row.sum.add(usage);
      row.calls_per_s += static_cast<double>(usage.calls) / seconds;
      if (!is_of_tools) all_us += static_cast<double>(usage.us);
      const double us = usage.p99_us().value_or(0);
      if (us > row.slowest_us) row.slowest_node = node;
      row.slowest_us = std::max(row.slowest_us, us);
    }
  }
  for (const auto& [key, row] : by_name) (key.first ? of_tools : commands).push_back(row);
  std::ranges::stable_sort(commands, std::greater(), [](const Row& row) { return row.sum.us; });
  const auto write_command = [all_us](json::Writer& out, const Row& row) {
    const auto us = static_cast<double>(row.sum.us);
    out.object({{"name", row.name},
                {"calls_per_s", rounded(row.calls_per_s)},
                {"time_percent", rounded(100 * us / std::max(all_us, 1.0))},
                {"mean_us", rounded(us / static_cast<double>(row.sum.calls))},
                {"p99_us", rounded(row.sum.p99_us())},
                {"slowest_node", row.slowest_node}});
  };
  const auto write_tool_command = [](json::Writer& out, const Row& row) {
    out.object({{"name", row.name},
                {"calls_per_s", rounded(row.calls_per_s)},
                {"p99_us", rounded(row.sum.p99_us())}});
  };
  const auto write_row_of_node = [](json::Writer& out, const Row& row) {
    out.object({{"address", row.name},
                {"calls_per_s", rounded(row.calls_per_s)},
                {"p99_us", rounded(row.sum.p99_us())}});
  };
  return json::write_object({{"window_ms", window_ms},
                             {"commands", json::list(commands, write_command)},
                             {"tool_commands", json::list(of_tools, write_tool_command)},
                             {"nodes", json::list(nodes, write_row_of_node)},
                             {"errors", errors}});
}

}  // namespace banyan::dashboard
