// What a restore asks of running servers before, while and after it writes. The questions change
// nothing, and a refused one means "unknown".
//
// Threads   One thread, which must not be that of the main loop. The calls block.
#pragma once

#include "programs/backup/restoring/shape.h"

namespace banyan::backup {

struct PrimaryState {
  bool is_known = false;  // a proxy, for example, does not tell the state of its servers
  std::string run_id{};
  bool is_replica = false, evicts = false, has_disk = false;
  std::optional<std::uint64_t> room{};  // in memory and on that disk, if there is a limit
  // With a disk: the free memory, and how much more may stay in memory while the disk is of use.
  std::uint64_t memory_room = 0, fixed_room = 0;
  std::uint64_t evicted_keys = 0;
  // An active site whose data this one has never received, and that it cannot reach now.
  std::string unmet_site{};
};
using PrimaryStates = std::map<std::string, PrimaryState>;  // by address
using Needs = std::map<std::string, std::uint64_t>;         // bytes of memory, by address

Result<PrimaryStates> read_primaries(Servers& servers);
Result<> check_room(const PrimaryStates& primaries, const Needs& needs);
// For primaries with a disk. `fixed` is the part of `needs` that cannot move there.
Result<> check_fixed_room(const PrimaryStates& primaries, const Needs& needs, const Needs& fixed);
// Returns the size of the largest argument that all primaries accept, as far as they tell.
std::size_t read_argument_limit(Servers& servers);

struct Presence {
  bool exists = false;
  std::string refusal{};  // if it is not empty, `exists` is unknown
  Address server{};
};
Result<std::vector<Presence>> find_keys(Servers& servers, std::span<const changes::Key> keys);

// Counts keys and libraries, and names the first few.
struct Tally {
  std::uint64_t count = 0;
  std::string examples{};

  void add(Bytes kind, Bytes name);
};
inline constexpr Bytes kKeySubject = "the key", kLibrarySubject = "the library",
                       kIndexSubject = "the index";
std::unexpected<Error> refused(Bytes kind, Bytes name, Bytes why);

}  // namespace banyan::backup
