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
  std::optional<persist::AofPosition> position = std::nullopt;  // none: of no history
  std::int64_t stream_db = 0;  // that the stream has selected there
  // Keys left out because they had expired. Other nodes with the same history still have them.
  std::vector<ExpiredKey> expired = {};
  // The last bytes of the log before the position, as far as they are known: replicas that lag a
  // little can continue from there.
  struct Piece {
    std::string bytes;
    std::uint16_t database = 0;  // that is selected where it begins
  };
  std::deque<Piece> tail = {};
  log::Ancestry ancestry = {};
  // nullopt: nothing was ever written. A position without an id: the files do not tell.
  std::optional<log::Position> last_write = std::nullopt;
  bool is_from_aof = false;
  bool was_watched = false;  // by Sentinels
  bool is_backup = false;    // which a person has put in the place of this primary's files
};

}  // namespace banyan::node
