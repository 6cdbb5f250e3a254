// Lines of text on their way to a file, a pipe or Kafka.
//
// Threads   One thread at a time may use a LineWriter. Its calls block.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "changes/line_subjects.h"

namespace banyan::changes {

struct Lines {
  std::string text;  // each line ends with "\n"
  // The key that each line is about, if the writer wants keys. A line without a key concerns all
  // keys, so the Kafka writer sends it to every partition.
  std::string keys;
  std::string subjects;  // of each line, if the writer wants them; see line_subjects.h
  struct End {
    std::size_t line = 0, key = 0, subject = 0;
    bool has_empty_key = false;  // distinguishes the key "" from a line without a key
    bool is_deletion = false;    // it says that its key does not exist
  };
  std::vector<End> ends;
};

class LineWriter {
 public:
  virtual ~LineWriter() = default;
  virtual Result<> open() = 0;
  // After an error, some of the lines may have arrived. The next call must pass the same lines, and
  // the writer resumes where it stopped. A call without lines only checks the target, and so
  // detects a rotated file or a reader that has closed its pipe.
  virtual Result<> write(const Lines& lines) = 0;
  // Returns when the written lines would survive a power failure, or when the reader of a pipe has
  // read them.
  virtual Result<> sync() = 0;
  virtual bool wants_keys() const { return false; }
  // Returns null unless the writer wants subjects.
  virtual const LineSubjects* subjects() const { return nullptr; }
  // Returns true if a retry after an error can succeed.
  virtual bool may_recover() const = 0;
  virtual std::string name() const = 0;
};

}  // namespace banyan::changes
