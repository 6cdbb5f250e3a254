// Freshness: tracks how old a replica's data are (replica-max-lag), and whether they are a copy of
// its primary's data at all.
//
// Vocabulary   A *mark* is a PING in the stream, or a field of a snapshot, with the time at which
//              the primary had these data, according to the primary's clock. The *age* is the time
//              since the last mark. If the primary sends no marks, it is the time since a part of
//              the stream was last applied.
// Invariants   Only applied data make the age smaller; a new connection does not. After a start the
//              age is unknown until a PING or a snapshot shows whether the primary sends marks.
// Threads      None.
#pragma once

#include <cstdint>
#include <optional>

#include "base/time.h"
#include "protocols/replication/types.h"

namespace banyan::replication {

class Freshness {
 public:
  enum class Link : std::uint8_t { other, copies, streams };

  // A PING or a snapshot has arrived, with its mark if it has one.
  void on_sign(std::optional<UnixMs> mark, Instant now);
  void on_applied(Instant now);
  // `primary` is nullopt while this node is a primary itself.
  void on_link(const std::optional<Address>& primary, Link link);

  std::optional<UnixMs> mark() const { return marked_at_; }
  std::optional<Duration> age(Instant now, UnixMs wall) const;
  // Returns when the age will exceed `age_max` if nothing more is applied.
  Instant fresh_until(Duration age_max, Instant now, UnixMs wall) const;

  // Keys from a file or from an earlier role count as old data of the group, until the primary
  // begins a full synchronisation to replace them. `has_keys` is only called if the answer depends
  // on it.
  template <class HasKeys>
  bool lacks_data(const HasKeys& has_keys) const {
    return primary_ && (copy_ == Copy::awaited || (copy_ == Copy::unproven && !has_keys()));
  }

 private:
  enum class Copy : std::uint8_t { unproven, awaited, complete };  // of the present primary's data

  std::optional<UnixMs> marked_at_;
  std::optional<Instant> heard_at_;  // only while the primary sends no marks
  std::optional<Address> primary_;
  Copy copy_ = Copy::unproven;
};

}  // namespace banyan::replication
