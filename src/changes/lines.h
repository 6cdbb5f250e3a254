// Lines of text on their way to a file, a pipe or Kafka.
//
// Threads   A LineWriter: one at a time; its calls block.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"

namespace banyan::changes {

struct Lines {
  std::string text;  // each with its "\n"
  // For writers that want them: the key that each line is about. A line without a key concerns all
  // keys, so Kafka sends it to every partition.
  std::string keys;
  struct End {
    std::size_t line, key;
    bool has_empty_key = false;  // the line is about the key "", and not about none
  };
  std::vector<End> ends;
};

class LineWriter {
 public:
  virtual ~LineWriter() = default;
  virtual Result<> open() = 0;
  // After an error, a part of the lines may have arrived. The next call must pass the same lines,
  // and the writer goes on where it stopped. Without any lines it only looks after its target, and
  // so notices a rotated file or a reader that has gone.
  virtual Result<> write(const Lines& lines) = 0;
  // Returns when what was written would survive a power cut, or the reader of a pipe has taken it.
  virtual Result<> sync() = 0;
  virtual bool wants_keys() const { return false; }
  // Whether it is of use to try again after an error.
  virtual bool may_recover() const = 0;
  virtual std::string name() const = 0;
};

}  // namespace banyan::changes
