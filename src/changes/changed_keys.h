// Which keys a command of the stream changes, and on which keys its result depends.
//
// Threads   None; pure functions.
#pragma once

#include <compare>
#include <string>
#include <vector>

#include "changes/change.h"

namespace banyan::changes {

template <class Text>
struct KeyIn {
  std::int64_t database = 0;
  Text key;
  auto operator<=>(const KeyIn&) const = default;
};
using Key = KeyIn<std::string>;
using KeyView = KeyIn<Bytes>;

inline KeyView view_of(const Key& key) { return {key.database, key.key}; }
inline KeyView view_of(const KeyView& key) { return key; }
inline Key copy_of(const KeyView& key) { return {key.database, std::string(key.key)}; }

// For containers of Key that are searched with a KeyView.
struct KeyOrder {
  using is_transparent = void;
  bool operator()(const auto& a, const auto& b) const { return view_of(a) < view_of(b); }
};

// One object can analyse many commands, and reuses its memory for them.
class KeyUse {
 public:
  void analyse(const Command& command);

  Bytes name;  // in lower case; empty if the command is unknown
  // Empty if the command is unknown or, like FLUSHALL, has no keys.
  std::vector<KeyView> changed;
  // The earlier values of these keys can affect every changed key.
  std::vector<KeyView> inputs;
  // The earlier value of this key affects only itself, as with the destination of LMOVE.
  std::optional<KeyView> extended;
  // The fields of the first input whose earlier values matter.
  std::span<const Bytes> fields;
  bool reads_by_pattern = false;  // any key can be an input, as with SORT ... BY
  bool sets_expiry = false, sets_field_expiry = false;

 private:
  void find_inputs(const Command& command);
  void find_expiries(std::span<const Bytes> words);

  std::vector<std::size_t> places_;
};

std::vector<KeyView> changed_keys(const Command& command);

}  // namespace banyan::changes
