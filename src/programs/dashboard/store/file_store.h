// FileStore: a Store in one file, for a dashboard that runs alone. The file has one line for each
// record:
//
//     banyan-dashboard 1
//     jobs/7 {"title":"Move 100 slots to 10.0.0.2:6379",...}
//     end
//
// Invariants   The file is replaced atomically, so a crash leaves either the old or the new
//              version. A lock on the file with the suffix ".lock" keeps other dashboards from
//              using it.
// Threads      The event loop's thread; the disk is written on a background thread, in order.
// Failure      An incomplete or damaged file causes an error that names the line, and is left
//              unchanged. A failed write changes no record, and trouble() reports its cause until a
//              write succeeds.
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
  // The contents of the file. After open(), only the background thread accesses this.
  const std::shared_ptr<Records> written_ = std::make_shared<Records>();
};

void make_changes(const std::vector<Store::Change>& changes, Records& records);
std::string write_records(const Records& records);
Result<Records> read_records(Bytes text);

}  // namespace banyan::dashboard
