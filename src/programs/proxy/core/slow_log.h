// SlowLog: the requests of one worker that took longer than --slowlog-slower-than.
//
// Invariants   Secrets among the words are replaced. Of a long request the beginning is shown.
// Threads      The loop's.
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
  static constexpr std::size_t kLengthMax = 128;  // of all workers together, as it is shown

  // Ids differ among `workers`, and grow on each of them.
  SlowLog(std::size_t worker, std::size_t workers) : next_id_(worker), workers_(workers) {}

  void add(SlowEntry entry);
  void clear() { entries_.clear(); }
  const std::deque<SlowEntry>& entries() const { return entries_; }  // the oldest first

 private:
  std::uint64_t next_id_;
  const std::size_t workers_;
  std::deque<SlowEntry> entries_;
};

// The beginnings of requests that may turn out to be slow, one behind the other. `raw`: how it
// came, or empty.
void append_note(std::string& notes, std::span<const Bytes> words, Bytes raw);
// The words, as the slow log shows them. `note`: from where append_note() has begun.
std::vector<std::string> read_note(Bytes note);

}  // namespace banyan::proxy
