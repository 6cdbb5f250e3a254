// KeyPrefix: puts all keys of a pinned client into one slot. The servers store the client's key
// `jobs` as `{tag}jobs`; the prefix is added to requests and removed from replies.
//
// With a prefix, the keys fail over and move like any other slot, also on Redis and Valkey. If a
// server accepted keys of foreign slots instead, slot moves would leave those keys behind.
//
// How it works  A script may compose names of keys itself, so it is sent with a preamble that does
//               the same around redis.call (script_preamble.h).
// Invariants    Channels keep their names.
// Threads       Only the worker's thread uses it.
// Failure       A command that would concern the keys of other clients is refused.
#pragma once

#include <string>
#include <unordered_map>

#include "client/link.h"
#include "programs/proxy/pinning/pinned_commands.h"

namespace banyan::proxy {

// The scripts that the proxy knows. Those of pinned clients are stored with and without the
// preamble.
class ScriptStore {
 public:
  // Returns null for an unknown script. The result is valid until the next remember_script().
  virtual const client::Script* find_script(Bytes digest) const = 0;
  virtual void remember_script(Bytes text) = 0;
  virtual std::string script_digest(Bytes text) const = 0;

 protected:
  ~ScriptStore() = default;
};

class KeyPrefix {
 public:
  // A tag needs no quoting in patterns or in Lua.
  static bool is_tag(Bytes text);
  static std::string refusal(Bytes command);

  explicit KeyPrefix(const std::string& tag);

  const std::string& text() const { return text_; }
  // `known` is null for a command that the proxy does not know.
  Result<client::Words> add_to(std::span<const Bytes> request, const client::CommandFacts* known,
                               ScriptStore& scripts);
  std::string remove_from(Bytes reply, KeyNames names) const;
  // The same for the reply to EXEC, with one entry of `names` for each command.
  std::string remove_from_each(Bytes reply, std::span<const KeyNames> names) const;

 private:
  void add_to_scan(client::Words& words) const;
  void add_to_script(const client::CommandFacts& facts, client::Words& words, ScriptStore& scripts);
  std::string digest_with_preamble(Bytes digest, ScriptStore& scripts);
  std::string with_preamble(Bytes script) const;
  void append_name(std::string& out, Bytes bulk) const;

  const std::string text_, preamble_;
  // Digests of the scripts with the preamble, by Script::id.
  std::unordered_map<std::uint64_t, std::string> digests_;
};

}  // namespace banyan::proxy
