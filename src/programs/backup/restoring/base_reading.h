// Reads a base, and compares it with its description.
//
// Threads   Any. The calls block.
// Failure   Damage names the object. It may be found only at the end, after keys were passed on.
//           Errors of the callbacks come through with their codes.
#pragma once

#include "data/persist/owned_entry.h"
#include "programs/backup/store/repository.h"

namespace banyan::backup {

struct BaseReader {
  std::function<Result<>(std::uint64_t database, persist::OwnedEntry entry)> on_key;
  std::function<Result<>(Bytes code)> on_function;
  // The key has a type that Banyan lacks.
  std::function<Result<>(std::uint64_t database, Bytes key, const std::string& type)>
      on_foreign_key;
  std::function<Result<>(Bytes name, Bytes value)> on_aux = [](Bytes, Bytes) { return Result<>(); };
  // Receives a command that defines search indexes.
  std::function<Result<>(std::uint64_t database, std::span<const Bytes> command)> on_indexes =
      [](std::uint64_t, std::span<const Bytes>) { return Result<>(); };
};

// Both add the stored bytes to `progress`. The first one only compares the checksum.
Result<> check_base(const Repository& repository, const Base& base, Progress& progress);
Result<> load_base(const Repository& repository, const Base& base, Progress& progress,
                   const BaseReader& reader);

}  // namespace banyan::backup
