// FileStore: a Store in one file, for a dashboard that runs alone. A line for each record:
//
//     banyan-dashboard 1
//     jobs/7 {"title":"Move 100 slots to 10.0.0.2:6379",...}
//     end
//
// Invariants   The file is replaced whole: a crash leaves the old one or the new one. A lock,
//              the file with ".lock" behind its name, keeps further dashboards away.
// Threads      The loop's; the disk is written on a background thread, in order.
// Failure      A file that is not whole is an error that names the line, and stays as it is.
//              A failed write changes no record; trouble() tells why until one succeeds.
#pragma once

#include <memory>

#include "base/env.h"
#include "programs/dashboard/store/store.h"

namespace banyan::dashboard {

class FileStore final : public Store {
 public:
  static Result<std::unique_ptr<FileStore>> open(Env& env, const std::string& path);

  bool leads() const override { return true; }
  std::string leader() const override { return {}; }
  std::string trouble() const override { return trouble_; }
  const Records& records() const override { return records_; }
  void write(std::vector<Change> changes, OnDone on_done) override;

 private:
  FileStore(Env& env, std::string path) : env_(env), path_(std::move(path)) {}

  Env& env_;
  const std::string path_;
  std::unique_ptr<File> lock_;
  Records records_;
  std::string trouble_;
  // What the file has; after open(), only the background thread touches it.
  const std::shared_ptr<Records> written_ = std::make_shared<Records>();
};

void make_changes(const std::vector<Store::Change>& changes, Records& records);
std::string write_records(const Records& records);
Result<Records> read_records(Bytes text);

}  // namespace banyan::dashboard
