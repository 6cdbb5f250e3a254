#include "data/persist/aof_parser.h"

#include <fmt/format.h>

#include "base/number.h"

namespace banyan::persist {
namespace {

// What a server wrote is within any server's limits.
constexpr resp::Limits kLimits{.bulk_max = SIZE_MAX / 2, .arguments_max = INT32_MAX};

bool is(std::span<const Bytes> words, Bytes name) {
  return !words.empty() && equals_ignoring_case(words[0], name);
}

// What is left where a page did not come to the disk is many more of them.
constexpr Bytes kHole("\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0", 16);

constexpr std::uint64_t kReservedBytesMax = std::uint64_t{1} << 30;  // for a length only claimed

constexpr std::size_t kHistoryLineBytes =
    kAofHistoryMark.size() + log::ReplicationId::kDigits;  // without its end

// The id in the line of a history, which `text` may be, but for its mark.
std::optional<log::ReplicationId> id_in_line(Bytes text) {
  const std::size_t begin = std::min(kAofHistoryMark.size(), text.size());
  return log::ReplicationId::parse(text.substr(begin, log::ReplicationId::kDigits));
}

// The line that `rest` begins with, its end included; empty: there is none yet.
Bytes first_line(Bytes rest) { return rest.substr(0, rest.find('\n') + 1); }

}  // namespace

Result<> AofParser::feed(Bytes piece) {
  if (is_damaged_) {
    std::string().swap(buffer_);
    return {};
  }
  if (at_ > 0) {
    buffer_.erase(0, at_);
    begin_ += at_;
    at_ = 0;
  }
  // Room for all of a record at once: growing bit by bit would copy it several times. Only here,
  // since the sink may use the commands in the buffer until the next call.
  const Bytes line = first_line(Bytes(buffer_).substr(0, kAofLineBytesMax));
  if (const auto record = parse_aof_record_line(trim(line)))
    buffer_.reserve(line.size() + std::min<std::uint64_t>(record->bytes, kReservedBytesMax));
  buffer_ += piece;
  Step last = Step::done;
  while (reason_.empty() && last == Step::done) {
    TRY(last, step());
  }
  if (!reason_.empty() && rest().size() >= kHistoryLineBytes) look_behind();
  return {};
}

Result<AofParser::Step> AofParser::step() {
  const Bytes input = rest().substr(scanned_);
  if (input.empty()) return Step::need_more;
  if (input[0] == '*') return take_plain();
  if (input[0] != '#') return stop("expected a command");
  const Bytes line = first_line(input);
  if (line.size() > kAofLineBytesMax || (line.empty() && input.size() > kAofLineBytesMax))
    return stop("a line is too long");
  if (line.empty()) return Step::need_more;
  if (line.find('\0') != Bytes::npos) return stop("a line contains zero bytes");
  if (scanned_ == 0) return take_line(line);
  if (line.starts_with(kAofRecordMark)) return stop("a transaction has no EXEC");
  scanned_ += line.size();
  return Step::done;
}

Result<AofParser::Step> AofParser::take_line(Bytes line) {
  const Bytes text = trim(line);
  if (line.starts_with(kAofRecordMark)) {
    const auto record = parse_aof_record_line(text);
    if (!record) return stop("the header line of a record is corrupt");
    return take_record(*record, line.size());
  }
  if (line.starts_with(kAofHistoryMark)) {
    history_ = log::ReplicationId::parse(text.substr(kAofHistoryMark.size()));
    if (!history_) return stop("a replication id is corrupt");
  } else if (line.starts_with(kAofTimeMark)) {
    const auto seconds = parse_int(text.substr(kAofTimeMark.size()));
    if (seconds) TRY_DO(sink_.on_time(*seconds));
  } else if (history_ || id_in_line(text)) {  // no other server writes such lines
    return stop("a line is corrupt");
  }
  consume(line.size());
  return Step::done;
}

Result<AofParser::Step> AofParser::take_record(const AofRecordLine& line, std::size_t line_bytes) {
  if (!history_) return stop("a record is not preceded by a replication id");
  const std::uint64_t begin = begin_ + at_;
  // The first records of an increment may repeat the end of its base
  // (docs/internals/aof-format.md).
  const bool repeats = !has_record_ && position_ && position_->history == *history_ &&
                       line.offset < position_->offset;
  if (position_ && position_->offset != line.offset && !repeats)
    return stop(fmt::format("a record begins at replication offset {}, but {} was expected",
                            line.offset.bytes(), position_->offset.bytes()));
  const Bytes behind = rest().substr(line_bytes);
  if (behind.size() < line.bytes) return Step::need_more;
  Bytes commands = behind.substr(0, line.bytes);
  if (!is_intact(line, *history_, commands)) return stop("the checksum of a record is wrong");
  const log::Offset end = line.offset + static_cast<std::int64_t>(line.bytes);
  if (!repeats || position_->offset < end) {
    if (repeats) commands.remove_prefix(static_cast<std::size_t>(position_->offset - line.offset));
    is_in_record_ = true;
    TRY(const Step ran, run(sink_.wants_commands() ? commands : Bytes()));
    is_in_record_ = false;
    if (ran == Step::bad) return ran;
    has_record_ = true;
    position_ = {*history_, end};
    sink_.on_record(commands, *position_);
  }
  unsynced_from_ = begin - std::min(line.unsynced, begin);
  consume(line_bytes + line.bytes);
  return Step::done;
}

Result<AofParser::Step> AofParser::take_plain() {
  const Bytes input = rest().substr(scanned_);
  words_.clear();
  switch (plain_.parse(input, kLimits, words_)) {
    case resp::RequestParser::Outcome::need_more:
      return Step::need_more;
    case resp::RequestParser::Outcome::protocol_error:
      return stop(plain_.error());
    case resp::RequestParser::Outcome::command:
      break;
  }
  const std::size_t size = plain_.consumed();
  // The parser of requests does not ask what stands behind the last word.
  if (!input.substr(0, size).ends_with("\r\n")) return stop("a command does not end with CR LF");
  const bool is_in_block = scanned_ > 0;
  if (is_in_block || is(words_, "MULTI")) {
    scanned_ += size;
    if (!is_in_block || !is(words_, "EXEC")) return Step::done;
    TRY(const Step ran, run(rest().substr(0, scanned_)));
    if (ran == Step::bad) return ran;
  } else if (!words_.empty() && !is(words_, "EXEC")) {
    TRY_DO(sink_.on_command(words_));
  }
  if (!is(words_, "SELECT")) {  // which changes no data: a file of records begins with it
    position_.reset();
    history_.reset();
  }
  consume(std::max(size, scanned_));
  return Step::done;
}

// All of them are there.
Result<AofParser::Step> AofParser::run(Bytes commands) {
  resp::RequestParser parser;
  while (!commands.empty()) {
    if (commands[0] == '#') {
      commands.remove_prefix(first_line(commands).size());
      continue;
    }
    words_.clear();
    if (parser.parse(commands, kLimits, words_) != resp::RequestParser::Outcome::command)
      return stop("a record ends within a command");
    if (!words_.empty() && !is(words_, "MULTI") && !is(words_, "EXEC"))
      TRY_DO(sink_.on_command(words_));
    commands.remove_prefix(parser.consumed());
  }
  return Step::done;
}

void AofParser::consume(std::size_t bytes) {
  at_ += bytes;
  scanned_ = 0;
  whole_ = begin_ + at_;
}

AofParser::Step AofParser::stop(std::string reason) {
  reason_ = std::move(reason);
  bad_at_ = begin_ + at_ + scanned_;
  return Step::bad;
}

// Whether what is there can be the end of a file that was cut. Nothing tells a plain command from
// rubbish, so behind plain ones it can only be the beginning of one more, and zeros.
void AofParser::look_behind() {
  if (searched_ == 0) {  // the bad place may be the name of the history that follows
    const auto id = id_in_line(rest());
    found_history_ = id ? id : history_;
  }
  is_damaged_ = found_history_ ? is_lost_record_behind() : !is_begun_command();
}

bool AofParser::is_begun_command() const {
  const Bytes left = rest().substr(0, rest().find_last_not_of('\0') + 1);
  resp::RequestParser parser;
  std::vector<Bytes> words;
  return left.empty() || (left[0] == '*' && parser.parse(left, kLimits, words) ==
                                                resp::RequestParser::Outcome::need_more);
}

// An intact record that we do not have, written when the bad place was on the disk; or the bad
// place is no hole.
bool AofParser::is_lost_record_behind() {
  while (true) {
    const std::size_t found = std::min(buffer_.find('#', at_ + searched_), buffer_.size());
    searched_ = found - at_;
    const Bytes left = Bytes(buffer_).substr(found);
    const Bytes line = first_line(left);
    if (line.empty() && left.size() <= kAofLineBytesMax) return false;  // yet
    if (const auto record = parse_aof_record_line(trim(line))) {
      const Bytes commands = left.substr(line.size(), record->bytes);
      if (commands.size() < record->bytes) return false;  // yet
      const bool is_new = !position_ || record->offset >= position_->offset;
      const bool was_safe = whole_ + record->unsynced < begin_ + found ||
                            Bytes(buffer_).substr(at_, searched_).find(kHole) == Bytes::npos;
      if (is_new && was_safe && is_one_bit_off_at_most(*record, *found_history_, commands))
        return true;
    } else if (line.starts_with(kAofHistoryMark)) {
      const auto id = log::ReplicationId::parse(trim(line.substr(kAofHistoryMark.size())));
      if (id) found_history_ = id;
    }
    ++searched_;
  }
}

// Whether what is left begins with a record, but for one bit. No write that was interrupted leaves
// that.
bool AofParser::is_one_bit_off() const {
  const auto is_whole = [&](Bytes text, const auto& matches) {
    const Bytes line = first_line(text);
    const auto record = parse_aof_record_line(trim(line));
    return record && record->bytes <= text.size() - line.size() &&
           matches(*record, *history_, text.substr(line.size(), record->bytes));
  };
  if (is_whole(rest(), is_one_bit_off_at_most)) return true;
  constexpr std::size_t kRecordLineBytesMax = 100;
  std::string text(rest());
  for (std::size_t bit = 0; bit < std::min(text.size(), kRecordLineBytesMax) * 8; ++bit) {
    const auto flip = [&] { text[bit / 8] = static_cast<char>(text[bit / 8] ^ (1 << bit % 8)); };
    flip();
    if (is_whole(text, is_intact)) return true;
    flip();
  }
  return false;
}

AofVerdict AofParser::finish() {
  using End = AofVerdict::End;
  if (!reason_.empty()) {
    if (!is_damaged_) look_behind();
    const bool is_damaged = is_damaged_ || (history_ && is_one_bit_off());
    return {is_damaged ? End::damaged : End::cut, whole_, bad_at_, reason_};
  }
  if (at_ == buffer_.size()) return {.whole_bytes = whole_};
  return {End::cut, whole_, whole_,
          scanned_ > 0 ? "a transaction has no EXEC" : "the file ends in the middle of a command"};
}

}  // namespace banyan::persist
