// How changes to the definitions of search indexes appear in a replication stream.
//
// How it works  Banyan logs a *note*: a PING whose argument is that of FT._MERGE. A server without
//               search passes over it, and so remains a replica of the keys. Redis logs internal
//               commands with the arguments of the public ones.
// Threads       None; pure functions.
#pragma once

#include <span>
#include <utility>

#include "base/bytes.h"

namespace banyan::resp {

// The beginning of an encoded catalog (search/schema/catalog.h). The digit is its version.
inline constexpr Bytes kCatalogMark = "indexes-1:";

inline bool is_index_note(std::span<const Bytes> words) {
  return words.size() == 2 && words[1].starts_with(kCatalogMark) &&
         equals_ignoring_case(words[0], "PING");
}

// Returns the name, in lower case, of the command that has the effect of this write. The result is
// empty if the write does not concern indexes.
inline Bytes index_command_of(std::span<const Bytes> words) {
  if (is_index_note(words)) return "ft._merge";
  Bytes name = words.empty() ? Bytes() : words[0];
  if (name.starts_with('_')) name.remove_prefix(1);
  if (name.size() < 4 || name[2] != '.' || !equals_ignoring_case(name.substr(0, 2), "ft"))
    return {};
  constexpr std::pair<Bytes, Bytes> kCommands[] = {
      {"ft.create", "_createifnx"},      {"ft.alter", "_alterifnx"},
      {"ft.dropindex", "_dropindexifx"}, {"ft.drop", "_dropifx"},
      {"ft.aliasadd", "_aliasaddifnx"},  {"ft.aliasdel", "_aliasdelifx"},
      {"ft.aliasupdate", "aliasupdate"}, {"ft._merge", "_merge"},
      {"ft.synupdate", "synupdate"},     {"ft.dictadd", "dictadd"},
      {"ft.dictdel", "dictdel"}};
  for (const auto& [command, internal] : kCommands)
    if (equals_ignoring_case(name, command) || equals_ignoring_case(name.substr(3), internal))
      return command;
  return {};
}

}  // namespace banyan::resp
