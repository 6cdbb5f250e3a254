// Effects: what a command did to the data, on its way to the replication log.
//
// Vocabulary   A command that changed something is logged as it was received, unless its handler
//              says better: instead() when the words themselves would not mean the same on a
//              replica (relative expiry, random choice), nothing() when there is nothing to tell.
//              before() is for what happens first (a key found expired is logged as DEL).
// Invariants   Several effects of one command are one block (MULTI ... EXEC) in the log; the
//              dispatcher sees to that.
// Threads      One per worker.
#pragma once

#include <initializer_list>
#include <span>
#include <string>

#include "base/bytes.h"
#include "base/spare_room.h"

namespace banyan::commands {

class Effects {
 public:
  // Starts a command. Unless `wanted`, the log is not read, and nothing is encoded.
  void begin(bool wanted) {
    wanted_ = wanted;
    dirty_ = 0;
    verbatim_ = true;
    clear();
  }
  // The commands that were given are in the log.
  void clear() {
    if (count_ != 0) {
      encoded_.clear();
      if (encoded_.capacity() > kBytesKept) [[unlikely]]
        free_spare_room(encoded_);
    }
    count_ = count_before_ = 0;
  }

  // False: what instead() and before() are given goes nowhere.
  bool wanted() const { return wanted_; }

  // `n` changes happened (rdb_changes_since_last_save counts them).
  void changed(std::uint64_t n = 1) { dirty_ += n; }
  std::uint64_t dirty() const { return dirty_; }

  void before(std::initializer_list<Bytes> words) {
    before(std::span<const Bytes>(words.begin(), words.size()));
  }
  void before(std::span<const Bytes> words) {
    add(words);
    count_before_ = count_;
    size_before_ = encoded_.size();
  }
  void instead(std::initializer_list<Bytes> words) {
    verbatim_ = false;
    add(words);
  }
  void instead(std::span<const Bytes> words) {
    verbatim_ = false;
    add(words);
  }
  // Several commands, as RESP requests one after the other.
  void instead_encoded(Bytes commands);
  void nothing() { verbatim_ = false; }
  // Takes back what instead() was given, and the words as received.
  void take_back() { take_back_to({}); }
  // The same for only what was given after the mark. What before() was given always stays.
  struct Mark {
    unsigned count = 0;
    std::size_t size = 0;
  };
  Mark mark() const { return {count_, encoded_.size()}; }
  void take_back_to(Mark mark) {
    if (mark.count < count_before_) mark = {count_before_, size_before_};
    verbatim_ = false;
    count_ = mark.count;
    encoded_.resize(mark.size);
  }

  bool verbatim() const { return verbatim_; }
  // The commands given, as RESP requests one after the other.
  unsigned count() const { return count_; }
  Bytes encoded() const { return encoded_; }

 private:
  void add(std::span<const Bytes> words);
  void add(std::initializer_list<Bytes> words) {
    add(std::span<const Bytes>(words.begin(), words.size()));
  }

  static constexpr std::size_t kBytesKept = 256 * 1024;

  std::uint64_t dirty_ = 0;
  unsigned count_ = 0, count_before_ = 0;
  std::size_t size_before_ = 0;
  bool wanted_ = false;
  bool verbatim_ = true;
  std::string encoded_;
};

}  // namespace banyan::commands
