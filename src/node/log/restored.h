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
  bool has_local_writes = false;  // see persist::RdbInfo
  bool is_of_luajit = false;      // see DataLoader::Origin
  // Only `saved` data are those of their position. The others begin a history and files of their
  // own.
  enum class Origin : std::uint8_t {
    saved,
    salvage,  // what banyan-check could rescue, which ranks below every copy of the group
    backup,   // what an administrator has restored, which ranks above them
  };
  Origin origin = Origin::saved;
  // Versions before 0.3 store no members (node/replication/stored_members.h). Their data files say
  // whether Sentinels were monitoring the node, but a snapshot may be older than those.
  bool was_watched = false, may_hide_group = false;
};

}  // namespace banyan::node
