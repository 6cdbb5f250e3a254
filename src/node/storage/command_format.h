// CommandFormat: writes the keys of a walk as commands, after those for the functions and indexes.
//
// Threads   See EntryFormat. It is made alone on the node, at the cut.
#pragma once

#include <atomic>
#include <memory>
#include <vector>

#include "data/persist/entry_format.h"
#include "data/persist/value_commands.h"
#include "node/storage/rdb_walk.h"
#include "search/schema/definition.h"

namespace banyan::node {

class CommandFormat final : public persist::EntryFormat {
 public:
  // The stream begins with `head`.
  CommandFormat(Node& node, const RdbWalk::Options& options, const encodings::Division& division,
                std::string head = {});

  void begin(std::string& out) override { out += std::exchange(head_, {}); }
  void select(std::string& out, unsigned database) override;
  bool append(std::string& out, const store::Entry& entry,
              persist::ValueProgress& progress) override;
  // Writes the position in the history that the keys are of, if they have one (aof_record.h).
  void end(std::string& out) override { out += tail_; }

  // The commands that have been begun so far. Any thread may ask.
  std::uint64_t commands() const { return commands_.load(std::memory_order_relaxed); }

 private:
  void add_command(std::string& out, std::initializer_list<Bytes> words);
  void count(std::uint64_t more) { commands_.store(commands() + more, std::memory_order_relaxed); }

  const encodings::Division division_;
  std::string head_, tail_;
  std::vector<std::shared_ptr<const search::Definition>> json_indexes_;
  std::atomic<std::uint64_t> commands_ = 0;
};

}  // namespace banyan::node
