// Catalog: the indexes, aliases and lists of words of one database, in a form that any two copies
// can merge.
//
// How it works  Each name has a version, which is the time of its last change, and of two entries
//               the one with the higher version wins. Only concurrent FT.ALTERs are united
//               (alterations.h). A name that was dropped keeps an entry without content, so that a
//               server which has missed the drop cannot bring the index back. Shards, replicas and
//               active sites thus agree once they have seen the same entries, in whatever order.
// Vocabulary    A *change* is a catalog that has only the entries which a command has altered.
// Invariants    A union of two entries is later than both, unless it equals one of them. The
//               synonyms of a name are later than its last creation or drop, which thus removes the
//               earlier ones.
// Layout        resp::kCatalogMark, and then for each entry its name, its version and its words
//               (base/packing.h). The words are none, ALIAS and a name, or INDEX and the arguments
//               of FT.CREATE. A second entry with the same name is the one that the first replaced.
//               The items of word_lists.h follow in the same form, with the words SYNONYM or WORD
//               and their texts. A deleted word is written as a dropped name with a special prefix.
// Threads       None; a value. Definitions are shared and never change.
#pragma once

#include <functional>
#include <map>
#include <memory>

#include "base/time.h"
#include "search/schema/alterations.h"
#include "search/schema/word_lists.h"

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
    std::shared_ptr<const Alterations> alterations = {};  // null unless FT.ALTER made the entry
    // What its author held, or null if that is unknown. It has no effect on merges (losses.h).
    std::shared_ptr<const Entry> replaced = {};

    std::uint64_t birth() const { return alterations != nullptr ? alterations->since() : version; }
    bool is_dropped() const { return definition == nullptr && !target; }
    bool is_later_than(const Entry& other) const {
      return std::tie(version, packed_words) > std::tie(other.version, other.packed_words);
    }
  };
  using Entries = std::map<std::string, Entry, std::less<>>;
  using Named = Entries::value_type;

  // With a filter, only the items for which it returns true are read.
  using ItemFilter = std::function<bool(bool is_synonym, Bytes list, Bytes word)>;
  static Result<Catalog> decode(Bytes bytes, const ItemFilter& is_wanted = nullptr);
  std::string encode(bool with_replaced = false) const;

  const Entries& entries() const { return entries_; }
  const WordLists& word_lists() const { return word_lists_; }
  bool is_empty() const { return entries_.empty() && word_lists_.items().empty(); }
  Catalog without_word_lists() const;
  const Entry* find(Bytes name) const;  // null if the name has none
  // Returns the index with this name or alias, or null.
  const Named* find_index(Bytes name) const;
  // Encodes only the entries that find_index() would look at, and the digest of their synonyms.
  std::string encode_about(Bytes name) const;
  // Returns the entries that `other` would get if it merged this catalog.
  Catalog later_than(const Catalog& other) const;

  void merge(const Catalog& other);
  // These add an entry that replaces the one in `base`. Its version is at least the time, so that
  // it also replaces the earlier entries of servers that `base` does not know.
  void define(const Catalog& base, Bytes name, Definition definition, UnixMs now);
  void alter(const Catalog& base, Bytes name, const Definition& altered, UnixMs now);
  void point(const Catalog& base, Bytes alias, Bytes index, UnixMs now);
  void drop(const Catalog& base, Bytes name, UnixMs now);
  // Returns false if `base` has the item in that state already.
  bool list(const Catalog& base, const WordLists::Item& item, bool is_present, UnixMs now);
  // Records that the entries replace those of `base`.
  void set_replaced(const Catalog& base);

 private:
  std::uint64_t next_version(Bytes name, UnixMs now) const;
  void forget_old_drops();

  Entries entries_;
  WordLists word_lists_;
};

}  // namespace banyan::search
