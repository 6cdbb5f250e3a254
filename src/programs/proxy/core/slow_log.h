// SlowLog: the requests of one worker that took longer than --slowlog-slower-than.
//
// Invariants   Secret arguments are redacted. Only the beginning of a long request is shown.
// Threads      Only the worker's thread uses it.
#pragma once

#include <deque>
#include <span>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/time.h"

namespace banyan::proxy {

struct SlowEntry {
  std::uint64_t id = 0;
  UnixMs time = 0;
  Duration own{}, server{};  // see Usage
  std::vector<std::string> words;
  std::string client, client_name;
};

class SlowLog {
 public:
  // The most entries shown, for all workers together.
  static constexpr std::size_t kLengthMax = 128;

  // The ids are unique across all `workers`, and increase on each worker.
  SlowLog(std::size_t worker, std::size_t workers) : next_id_(worker), workers_(workers) {}

  void add(SlowEntry entry);
  void clear() { entries_.clear(); }
  const std::deque<SlowEntry>& entries() const { return entries_; }  // the oldest first

 private:
  std::uint64_t next_id_;
  const std::size_t workers_;
  std::deque<SlowEntry> entries_;
};

// Appends the beginning of a request to `notes`, in case the request turns out to be slow. `raw` is
// the request as it arrived, or empty.
void append_note(std::string& notes, std::span<const Bytes> words, Bytes raw);
// Returns the words as the slow log shows them. `note` starts where append_note() began to write.
std::vector<std::string> read_note(Bytes note);

}  // namespace banyan::proxy
