// History: the load of each node, and of all together, over the last seven days.
//
// Vocabulary   A *row* has the load of all nodes during one step of time. A *tier* is a series of
//              rows with one length of step. Each tier is made from the next finer one, and reaches
//              further back. A row has the mean of the finer rows, but their maximum for latency,
//              lag and outages, so that a short peak stays visible.
// Invariants   The times of a tier's rows increase. What was not known stays unknown, never 0. A
//              row never changes, so another thread may read it. A node takes at most 100 KB.
// Threads      None. The time comes with look().
#pragma once

#include <array>
#include <deque>
#include <memory>
#include <string>
#include <vector>

#include "programs/dashboard/core/figures.h"

namespace banyan::dashboard {

class History {
 public:
  struct Tier {
    UnixMs step;
    std::size_t rows_max;
  };
  static constexpr std::array<Tier, 4> kTiers = {
      {{1'000, 300}, {10'000, 360}, {120'000, 720}, {1'200'000, 504}}};
  static constexpr UnixMs kRangeMax = 7 * 86'400'000;

  using Sample = std::array<float, kMeasureNames.size()>;  // NaN: not known
  using Names = std::vector<std::string>;  // sorted addresses; "" stands for all nodes together
  struct Row {
    std::size_t tier = 0;
    UnixMs time = 0;  // when its step begins
    std::shared_ptr<const Names> names = {};
    std::vector<Sample> samples = {};  // one for each name
  };
  using Rows = std::vector<std::shared_ptr<const Row>>;

  void look(const Survey& survey, const Figures& figures, UnixMs now);  // once a second

  // The document of /api/history. An empty address stands for all nodes together. The range ends at
  // `end`, or else now. Each of `others` gets samples of its own, in the member "nodes".
  std::string write(const std::string& address, UnixMs range, std::optional<UnixMs> end = {},
                    const Names& others = {}) const;
  // The document of /api/load: the completed steps of ten seconds in the last hour.
  std::string write_last_hour(const std::string& address) const;

  // The rows of all tiers but the finest are worth storing. The first function returns those that
  // were completed since its last call.
  Rows take_new_rows() { return std::exchange(new_rows_, {}); }
  Rows stored_rows() const;
  // Adds a row to the end of its tier. Requires: its tier exists, its time is a multiple of the
  // step, its names are sorted, and it has a sample for each.
  void add(Row row);

 private:
  using Series = std::deque<std::shared_ptr<const Row>>;

  void complete_steps(std::size_t tier, UnixMs now);
  Row combine(std::size_t tier, UnixMs time) const;
  Sample sample_at(std::size_t tier, UnixMs time, const std::string& address) const;

  std::array<Series, kTiers.size()> tiers_;
  Rows new_rows_;
  UnixMs last_look_ = 0;
};

}  // namespace banyan::dashboard
