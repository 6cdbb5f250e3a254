// AofParser: takes the commands of an append-only file in pieces of any size and hands them to a
// sink, as far as they are whole; and says how a file ends that is not.
//
// Vocabulary   *Plain* commands are those outside of records (aof_record.h): all that Redis writes.
//              A *cut* file ends in the middle of something, or in what a power cut may leave there
//              instead; then perhaps more, that was not on the disk for sure either. A *damaged*
//              one has a bad place where all was safe, or one bit there is not as it was written:
//              to go on without it would lose what was promised.
// Invariants   The sink gets whole commands and whole transactions, in order, never half of one.
//              The outcome does not depend on how the bytes were cut.
// Threads      None.
// Failure      An error of the sink comes through as it is; feed nothing more. Whatever the bytes
//              are, there is a verdict.
#pragma once

#include <algorithm>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/result.h"
#include "data/persist/aof_record.h"
#include "resp/request_parser.h"

namespace banyan::persist {

// Where in which history the data is.
struct AofPosition {
  log::ReplicationId history;
  log::Offset offset;
  friend bool operator==(const AofPosition&, const AofPosition&) = default;
};

class AofSink {
 public:
  // Without MULTI and EXEC themselves. What the words show lasts until the parser is called again.
  virtual Result<> on_command(std::span<const Bytes> words) = 0;
  // These commands of a record were given; `end` is the position that they lead to.
  virtual void on_record(Bytes commands, const AofPosition& end) = 0;
  // When what follows was written, if the file says it.
  virtual Result<> on_time(std::int64_t unix_seconds) = 0;
  // If false, records are verified but not parsed, and on_command() gets only plain commands.
  virtual bool wants_commands() const { return true; }

 protected:
  ~AofSink() = default;
};

struct AofVerdict {
  enum class End : std::uint8_t { whole, cut, damaged };
  End end = End::whole;
  std::uint64_t whole_bytes = 0;  // up to here everything is whole
  std::uint64_t bad_at = 0;       // where it is not
  std::string reason = {};        // why; empty when all is whole
};

class AofParser {
 public:
  // `position`: of the data that the commands are for, if they are of a history.
  explicit AofParser(AofSink& sink, std::optional<AofPosition> position = std::nullopt)
      : sink_(sink), position_(std::move(position)) {}

  // So much of the file lies before the first byte that is fed.
  void begin_at(std::uint64_t offset) { begin_ = whole_ = offset; }
  Result<> feed(Bytes piece);
  // There is no more to come.
  AofVerdict finish();

  // nullopt: plain commands have moved the data on, or there was no history.
  const std::optional<AofPosition>& position() const { return position_; }
  // Of what is whole: from here on it was perhaps not on the disk when the last record was written.
  // Its end, where no record says anything.
  std::uint64_t unsynced_from() const { return std::min(unsynced_from_, whole_); }
  // Says whether the command that the sink is receiving belongs to a record, as all of ours do.
  bool is_in_record() const { return is_in_record_; }

 private:
  enum class Step : std::uint8_t { done, need_more, bad };

  Bytes rest() const { return Bytes(buffer_).substr(at_); }
  Result<Step> step();
  Result<Step> take_line(Bytes line);
  Result<Step> take_record(const AofRecordLine& line, std::size_t line_bytes);
  Result<Step> take_plain();
  Result<Step> run(Bytes commands);
  void consume(std::size_t bytes);
  Step stop(std::string reason);
  void look_behind();
  bool is_begun_command() const;
  bool is_one_bit_off() const;
  bool is_lost_record_behind();

  AofSink& sink_;
  bool is_in_record_ = false;
  bool has_record_ = false;                   // the sink has got one
  std::uint64_t begin_ = 0;                   // of buffer_, in the file
  std::uint64_t whole_ = 0;                   // up to here everything is
  std::uint64_t unsynced_from_ = UINT64_MAX;  // nothing is known to be unsynced
  std::string buffer_;                        // what is not consumed lies from at_
  std::size_t at_ = 0;
  std::size_t scanned_ = 0;  // behind at_: of a transaction whose EXEC has not come
  resp::RequestParser plain_;
  std::vector<Bytes> words_;

  std::optional<log::ReplicationId> history_;  // of the records that follow; none: plain commands
  std::optional<AofPosition> position_;

  // Once there is a bad place: the parser looks for what lies behind it.
  std::string reason_;
  std::uint64_t bad_at_ = 0;
  std::size_t searched_ = 0;                         // behind at_
  std::optional<log::ReplicationId> found_history_;  // there
  bool is_damaged_ = false;
};

}  // namespace banyan::persist
