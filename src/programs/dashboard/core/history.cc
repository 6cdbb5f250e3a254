#include "programs/dashboard/core/history.h"

#include <algorithm>
#include <cmath>
#include <limits>

#include "base/check.h"

namespace banyan::dashboard {
namespace {

using Sample = History::Sample;
using Row = History::Row;

Sample sample_of(const Load& load) {
  Sample sample;
  for (std::size_t i = 0; i < sample.size(); ++i)
    sample[i] =
        static_cast<float>(load.values[i].value_or(std::numeric_limits<double>::quiet_NaN()));
  return sample;
}

// Combines the samples of consecutive steps into one.
class Combination {
 public:
  void add(const Sample& sample) {
    for (std::size_t i = 0; i < sample.size(); ++i) {
      if (std::isnan(sample[i])) continue;
      const auto measure = static_cast<Measure>(i);
      const bool keeps_peak = measure == Measure::p99 || measure == Measure::lag ||
                              measure == Measure::behind || measure == Measure::unserved;
      const double before = load_.values[i].value_or(0), value = sample[i];
      load_.values[i] =
          keeps_peak ? std::max(before, value) : before + (value - before) / ++counts_[i];
    }
  }
  Sample result() const { return sample_of(load_); }

 private:
  Load load_;
  std::array<int, kMeasureNames.size()> counts_ = {};
};

template <class Series>
auto first_from(const Series& rows, UnixMs time) {
  return std::ranges::lower_bound(rows, time, {}, [](const auto& row) { return row->time; });
}

Sample find_sample(const Row& row, const std::string& address) {
  const auto name = std::ranges::lower_bound(*row.names, address);
  if (name == row.names->end() || *name != address) return sample_of({});
  return row.samples[static_cast<std::size_t>(name - row.names->begin())];
}

// With `are_integers`, the values are rounded to integers, as the format of /api/load requires.
void write_series(json::Writer& out, const std::vector<Sample>& samples, std::size_t measures,
                  bool are_integers) {
  for (std::size_t i = 0; i < measures; ++i)
    out.member(kMeasureNames.at(i), json::list(samples, [=](json::Writer& to, const Sample& each) {
                 to.value(rounded(are_integers ? std::round(each.at(i)) : each.at(i)));
               }));
}

}  // namespace

void History::add(Row row) {
  CHECK(row.tier < kTiers.size() && row.time % kTiers.at(row.tier).step == 0);
  CHECK(row.names->size() == row.samples.size());
  Series& rows = tiers_.at(row.tier);
  while (!rows.empty() && rows.back()->time >= row.time) rows.pop_back();
  if (!rows.empty() && *rows.back()->names == *row.names) row.names = rows.back()->names;
  rows.push_back(std::make_shared<const Row>(std::move(row)));
  if (rows.size() > kTiers.at(rows.back()->tier).rows_max) rows.pop_front();
}

void History::look(const Survey& survey, const Figures& figures, UnixMs now) {
  last_look_ = now;
  // If the clock has been set back, the rows of what is now the future must go.
  for (Series& rows : tiers_)
    while (!rows.empty() && rows.back()->time > now) rows.pop_back();
  Names names = {""};
  std::vector<Sample> samples(1);
  for (const auto& [address, node] : survey.nodes()) {
    if (node.is_sentinel || !node.is_up()) continue;
    names.push_back(address);
    samples.push_back(sample_of(figures.nodes().at(address)));
  }
  samples[0] = sample_of(names.size() > 1 ? figures.total() : Load());
  add({.tier = 0,
       .time = now - now % kTiers[0].step,
       .names = std::make_shared<const Names>(std::move(names)),
       .samples = std::move(samples)});
  for (std::size_t tier = 1; tier < kTiers.size(); ++tier) complete_steps(tier, now);
}

// After a restart, this also completes the steps during which the last process ended.
void History::complete_steps(std::size_t tier, UnixMs now) {
  const UnixMs step = kTiers.at(tier).step;
  const Series &finer = tiers_.at(tier - 1), &rows = tiers_.at(tier);
  while (true) {
    const auto next = first_from(finer, rows.empty() ? 0 : rows.back()->time + step);
    if (next == finer.end()) return;
    const UnixMs time = (*next)->time - (*next)->time % step;
    if (time + step > now) return;
    add(combine(tier, time));
    new_rows_.push_back(rows.back());
  }
}

Row History::combine(std::size_t tier, UnixMs time) const {
  std::map<std::string, Combination> nodes;
  const Series& finer = tiers_.at(tier - 1);
  const auto end = first_from(finer, time + kTiers.at(tier).step);
  for (auto row = first_from(finer, time); row != end; ++row)
    for (std::size_t i = 0; i < (*row)->samples.size(); ++i)
      nodes[(*(*row)->names)[i]].add((*row)->samples[i]);
  Names names;
  Row row = {.tier = tier, .time = time};
  for (const auto& [address, combination] : nodes) {
    names.push_back(address);
    row.samples.push_back(combination.result());
  }
  row.names = std::make_shared<const Names>(std::move(names));
  return row;
}

Sample History::sample_at(std::size_t tier, UnixMs time, const std::string& address) const {
  const Series& rows = tiers_.at(tier);
  const UnixMs step = kTiers.at(tier).step;
  const auto row = first_from(rows, time);
  if (row != rows.end() && (*row)->time == time) return find_sample(**row, address);
  if (tier == 0) {
    // The calls of look() are a little more than a second apart, so now and then a second has no
    // row. The seconds before a restart are known only as a part of the next tier.
    if (row != rows.begin() && (*(row - 1))->time + step == time)
      return find_sample(**(row - 1), address);
    const auto coarser = first_from(tiers_[1], time - time % kTiers[1].step);
    const bool covers = coarser != tiers_[1].end() && (*coarser)->time <= time;
    return row == rows.begin() && covers ? find_sample(**coarser, address) : sample_of({});
  }
  Combination open;  // of the step that has not ended yet
  if (time + step > last_look_)
    for (UnixMs part = time; part <= last_look_; part += kTiers.at(tier - 1).step)
      open.add(sample_at(tier - 1, part, address));
  return open.result();
}

std::string History::write(const std::string& address, UnixMs range, std::optional<UnixMs> end,
                           const Names& others) const {
  CHECK(range > 0 && range <= kRangeMax && end.value_or(0) >= 0);
  // The finest tier that reaches back to the start of the range.
  const UnixMs from = end.value_or(last_look_) - range;
  std::size_t tier = 0;
  while (tier + 1 < kTiers.size() &&
         kTiers.at(tier).step * static_cast<UnixMs>(kTiers.at(tier).rows_max) < last_look_ - from)
    ++tier;
  const UnixMs step = kTiers.at(tier).step;
  // A range with an end gets the samples on both sides of it, so that its lines reach its edges.
  const UnixMs until =
      end ? std::min(std::min(*end, last_look_) + step - 1, last_look_) : last_look_;
  const UnixMs last = until - until % step;
  const UnixMs first = end ? from - from % step : last - (range - 1) / step * step;
  const auto write_node = [&](json::Writer& out, const std::string& node) {
    std::vector<Sample> samples;
    for (UnixMs time = first; time <= last; time += step)
      samples.push_back(sample_at(tier, time, node));
    write_series(out, samples, kMeasureNames.size(), false);
  };
  const auto write_other = [&](json::Writer& out, const std::string& node) {
    out.begin_object();
    out.member("address", node);
    write_node(out, node);
    out.end_object();
  };
  return json::write([&](json::Writer& out) {
    out.begin_object();
    out.members({{"end", last}, {"step_ms", step}});
    write_node(out, address);
    if (!others.empty()) out.member("nodes", json::list(others, write_other));
    out.end_object();
  });
}

std::string History::write_last_hour(const std::string& address) const {
  constexpr std::size_t kMeasuresShown = 4;
  const UnixMs step = kTiers[1].step, end = last_look_ - last_look_ % step;
  const auto first = first_from(tiers_[1], end - step * static_cast<UnixMs>(kTiers[1].rows_max));
  std::vector<Sample> samples;
  for (UnixMs time = first == tiers_[1].end() ? end : (*first)->time; time < end; time += step)
    samples.push_back(sample_at(1, time, address));
  return json::write([&](json::Writer& out) {
    out.begin_object();
    out.members({{"end", end}, {"interval_ms", step}});
    write_series(out, samples, kMeasuresShown, true);
    out.end_object();
  });
}

History::Rows History::stored_rows() const {
  Rows all;
  for (std::size_t tier = 1; tier < kTiers.size(); ++tier)
    all.insert(all.end(), tiers_.at(tier).begin(), tiers_.at(tier).end());
  return all;
}

}  // namespace banyan::dashboard
