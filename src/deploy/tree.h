// A description as it was written, in YAML or in JSON, and the means to read its keys.
//
// Vocabulary   The *path* of a value is the keys that lead to it, such as "backup.keep".
// Threads      None; values.
// Failure      Keys remembers the first mistake, with its line and path, and ignores later ones. So
//              a caller reads all keys and then asks once whether that worked.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "resp/value.h"

namespace banyan::deploy {

struct Tree {
  enum class Kind : std::uint8_t { nothing, text, list, map };
  Kind kind = Kind::nothing;
  std::string key = {};  // its key in the enclosing map
  std::string text = {};
  std::vector<Tree> items = {};
  int line = 0;  // 0: it did not come from a file
};

// Numbers and truth values become texts, as they are in YAML.
Tree tree_of(const resp::Value& json);

class Keys {
 public:
  using Names = std::vector<Bytes>;

  // A key that is not among `known` is a mistake. `error` must outlive this object.
  Keys(const Tree& map, const Names& known, std::optional<Error>& error, std::string path = "");

  // Each of these returns null or leaves `into` as it is if the key is absent.
  const Tree* find(Bytes key) const;
  void text(Bytes key, std::string& into) const;
  void required_text(Bytes key, std::string& into) const;
  void number(Bytes key, int& into, int least, int most) const;
  // Returns the position of the value among the choices, or 0 if the key is absent.
  std::size_t choice(Bytes key, const Names& choices) const;
  // The keys of a value that must be a map.
  std::optional<Keys> section(Bytes key, const Names& known) const;
  // The entries of a map whose keys the user chooses. Their values must be texts.
  std::vector<const Tree*> entries(Bytes key) const;

  void refuse(Bytes key, Bytes why) const;
  void refuse(const Tree& value, Bytes path, Bytes why) const;
  std::optional<Error>& error() const { return error_; }

 private:
  bool is_text(const Tree& value, Bytes path) const;

  const Tree& map_;
  std::optional<Error>& error_;
  const std::string prefix_;  // the path of the map and a dot
};

// Returns a question such as "Did you mean shards?" after a blank, or nothing if no name is close.
std::string suggestion(Bytes word, const Keys::Names& names);

}  // namespace banyan::deploy
