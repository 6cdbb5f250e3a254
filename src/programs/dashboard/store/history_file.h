// HistoryFile: stores the History in a file, so that the charts survive a restart.
//
// The history is not in the shared store, because it would exceed the size of a ZooKeeper node, and
// each dashboard polls all servers anyway.
//
// After its first line, the file has one line of JSON for each row:
//
//     {"step_ms":10000,"time":1767225600000,"nodes":{"":[812,1048576,null,...],"db1:6379":[...]}}
//
// New rows are appended. When half of the lines are outdated, the file is written anew.
//
// Invariants   Each dashboard has a file of its own. A file that is not a history is left alone.
// Threads      The main loop's thread. The disk is written on a background thread.
// Failure      No failure stops the dashboard, which then keeps the history in memory. A damaged
//              line is skipped. After a failed write, the next one replaces the whole file.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "base/env.h"
#include "programs/dashboard/core/history.h"

namespace banyan::dashboard {

class HistoryFile {
 public:
  // Receives a sentence when the trouble changes, and an empty text when it is over.
  using OnTrouble = std::function<void(const std::string& trouble)>;

  // Adds the rows of the file to `history`.
  HistoryFile(Env& env, std::string path, History& history, OnTrouble on_trouble);

  void keep();  // once a second

 private:
  Result<> load();
  void note(const Result<>& outcome);

  Env& env_;
  const std::string path_;
  History& history_;
  const OnTrouble on_trouble_;
  std::unique_ptr<File> lock_;  // null: the file cannot be used
  std::size_t lines_ = 0;
  bool must_rewrite_ = true, is_writing_ = false;
  std::string trouble_;
};

std::string write_history_rows(const History::Rows& rows);
Result<History::Row> read_history_row(Bytes line);

}  // namespace banyan::dashboard
