// Ancestry: the earlier histories that a log continues, and how much of each it contains. A
// position stays valid through any number of failovers and restarts that have kept its write.
//
// Vocabulary   A *position* is an offset in a history; as text it is "id:offset". An *ancestor* is
//              a position up to which the data contain all writes of that history. In the stream, a
//              primary names an ancestor in a *note*: a PING with "past:id:offset".
// Invariants   An ancestor never claims too much, but it may claim too little: a replica that
//              learns of a promotion while it lags knows only how far it had come itself. Ancestors
//              stay true as long as the data are only changed by the log, so they travel with each
//              snapshot. Only the latest kAncestorsMax are kept.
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

  // Leaves out what is not a position.
  static Ancestry parse(Bytes text);
  std::string text() const;  // the ancestors, oldest first, with commas between them

  void add(const Position& ancestor);
  bool contains(const Position& position) const;
  const std::vector<Position>& ancestors() const { return ancestors_; }  // the oldest first

  static std::string note(const Position& ancestor);
  // nullopt: the PING with this text is no note.
  static std::optional<Position> parse_note(Bytes text);

 private:
  std::vector<Position> ancestors_;  // one for each history
};

}  // namespace banyan::log
