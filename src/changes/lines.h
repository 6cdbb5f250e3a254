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
  // For writers that want them: what each line is about, which may be nothing.
  std::string keys;
  struct End {
    std::size_t line, key;
  };
  std::vector<End> ends;
};

class LineWriter {
 public:
  virtual ~LineWriter() = default;
  virtual Result<> open() = 0;
  // After an error, a part of them may have arrived; another attempt repeats all.
  virtual Result<> write(const Lines& lines) = 0;
  virtual Result<> sync() = 0;  // what was written survives a power cut
  virtual bool wants_keys() const { return false; }
  // Whether it is of use to try again after an error.
  virtual bool may_recover() const = 0;
  virtual std::string name() const = 0;
};

}  // namespace banyan::changes
