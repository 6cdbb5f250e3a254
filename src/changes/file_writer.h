// Lines for a file or a pipe.
//
// Invariants   A file holds whole lines: what a crash or a full disk has cut off is dropped.
#pragma once

#include <memory>

#include "base/env.h"
#include "changes/lines.h"

namespace banyan::changes {

class FileWriter final : public LineWriter {
 public:
  FileWriter(Files& files, std::string path) : files_(files), path_(std::move(path)) {}

  Result<> open() override;  // a pipe: when something reads it
  Result<> write(const Lines& lines) override;
  Result<> sync() override { return is_regular_ ? file_->sync() : Result<>(); }
  bool may_recover() const override { return is_regular_; }
  std::string name() const override { return path_; }

 private:
  Result<> drop_half_line();

  Files& files_;
  const std::string path_;
  std::unique_ptr<File> file_;
  bool is_regular_ = false;
};

}  // namespace banyan::changes
