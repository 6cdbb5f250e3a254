#include "data/time_series/queries/findings.h"

#include <algorithm>

namespace banyan::time_series {
namespace {

// The rows have one value each.
std::string last_rows_in_reverse(Bytes rows, std::uint64_t count) {
  std::string reversed;
  for (; !rows.empty() && count > 0; --count, rows.remove_suffix(sizeof(Sample)))
    reversed += rows.substr(rows.size() - sizeof(Sample));
  return reversed;
}

}  // namespace

void pack_finding(std::string& out, const Finding& finding) {
  for (const Bytes part : {Bytes(finding.identity), Bytes(finding.rows)}) {
    append_cell(out, part.size());
    out += part;
  }
}

std::optional<Finding> unpack_finding(Bytes& packed, const LabelQuery& query) {
  Finding finding;
  for (std::string* const part : {&finding.identity, &finding.rows}) {
    if (packed.size() < 8 || load<std::uint64_t>(packed.data()) > packed.size() - 8)
      return std::nullopt;
    *part = packed.substr(8, load<std::uint64_t>(packed.data()));
    packed.remove_prefix(8 + part->size());
  }
  const bool is_valid =
      Identity::is_valid(finding.identity) &&
      finding.rows.size() % bytes_of_row(query.range.width()) == 0 &&
      (query.kind == LabelQuery::Kind::range || finding.rows.size() <= sizeof(Sample));
  return is_valid ? std::optional(std::move(finding)) : std::nullopt;
}

// As in Redis, the buckets of a group are computed in the order of time even for TS.MREVRANGE,
// which matters to FIRST and LAST.
Finder::Finder(const LabelQuery& query) : query_(query), range_(query.range) {
  if (query.group_label && range_.is_reverse && !range_.aggregators.empty()) {
    range_.is_reverse = false;
    range_.rows_max = UINT64_MAX;
  }
}

std::optional<Finding> Finder::advance(const View& view, std::int64_t& work) {
  constexpr std::int64_t kWorkOfSeries = 400;
  if (query_.kind == LabelQuery::Kind::range) {
    if (!reading_) reading_.emplace(view, range_);
    if (!reading_->advance(rows_, work)) return std::nullopt;
    reading_.reset();
    if (range_.is_reverse != query_.range.is_reverse)
      rows_ = last_rows_in_reverse(rows_, query_.range.rows_max);
  } else if (query_.kind == LabelQuery::Kind::last_sample &&
             (view.latest || !view.samples.empty())) {
    const Sample last = view.latest ? *view.latest : view.samples.last();
    append_samples(rows_, {&last, 1});
  }
  Bytes identity = view.identity().packed();
  if (!query_.needs_labels()) identity.remove_suffix(view.identity().packed_labels().size());
  work -= kWorkOfSeries + std::ssize(identity);
  return Finding{std::string(identity), std::exchange(rows_, {})};
}

}  // namespace banyan::time_series
