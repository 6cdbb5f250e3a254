// Opaque values: those whose elements the dashboard cannot edit, such as arrays, time series,
// vector sets and the types of modules. This file finds out their size, and whether they have
// changed.
//
// Vocabulary   The *summary* of a value is the reply to the INFO command of its type.
// How it works The version of a small value covers its DUMP, and thus every change. A DUMP of a
//              large one would delay the server, so its version covers the summary and the memory.
// Threads      None; pure functions.
#pragma once

#include <optional>
#include <string>

#include "programs/dashboard/core/key_home.h"

namespace banyan::dashboard {

struct OpaqueType {
  Bytes name = {};             // as TYPE returns it
  Bytes summary_command = {};  // empty if the type is unknown
  Bytes size_field = {};       // empty if the summary does not count elements
};
OpaqueType opaque_type(Bytes name);

// `summary` may be an error, or null if there is no command for it.
struct OpaqueValue {
  OpaqueType type;
  resp::Value summary = {};
  std::optional<std::int64_t> memory = {};

  std::optional<std::int64_t> size() const;
  // Returns the command that reveals as much of the content as is harmless, if there is one.
  std::optional<client::Words> content_command(const std::string& key) const;
  // Returns the bytes that the version covers. `content` is the reply to that command, or null.
  std::string evidence(const resp::Value& content) const;
};

}  // namespace banyan::dashboard
