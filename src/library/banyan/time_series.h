// The results of the commands for time series. They are the same in RESP2 and RESP3, although the
// server's replies have different shapes.
//
// Threads   None; values.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <banyan/reply.h>
#include <banyan/words.h>

namespace banyan::v1 {

struct TsSample {
  std::int64_t time = 0;  // in milliseconds
  double value = 0;       // can be NaN

  friend bool operator==(const TsSample& a, const TsSample& b) {
    return a.time == b.time && a.value == b.value;
  }
  friend bool operator!=(const TsSample& a, const TsSample& b) { return !(a == b); }
};

using TsLabels = std::map<std::string, std::string>;

// One of the series that a query by labels has found.
struct TsSeries {
  TsLabels labels;                // empty unless the query has WITHLABELS or SELECTED_LABELS
  std::vector<TsSample> samples;  // ts_mget() returns at most one
};
using TsSeriesByKey = std::map<std::string, TsSeries>;

// The outcome for one sample of ts_madd(). The server stores the others even if it refuses one.
struct TsAdded {
  std::optional<std::int64_t> time;  // empty if the sample was refused
  std::string error;
};

namespace detail {

// Returns the keyword followed by the words, or nothing if there are no words.
inline Words after_keyword(Word keyword, const Words& words) {
  if (words.size() == 0) return {};
  std::vector<Word> all{keyword};
  all.insert(all.end(), words.data(), words.data() + words.size());
  return all;
}

template <>
struct Read<TsSample> {
  static bool read(const Node& node, const Owner& owner, TsSample& out) {
    return node.kind == Kind::list && node.count == 2 &&
           Read<std::int64_t>::read(node.items[0], owner, out.time) &&
           Read<double>::read(node.items[1], owner, out.value);
  }
};

// A series without samples is reported as an empty list.
template <>
struct Read<std::optional<TsSample>> {
  static bool read(const Node& node, const Owner& owner, std::optional<TsSample>& out) {
    out.reset();
    if (node.kind == Kind::nil || (node.kind == Kind::list && node.count == 0)) return true;
    return Read<TsSample>::read(node, owner, out.emplace());
  }
};

template <>
struct Read<TsAdded> {
  static bool read(const Node& node, const Owner& owner, TsAdded& out) {
    out = {};
    if (node.kind == Kind::error) return Read<std::string>::read(node, owner, out.error);
    return Read<std::int64_t>::read(node, owner, out.time.emplace());
  }
};

// RESP2 has a list of [key, labels, samples]. RESP3 has a map from each key to a list that begins
// with the labels and ends with the samples.
template <>
struct Read<TsSeriesByKey> {
  static bool read(const Node& node, const Owner& owner, TsSeriesByKey& out) {
    out.clear();
    if (!is_aggregate(node)) return false;
    const bool is_map = node.kind == Kind::map;
    for (std::size_t i = is_map ? 1 : 0; i < node.count; i += is_map ? 2 : 1) {
      const Node& parts = node.items[i];
      if (parts.kind != Kind::list || parts.count < (is_map ? 2U : 3U)) return false;
      TsSeries& series = out[std::string((is_map ? node.items[i - 1] : parts.items[0]).view())];
      if (!read_labels(parts.items[is_map ? 0 : 1], owner, series.labels) ||
          !read_samples(parts.items[parts.count - 1], owner, series.samples))
        return false;
    }
    return true;
  }

 private:
  // A selected label that the series lacks is nil. Only RESP2 describes a group with two labels.
  static bool read_labels(const Node& node, const Owner& owner, TsLabels& out) {
    std::vector<std::pair<std::string, std::optional<std::string>>> labels;
    if (!Read<decltype(labels)>::read(node, owner, labels)) return false;
    for (auto& [name, value] : labels)
      if (value && name != "__reducer__" && name != "__source__")
        out.emplace(std::move(name), std::move(*value));
    return true;
  }

  // TS.MGET has one sample in place of a list.
  static bool read_samples(const Node& node, const Owner& owner, std::vector<TsSample>& out) {
    if (node.count > 0 && !is_aggregate(node.items[0]))
      return Read<TsSample>::read(node, owner, out.emplace_back());
    return Read<std::vector<TsSample>>::read(node, owner, out);
  }
};

}  // namespace detail

}  // namespace banyan::v1

#ifndef BANYAN_INSIDE
namespace banyan {
using v1::TsAdded;
using v1::TsLabels;
using v1::TsSample;
using v1::TsSeries;
using v1::TsSeriesByKey;
}  // namespace banyan
#endif
