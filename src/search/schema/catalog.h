// Catalog: the indexes and aliases of one database, in a form that any two copies can merge.
//
// How it works  Each name has a version, and of two entries the one with the higher version wins.
//               A name that was dropped keeps an entry without content, so that a server which has
//               missed the drop cannot bring the index back. Shards, replicas and active sites thus
//               agree once they have seen the same entries, in whatever order.
// Vocabulary    A *change* is a catalog that has only the entries which a command has altered.
// Layout        resp::kCatalogMark, and then for each entry its name, its version and its words
//               (base/packing.h). The words are none, ALIAS and a name, or INDEX and the arguments
//               of FT.CREATE.
// Threads       None; a value. Definitions are shared and never change.
#pragma once

#include <map>
#include <memory>

#include "base/time.h"
#include "search/schema/definition.h"

namespace banyan::search {

inline constexpr std::size_t kNamesMax = 10000;
// Older drops are forgotten.
inline constexpr std::size_t kDroppedNamesMax = 1000;

class Catalog {
 public:
  struct Entry {
    std::uint64_t version = 0;
    std::shared_ptr<const Definition> definition = {};  // null unless it is an index
    std::optional<std::string> target = {};             // of an alias
    std::string packed_words = {};

    bool is_dropped() const { return definition == nullptr && !target; }
    bool is_later_than(const Entry& other) const {
      return std::tie(version, packed_words) > std::tie(other.version, other.packed_words);
    }
  };
  using Entries = std::map<std::string, Entry, std::less<>>;
  using Named = Entries::value_type;

  static Result<Catalog> decode(Bytes bytes);
  std::string encode() const;

  const Entries& entries() const { return entries_; }
  bool is_empty() const { return entries_.empty(); }
  // Returns the index with this name or alias, or null.
  const Named* find_index(Bytes name) const;
  // Returns only the entries that find_index() would look at.
  Catalog about(Bytes name) const;
  // Returns the entries that `other` lacks, or has in an earlier version.
  Catalog later_than(const Catalog& other) const;

  void merge(const Catalog& other);
  // These add an entry that replaces the one in `base`. A new index or alias gets at least the time
  // as its version, so that it also replaces the entries of servers that `base` does not know.
  void define(const Catalog& base, Bytes name, Definition definition, UnixMs now);
  void point(const Catalog& base, Bytes alias, Bytes index, UnixMs now);
  void drop(const Catalog& base, Bytes name);

 private:
  void put(const Catalog& base, Bytes name, Entry entry, const Words& words);
  void forget_old_drops();

  Entries entries_;
};

}  // namespace banyan::search
