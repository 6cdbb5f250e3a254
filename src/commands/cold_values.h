// How a command gets the cold values (data/store/cold_segment.h) of its keys. Dispatch has usually
// fetched their records, and Database turns them into entries, so that no handler sees a stub.
//
// Vocabulary   A *copy* is the entry that a reading command gets in the place of a stub. It lasts
//              until the next command begins, so reading changes no table.
// Threads      The worker that runs the command.
#pragma once

#include <optional>
#include <unordered_map>

#include "commands/context.h"
#include "data/persist/owned_entry.h"

namespace banyan::commands {

// What has been read from the disk for the next commands of one client.
struct FetchedValues {
  // Returns null if the record has not been fetched.
  const Result<std::string>* find(std::uint64_t id) const {
    const auto found = records.find(id);
    return found == records.end() ? nullptr : &found->second;
  }

  std::unordered_map<std::uint64_t, Result<std::string>> records = {};  // by ColdPlace::id()
  // The remaining members are about the command that has waited.
  std::uint64_t command = 0;  // Session::commands at that time
  unsigned rounds_left = 0;   // how often it may wait again
  std::uint64_t ticket = 0;   // its place in the line of the fetcher
  std::optional<Error> failure = {};
};

struct ColdCopies {
  std::unordered_map<std::uint64_t, persist::OwnedEntry> entries;  // by ColdPlace::id()
};

// If the record has not been fetched, these functions read it and block.
const store::Entry* copy_of_cold(Context& context, const store::Entry& stub);
// The slot must have a stub, which is replaced. A copy that has been made stays valid.
void bring_back(Context& context, store::Table& table, const store::Table::Slot& slot);
// For a command that reads one key after another: frees the copies of strings and hashes.
void drop_copies_of_fields(Context& context);

}  // namespace banyan::commands
