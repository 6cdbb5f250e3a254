// Restored: the history of data that were loaded from disk.
//
// Threads   None; a value.
#pragma once

#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "data/log/ancestry.h"
#include "data/persist/aof_parser.h"

namespace banyan::node {

struct ExpiredKey {
  std::size_t database;
  std::string name;
};

struct Restored {
  std::optional<persist::AofPosition> position = std::nullopt;  // nullopt if there is no history
  std::int64_t stream_db = 0;  // the database that the stream has selected at that position
  // Keys left out because they had expired. Other nodes with the same history still have them.
  std::vector<ExpiredKey> expired = {};
  // The last bytes of the log before the position, as far as they are known. Replicas that lag a
  // little can resume from there.
  struct Piece {
    std::string bytes;
    std::uint16_t database = 0;  // the database that is selected at its start
  };
  std::deque<Piece> tail = {};
  log::Ancestry ancestry = {};
  // It is nullopt if nothing was ever written, and has no id if the files do not record the last
  // write.
  std::optional<log::Position> last_write = std::nullopt;
  bool is_from_aof = false;
  bool is_repaired =
      false;  // banyan-check has repaired the snapshot or base, so keys may be missing
  bool was_watched = false;  // Sentinels were monitoring this node
  bool is_backup = false;    // an administrator has replaced this primary's files with a backup
};

}  // namespace banyan::node
