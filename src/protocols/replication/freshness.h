// Freshness: what a replica knows about its data: how old they are (replica-max-lag), and whether
// they are those of its primary at all.
//
// Vocabulary   A *mark* is a PING in the stream, or a field of a snapshot, that says when the
//              primary had these data, by its clock. The *age* is the time since the last mark. If
//              the primary sends none, it is the time since a part of its stream was last applied.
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

  // A PING or a snapshot, with its mark if it has one.
  void on_sign(std::optional<UnixMs> mark, Instant now);
  void on_applied(Instant now);
  // `primary`: nullopt while this node is one itself.
  void on_link(const std::optional<Address>& primary, Link link);

  std::optional<UnixMs> mark() const { return marked_at_; }
  std::optional<Duration> age(Instant now, UnixMs wall) const;
  // Until when the age is at most `age_max`, unless more is applied.
  Instant fresh_until(Duration age_max, Instant now, UnixMs wall) const;

  // Keys from a file or from an earlier role count as old data of the group, until the primary
  // says that it must replace them. `has_keys` is only called if the answer depends on it.
  template <class HasKeys>
  bool lacks_data(const HasKeys& has_keys) const {
    return primary_ && (copy_ == Copy::awaited || (copy_ == Copy::unproven && !has_keys()));
  }

 private:
  enum class Copy : std::uint8_t { unproven, awaited, complete };  // of the present primary

  std::optional<UnixMs> marked_at_;
  std::optional<Instant> heard_at_;  // only while the primary sends no marks
  std::optional<Address> primary_;
  Copy copy_ = Copy::unproven;
};

}  // namespace banyan::replication
