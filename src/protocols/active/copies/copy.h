// How a site gets whole slots if it is new, or lacks writes that the others have trimmed ("Full
// copies" in docs/internals/protocols/active-sites.md). Large slots are streamed (streamed_copy.h).
//
// Cost         The journal is read beforehand, in short steps that change nothing. Taking the copy
//              then costs time for the keys and cells of its slots, and not for each write.
// Invariants   Taking a copy is one transaction of the log, and afterwards the site has all writes
//              that either site had. It merges its own where it can, and replays the others.
// Threads      The caller is alone on the node.
#pragma once

#include "protocols/active/copies/lacked_writes.h"
#include "protocols/active/site.h"

namespace banyan::active {

// One step can turn about this much into commands in 30 ms.
inline constexpr std::size_t kLargeBytes = 6 * 1024 * 1024;
bool is_large(const store::Entry& entry);

// The contents of some slots of another site.
struct Copy {
  struct Key {
    Bytes commands{};             // the commands that create the key
    persist::OwnedEntry large{};  // set if the value has already been built
  };
  Bytes state;  // a packed SlotState
  std::map<KeyName, Key> keys;
  std::vector<Bytes> functions;                      // the libraries
  std::vector<std::pair<unsigned, Bytes>> catalogs;  // of search indexes, by database

  // The progress of prepare_copy().
  struct Preparation {
    SlotState state;
    std::uint64_t forgets;  // of the journal at the start
    LackedWrites ours;
    Traces theirs;
    std::size_t traced = 0;  // the number of their sections that `theirs` has
    // The keys are read in *rounds*, each of which finds the writes that came during the last one.
    std::optional<KeyName> next{};  // nullopt between two rounds
    std::size_t read_before = 0, read_in_last_round = SIZE_MAX;
    bool is_ready = false;
  };
  std::unique_ptr<Preparation> preparation;
};

// Returns the first few of `slots`, which have about `bytes` bytes, and their actual size. Each
// slot counts with `bytes_per_slot` besides its keys.
std::pair<Slots, std::size_t> first_slots(const Slots& slots, std::size_t bytes,
                                          std::size_t bytes_per_slot, Data& data);
// Returns the first of `slots` that a site should ask for at once, so that their replay is short.
// `journal_bytes` is the size of its journal before the copy.
Slots next_piece(const Site& site, const Slots& slots, std::size_t journal_bytes, Data& data);
std::string make_copy(Bytes state, const Slots& slots, Data& data);
// The result holds views of `bytes`. Its state is empty if they cannot be read.
Copy read_copy(Bytes bytes);

// Reads about `work` of the writes that take_copy() will need. Returns true if little is left, or
// if clients write faster than this reads. The site may go on working between two calls.
bool prepare_copy(Site& site, Copy& copy, std::size_t work, Data& data);
// Applies a copy, and returns the slots that it contained. The result is empty if the copy cannot
// be read or has slots outside `wanted`. `writer` is used only for the replays of this copy.
// It does what prepare_copy() has left.
Slots take_copy(Site& site, Copy& copy, const Slots& wanted, Writer writer, Data& data);

}  // namespace banyan::active
