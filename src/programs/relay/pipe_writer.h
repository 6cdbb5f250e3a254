// PipeWriter: writes lines to a pipe, to a device, or to standard output of any kind.
//
// Invariants   sync() returns only when the reader of a pipe or of a Unix socket has taken all
//              lines, because the kernel drops the others if the reader crashes.
// Threads      See LineWriter. The calls wait for the reader without a time limit.
// Failure      Errc::io, which is permanent. If the reader has closed its end, the error is "Broken
//              pipe".
#pragma once

#include <cstdint>

#include "changes/lines.h"
#include "os/descriptor.h"

namespace banyan::relay {

class PipeWriter final : public changes::LineWriter {
 public:
  // Whether the lines for `path` need this writer rather than a FileWriter.
  static bool is_for(const std::string& path);
  // `path` is "-" for standard output.
  explicit PipeWriter(std::string path) : path_(std::move(path)) {}

  Result<> open() override;  // A named pipe opens when it has a reader.
  Result<> write(const changes::Lines& lines) override;
  Result<> sync() override;
  bool may_recover() const override { return false; }
  std::string name() const override { return path_ == "-" ? "standard output" : path_; }

 private:
  enum class Kind : std::uint8_t { pipe, socket, file, device };

  Result<> wait_for(short events, int timeout_ms);

  const std::string path_;
  os::Descriptor pipe_;
  Kind kind_ = Kind::device;
};

}  // namespace banyan::relay
