// Alterations: the record of an index's fields that lets concurrent FT.ALTERs be united.
//
// How it works  The changes of a name are ordered by their versions. The index has the fields of
//               all FT.ALTERs since the last change of another kind, or since the last FT.ALTER of
//               an index with other options. Of the fields with one name, the one that was added
//               last counts. The others stay in the record, because that one may yet lose.
// Layout        words() are options of FT.CREATE that have no effect. Of two entries with the same
//               version, the one with the greater words is the later. The words therefore begin
//               with numbers that make a union greater than its parts.
// Threads       None; a value.
#pragma once

#include <map>

#include "search/schema/definition.h"

namespace banyan::search {

class Alterations {
 public:
  // Begins the record of an index that was defined in this version.
  Alterations(const Definition& created, std::uint64_t version);
  // Reads words() and the definition that follows them.
  static Result<Alterations> parse(Arguments& arguments, std::uint64_t version);
  Words words() const;
  std::uint64_t since() const { return since_; }
  const Definition& definition() const { return definition_; }

  // Records an FT.ALTER whose result is `altered`.
  void alter(const Definition& altered, std::uint64_t version);
  // Takes in another change, which is not later. `other` is null unless it was an FT.ALTER.
  void absorb(const Alterations* other, std::uint64_t version);

 private:
  struct Addition {
    std::uint64_t version, place;
    Words field;
    auto operator<=>(const Addition&) const = default;
  };
  void add_fields_from(std::size_t first);
  Result<> choose_fields();
  // Orders indexes with different options that were altered in the same version.
  std::uint64_t rank() const;

  Definition definition_;
  std::uint64_t since_, version_;
  // Each field has the version of the last change that included it, from since_ to version_.
  std::map<Addition, std::uint64_t> fields_;
};

}  // namespace banyan::search
