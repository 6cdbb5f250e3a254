// Where does an RDB item end? Shapes say what follows its first byte, and a scanner walks them.
//
// Vocabulary   A *shape* is a text of steps, taken left to right:
//                s      a string                       l      a length
//                d      a double as text               1 4 8  that many bytes
//                i      16 bytes (a stream id)         m      what a module wrote, with its end
//                (...)  a length n, then the steps inside, n times
//                n      a length, remembered           [...]  the steps inside, that many times
//                v      a value of an array: its kind, then a string or 8 bytes
// Invariants   Every round of a (...) takes at least one byte, so a claimed count costs nothing
//              until its bytes are there. A scan continues where the last one had to stop: a long
//              item that comes in pieces is walked once.
// Threads      None.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/bytes.h"
#include "base/result.h"
#include "data/persist/rdb_format.h"
#include "data/persist/rdb_reader.h"

namespace banyan::persist {

// "hash (ziplist)" for error texts; empty for what is no type.
std::string_view type_name(RdbType type);

// A module names itself, or a type of value that it has, in 54 bits of the number that RDB keeps;
// the others are the version of the value's encoding.
std::string module_name(std::uint64_t id);
std::uint64_t module_version(std::uint64_t id);
// Requires: a name of nine letters, digits, '-' and '_'.
std::uint64_t module_id(Bytes name, std::uint64_t version);

// The steps of a payload of `type`. corrupt for unknown types, and for those of pre-releases, whose
// layout is not stable.
Result<std::string_view> payload_shape(RdbType type);

// What a loader says of a type that it cannot store: "type 4 (hash) not supported yet by this
// build".
Error unsupported(RdbType type);

class ShapeScanner {
 public:
  // Steps of `head`, then those of `tail`; both must outlive the scan. The first `position` bytes
  // are taken for read.
  void start(std::size_t position, std::string_view head, std::string_view tail = {});

  // The size of the item at the start of `bytes`. need_more when it is not all there: call again
  // with the same bytes and more behind them. `offset` is that of `bytes` in the file.
  Result<std::size_t> scan(Bytes bytes, std::uint64_t offset);
  // After need_more: the least size of `bytes` that can bring the scan any further.
  std::size_t needed() const { return needed_; }

 private:
  struct Round {
    std::size_t first_step = 0;
    std::uint64_t left = 0;
  };
  static constexpr std::size_t kDepthMax = 3;

  Result<> step(RdbReader& reader);
  void open_round(std::uint64_t count);
  void close_round();
  Result<> module_pair(RdbReader& reader);
  static Result<> array_value(RdbReader& reader);

  std::string_view steps_, tail_;
  std::size_t at_ = 0;  // in steps_
  std::array<Round, kDepthMax> rounds_{};
  std::size_t depth_ = 0;
  std::uint64_t remembered_ = 0;
  std::size_t position_ = 0;  // in bytes
  std::size_t needed_ = 0;
};

}  // namespace banyan::persist
