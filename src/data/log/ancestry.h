// Ancestry: the earlier histories that a log continues, and how much of each it contains. A
// position stays valid through any number of failovers and restarts that have kept its write.
//
// Vocabulary   A *position* is an offset in a history; as text it is "id:offset". An *ancestor* is
//              a position up to which the data contain all writes of that history. In the stream, a
//              primary names an ancestor in a *note*: a PING with "past:id:offset".
// Invariants   An ancestor never claims too much, but it may claim too little, because a replica
//              that learns of a promotion while it lags knows only its own offset. Ancestors remain
//              valid as long as only the log changes the data, so each snapshot includes them. Only
//              the latest kAncestorsMax are kept.
// Threads      None; a value.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "data/log/offset.h"

namespace banyan::log {

struct Position {
  ReplicationId history{};
  Offset offset{};

  static std::optional<Position> parse(Bytes text);
  std::string text() const;
  friend bool operator==(const Position&, const Position&) = default;
};

class Ancestry {
 public:
  static constexpr std::size_t kAncestorsMax = 64;

  // Reads the form that text() writes. An item that is not a valid position is left out.
  static Ancestry parse(Bytes text);
  std::string text() const;  // the ancestors, oldest first, with commas between them

  void add(const Position& ancestor);
  bool contains(const Position& position) const;
  const std::vector<Position>& ancestors() const { return ancestors_; }  // the oldest first

  static std::string note(const Position& ancestor);
  // Returns nullopt if the text of this PING is not a note.
  static std::optional<Position> parse_note(Bytes text);

 private:
  std::vector<Position> ancestors_;  // one for each history
};

}  // namespace banyan::log
