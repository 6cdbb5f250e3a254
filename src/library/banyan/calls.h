// The typed commands, and the styles in which they can be called.
//
// Vocabulary   A *style* determines what a call returns: the value itself, a Result, a Slot of a
//              Pipeline, or a Future.
// Threads      See client.h.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include <banyan/interval.h>
#include <banyan/json.h>
#include <banyan/pairs.h>
#include <banyan/reply.h>
#include <banyan/time_series.h>
#include <banyan/words.h>

namespace banyan::v1 {

enum class ReadFrom : unsigned char { primary, replica, nearest };

namespace detail {

class Core;     // the shared state of a Client
class Pending;  // a call in progress
class Batch;    // the commands of a Pipeline, and their replies

struct How {
  Duration within{0};  // the timeout; 0 uses the one from the options
  ReadFrom from = ReadFrom::primary;
  bool is_cached = false;
};

BANYAN_API Outcome call(Core& core, const Line& line, const How& how);

BANYAN_API std::shared_ptr<Pending> start(Core& core, const Line& line, const How& how);
BANYAN_API Outcome wait(Pending& pending);
BANYAN_API bool is_ready(const Pending& pending);
BANYAN_API void cancel(Pending& pending);
// Runs `then` at once if the call has ended, and otherwise later on the client's own thread.
BANYAN_API void notify(const std::shared_ptr<Pending>& pending, std::function<void()> then);

BANYAN_API std::shared_ptr<Batch> make_batch();
BANYAN_API std::size_t add(Batch& batch, const Line& line);  // returns its index
// The fast path to a reply. If `node` is null, outcome_of() returns the reason.
struct Found {
  const Node* node;
  const Error* error;
};
BANYAN_API Found find_reply(const Batch& batch, std::size_t number);
BANYAN_API Outcome outcome_of(const Batch& batch, std::size_t number);
BANYAN_API void run(Core& core, Batch& batch, bool is_atomic, const How& how);

[[noreturn]] inline void raise(const Error& error) {
#ifdef __cpp_exceptions
  throw error;
#else
  (void)error;
  __builtin_trap();
#endif
}

template <class T>
T take(Outcome outcome) {
  T value{};
  if (const auto error = read_outcome(outcome, value)) raise(*error);
  return value;
}

}  // namespace detail

// Holds either a value or an error.
template <class T>
class [[nodiscard]] Result {
 public:
  Result(T value) : value_(std::move(value)) {}
  Result(Error error) : error_(std::move(error)) {}
  explicit operator bool() const { return !error_; }
  const T& operator*() const { return *value_; }
  const T* operator->() const { return &*value_; }
  const Error& error() const { return *error_; }

 private:
  std::optional<T> value_;
  std::optional<Error> error_;
};

// Provides all typed commands. `Style` runs them, and a command whose value has the type T returns
// R<T>.
template <class Style, template <class> class R>
class Commands {
 public:
#include <banyan/array_commands.inc>
#include <banyan/commands.inc>
#include <banyan/json_commands.inc>
#include <banyan/overloads.inc>
#include <banyan/t_digest_commands.inc>
#include <banyan/time_series_commands.inc>

  // Runs any command, for example call("OBJECT", "FREQ", key) or call<std::int64_t>(...).
  template <class T = Reply, class... Rest>
  R<T> call(const Rest&... words) {
    return go<T>({Word(words)...});
  }
  // Runs any command whose words are given as a list.
  template <class T = Reply>
  R<T> command(const Words& words) {
    return go<T>({}, words);
  }

 private:
  template <class T>
  R<T> go(std::initializer_list<Word> head, const Words& more = {}, const Words& last = {}) {
    return static_cast<Style*>(this)->template run_line<T>(detail::Line{head, more, last});
  }
};

template <class T>
using Plain = T;

// Makes calls with settings that differ from the client's. The Client must outlive the View.
class View : public Commands<View, Plain> {
 public:
  View(detail::Core& core, detail::How how) : core_(&core), how_(how) {}
  template <class T>
  T run_line(const detail::Line& line) {
    return detail::take<T>(detail::call(*core_, line, how_));
  }

 private:
  detail::Core* core_;
  detail::How how_;
};

class Results : public Commands<Results, Result> {
 public:
  Results(detail::Core& core, detail::How how) : core_(&core), how_(how) {}
  template <class T>
  Result<T> run_line(const detail::Line& line) {
    detail::Outcome outcome = detail::call(*core_, line, how_);
    T value{};
    if (auto error = detail::read_outcome(outcome, value)) return *std::move(error);
    return value;
  }

 private:
  detail::Core* core_;
  detail::How how_;
};

// The reply to one command of a Pipeline. It is available after the Pipeline has run.
template <class T>
class Slot {
 public:
  Slot(std::shared_ptr<detail::Batch> batch, std::size_t number)
      : batch_(std::move(batch)), number_(number) {}
  T operator*() const {
    const detail::Node* const node = detail::find_reply(*batch_, number_).node;
    T value{};
    if constexpr (!detail::kKeepsReply<T>)  // the value does not refer to the reply
      if (node != nullptr && node->kind != Kind::error && detail::Read<T>::read(*node, {}, value))
        return value;
    return detail::take<T>(detail::outcome_of(*batch_, number_));
  }
  Result<T> result() const {
    detail::Outcome outcome = detail::outcome_of(*batch_, number_);
    T value{};
    if (auto error = detail::read_outcome(outcome, value)) return *std::move(error);
    return value;
  }

 private:
  std::shared_ptr<detail::Batch> batch_;
  std::size_t number_;
};

// Collects commands that are sent together. A Pipeline runs once, and its Slots remain valid after
// it has been destroyed.
class Pipeline : public Commands<Pipeline, Slot> {
 public:
  Pipeline() : batch_(detail::make_batch()) {}
  template <class T>
  Slot<T> run_line(const detail::Line& line) {
    return Slot<T>(batch_, detail::add(*batch_, line));
  }
  detail::Batch& batch() { return *batch_; }

 private:
  std::shared_ptr<detail::Batch> batch_;
};

}  // namespace banyan::v1
