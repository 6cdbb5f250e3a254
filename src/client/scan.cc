#include "client/scan.h"

#include <fmt/core.h>

#include <array>
#include <memory>
#include <utility>

#include "base/number.h"
#include "client/control_keys.h"

namespace banyan::client {
namespace {

// Cursors normally stay below 2^53, because some clients keep them in floating-point numbers.
constexpr std::uint64_t kMarks = 1 << 13;

struct Cursor {
  std::uint64_t inner = 0;  // the server's own cursor
  std::uint64_t mark = 0;   // 0 matches any process
  std::uint64_t group = 0;
};

std::uint64_t mark_of(Bytes process) {
  std::uint64_t hash = 0;
  for (const char c : process) hash = (hash ^ static_cast<unsigned char>(c)) * 0x100000001B3;
  return 1 + hash % (kMarks - 1);
}

// The cursor of HSCAN, SSCAN or ZSCAN has its mark in high bits, which servers ignore. Some steps
// of an iteration can therefore run in transactions or scripts, where cursors pass unchanged.
struct KeyCursors {
  static constexpr std::uint64_t kInners = std::uint64_t{1} << 40;
  // This is added to a cursor that is too large to carry a mark.
  static constexpr std::uint64_t kUnmarked = kInners * kMarks;

  static Cursor read(std::uint64_t number) {
    if (number >= kUnmarked) return {.inner = number - kUnmarked};
    return {.inner = number % kInners, .mark = number / kInners};
  }
  static std::optional<std::uint64_t> write(const Cursor& cursor) {
    if (cursor.inner < kInners) return cursor.mark * kInners + cursor.inner;
    if (cursor.inner > UINT64_MAX - kUnmarked) return std::nullopt;
    return cursor.inner + kUnmarked;
  }
};

// Starting from its lowest bits, the cursor of SCAN contains three bits of the mark, the group, the
// rest of the mark, and the server's cursor. The group has the same position in every version, so
// that an iteration survives an upgrade of the proxy.
struct DatabaseCursors {
  static constexpr std::uint64_t kLow = 8, kHigh = kMarks / kLow;
  static constexpr std::uint64_t kUnmarked = std::uint64_t{1} << 62;

  Cursor read(std::uint64_t number) const {
    if (number >= kUnmarked)
      return {.inner = (number - kUnmarked) / groups, .group = number % groups};
    const std::uint64_t upper = number / kLow / groups;
    const std::uint64_t mark = upper % kHigh * kLow + number % kLow;
    return {.inner = upper / kHigh,
            .mark = mark == 0 ? kMarks : mark,  // no process has issued this cursor
            .group = number / kLow % groups};
  }
  std::optional<std::uint64_t> write(const Cursor& cursor) const {
    if (cursor.inner >= kUnmarked / groups) return std::nullopt;
    if (cursor.inner >= kUnmarked / groups / kMarks)
      return kUnmarked + cursor.inner * groups + cursor.group;
    const std::uint64_t upper = cursor.inner * kHigh + cursor.mark / kLow;
    return (upper * groups + cursor.group) * kLow + cursor.mark % kLow;
  }

  std::uint64_t groups;
};

// This object destroys itself when the step has ended.
class Scan final : Answer {
 public:
  Scan(Router& router, const CommandFacts& facts, std::span<const Bytes> words,
       const CallOptions& options, Answer& answer)
      : router_(router),
        facts_(facts),
        words_(words.begin(), words.end()),
        options_(options),
        answer_(answer),
        database_{.groups = router.has_one_group() ? 1U : 4096U} {
    options_.encoded = {};
  }

  void begin_in_key(std::uint64_t number) {
    cursor_ = KeyCursors::read(number);
    router_.start(make_step(), *this);
  }

  void begin_in_database(std::optional<std::uint64_t> number) {
    if (!number || *number > INT64_MAX) return end("-ERR invalid cursor\r\n");
    cursor_ = database_.read(*number);
    const std::optional<Place> place = find_group_from(cursor_.group);
    if (!place) return *number == 0 ? learn_places() : end("-ERR invalid cursor\r\n");
    if (const std::size_t group = router_.group_at(*place); group != cursor_.group)
      cursor_ = {.group = group};
    Command command = make_step();
    command.place = *place;
    router_.start(std::move(command), *this);
  }

 private:
  bool is_in_key() const { return facts_.first_key != 0; }

  Command make_step() {
    words_[facts_.first_key + 1] = std::to_string(cursor_.inner);
    Command command =
        make_command(router_, &facts_, std::vector<Bytes>(words_.begin(), words_.end()), options_);
    command.has_cursor = true;
    return command;
  }

  // Returns a place of the group with the lowest number that is at least `first`.
  std::optional<Place> find_group_from(std::size_t first) const {
    std::optional<Place> found;
    std::size_t lowest = SIZE_MAX;
    for (const Place place : router_.all_places())
      if (const std::size_t number = router_.group_at(place); number >= first && number < lowest) {
        found = place;
        lowest = number;
      }
    return found;
  }

  void learn_places() {
    is_learning_ = true;
    const std::array<Bytes, 1> ping = {"PING"};
    router_.start(make_command(router_, ping, options_), *this);
  }

  void note_process(Bytes name) override { answered_by_ = mark_of(name); }

  void on_reply(Bytes reply) override {
    if (std::exchange(is_learning_, false) && reply[0] != '-') {
      Router& router = router_;
      begin_in_database(0);  // this may destroy the object
      return router.flush();
    }
    // The reply consists of "*2", the cursor as a bulk string, and the elements.
    constexpr Bytes kHeader = "*2\r\n$";
    if (!reply.starts_with(kHeader)) return end(reply);
    const std::size_t begin = reply.find('\n', kHeader.size()) + 1, stop = reply.find('\r', begin);
    const auto inner = parse_unsigned(reply.substr(begin, stop - begin));
    if (!inner) return end(reply);
    const std::optional<std::uint64_t> next = next_cursor(*inner);
    if (!next) return end("-ERR the cursor of the server is too large\r\n");
    const std::string text = std::to_string(*next);
    Bytes elements = reply.substr(stop + 2);
    std::string keys;
    if (!is_in_key() && router_.deployment().slots != 0)
      elements = keys = without_control_keys(elements);
    end(fmt::format("*2\r\n${}\r\n{}\r\n{}", text.size(), text, elements));
  }

  void on_failure(const Failure& failure) override {
    const std::unique_ptr<Scan> self(this);
    answer_.on_failure(failure);
  }

  // `inner` is the cursor in the server's reply.
  std::optional<std::uint64_t> next_cursor(std::uint64_t inner) const {
    Cursor next{.inner = inner, .mark = answered_by_, .group = cursor_.group};
    if (cursor_.inner != 0 && cursor_.mark != 0 && cursor_.mark != answered_by_) {
      next.inner = 0;  // restart; the mark keeps the cursor from being 0
    } else if (inner == 0) {
      const auto place = is_in_key() ? std::nullopt : find_group_from(cursor_.group + 1);
      if (!place) return 0;
      next = {.group = router_.group_at(*place)};
    }
    return is_in_key() ? KeyCursors::write(next) : database_.write(next);
  }

  void end(Bytes reply) {
    const std::unique_ptr<Scan> self(this);
    answer_.on_reply(reply);
  }

  Router& router_;
  const CommandFacts& facts_;
  std::vector<std::string> words_;
  CallOptions options_;
  Answer& answer_;
  const DatabaseCursors database_;
  Cursor cursor_;
  std::uint64_t answered_by_ = 0;  // the mark of the process that replied
  bool is_learning_ = false;
};

}  // namespace

bool run_scan(Router& router, const CommandFacts& facts, std::span<const Bytes> words,
              const CallOptions& options, Answer& answer) {
  if (!has_right_arity(facts, words.size())) return false;
  const std::optional<std::uint64_t> number = parse_unsigned(words[facts.first_key + 1]);
  if (facts.first_key != 0 && !number) return false;
  auto* const scan = new Scan(router, facts, words, options, answer);
  if (facts.first_key != 0)
    scan->begin_in_key(*number);
  else
    scan->begin_in_database(number);
  return true;
}

}  // namespace banyan::client
