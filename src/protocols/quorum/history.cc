#include "protocols/quorum/history.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>

#include "base/number.h"
#include "base/take_until.h"
#include "protocols/quorum/lineage.h"

namespace banyan::quorum {
namespace {

constexpr std::size_t kLineSizeMax = 100;  // limits the memory that a peer's message can take
constexpr std::array kTenureNames = {"settled", "restarted", "blank", "ordered"};

bool reaches(const History& history, Bytes replid, std::int64_t offset) {
  return std::ranges::any_of(history.line, [&](const Position& end) {
    return end.replid == replid && end.offset >= offset;
  });
}

// Whether `history` contains the last write of `of`. A write is also part of every stream that
// continues the stream in which it was made. If the line of `of` does not go back to the write's
// id, every stream in that line continues it, and their offsets may have started again from zero.
bool has_last_write(const History& history, const History& of) {
  if (!of.last_write) return true;
  const auto& [replid, offset] = *of.last_write;
  const auto own = std::ranges::find(of.line, replid, &Position::replid);
  const bool is_older = own == of.line.end();
  return reaches(history, replid, offset) ||
         std::any_of(is_older ? of.line.begin() : own, of.line.end(), [&](const Position& end) {
           return (is_older || end.offset >= offset) &&
                  reaches(history, end.replid, std::min(offset, end.offset));
         });
}

}  // namespace

std::string Position::text() const { return fmt::format("{}@{}", replid, offset); }

std::optional<Position> Position::parse(Bytes text) {
  const Bytes id = take_until(text, '@');
  const std::int64_t number = parse_int(text).value_or(-1);
  if (id.size() != 40 || number < 0) return std::nullopt;
  return Position{std::string(id), number};
}

std::string History::text() const {
  std::string text = last_write ? last_write->text() : "";
  for (const Position& end : line)
    text += fmt::format("{}{}@{}", &end == line.data() ? '/' : ';', end.replid, end.offset);
  return text;
}

std::optional<History> History::parse(Bytes text) {
  const Bytes write = take_until(text, '/');
  History history{.last_write = Position::parse(write)};
  while (!text.empty() && history.line.size() < kLineSizeMax) {
    const auto end = Position::parse(take_until(text, ';'));
    if (!end) return std::nullopt;
    history.line.push_back(*end);
  }
  if (!text.empty() || history.line.empty() || (!write.empty() && !history.last_write))
    return std::nullopt;
  return history;
}

bool History::has_followed(Bytes replid) const { return reaches(*this, replid, 0); }

bool History::contains(const Position& position) const {
  return reaches(*this, position.replid, position.offset);
}

Relation compare(const History& first, const History& second) {
  const bool has = has_last_write(first, second), is_had = has_last_write(second, first);
  if (has) return is_had ? Relation::same : Relation::contains;
  if (is_had) return Relation::contained;
  const bool are_related = Lineage::of(first.id()).group == Lineage::of(second.id()).group ||
                           std::ranges::any_of(first.line, [&](const Position& end) {
                             return second.has_followed(end.replid);
                           });
  return are_related ? Relation::diverged : Relation::unrelated;
}

const char* to_string(Tenure tenure) { return kTenureNames.at(static_cast<std::size_t>(tenure)); }

Tenure parse_tenure(Bytes text) {
  const auto* const name = std::ranges::find(kTenureNames, text);
  return static_cast<Tenure>(name == kTenureNames.end() ? 0 : name - kTenureNames.begin());
}

// A member that has followed the primary's present history has nothing that the primary lacks.
bool gives_way(const History& own, Tenure tenure, const History& other) {
  if ((tenure != Tenure::restarted && tenure != Tenure::blank) || other.has_followed(own.id()))
    return false;
  const Relation relation = compare(own, other);
  return relation == Relation::contained ||
         (relation == Relation::unrelated && tenure == Tenure::blank);
}

}  // namespace banyan::quorum
