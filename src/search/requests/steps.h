// Steps: parses the steps of FT.AGGREGATE, which may also follow the two searches of FT.HYBRID.
//
// Vocabulary   A *property* is a name for a slot of the rows. It is *hidden* if steps can use it
//              although the reply does not show it.
// Threads      None.
#pragma once

#include "search/requests/options.h"

namespace banyan::search {

class Steps {
 public:
  Steps(Request& request, const Definition* definition)
      : request_(request), definition_(definition) {}

  // The rows of FT.HYBRID begin with the slots of fusion.h, and their properties need their '@'.
  void begin_with_fused_rows();
  // Shows one of those slots under this name.
  Result<> name_slot(Bytes name, std::size_t slot);
  Result<> add_load(Bytes name, Load load);

  // Returns false if the next word does not begin a step.
  Result<bool> parse_step(Arguments& arguments);
  // Must follow the last step.
  void finish();

  // As in Redis, all SORTBY and LIMIT steps between two groupings form one stage.
  Stage& arrangement();
  bool is_grouped() const { return is_grouped_; }

  // The table of the steps calls these.
  Result<> parse_load(Arguments& arguments);
  Result<> parse_formula(Arguments& arguments, Stage::Kind kind);
  Result<> parse_group(Arguments& arguments);
  Result<> parse_sort(Arguments& arguments);
  Result<> parse_limit(Arguments& arguments);
  Result<> parse_cursor(Arguments& arguments);

 private:
  const Column* find_property(Bytes name) const;
  std::size_t column_for(Bytes name);
  Result<std::size_t> slot_of(Bytes name, bool is_in_formula = false);
  // `step` is for the error if the name lacks a prefix that it needs.
  Result<Bytes> bare_name(Bytes word, Bytes step) const;
  Result<std::size_t> slot_of_word(Bytes word, Bytes step);
  Result<std::vector<SortKey>> parse_sort_keys(Arguments& arguments);
  // These two are in reductions.cc.
  Result<Reduction> parse_reduction(Bytes name, std::span<const Bytes> words);
  Result<> parse_collection(Reduction& reduction, Arguments& operands);

  Request& request_;
  const Definition* const definition_;
  std::vector<Column> hidden_;
  std::set<std::size_t> used_;  // the slots that a step before the first grouping reads
  std::size_t next_slot_ = 0;
  bool is_fused_ = false, shows_defaults_ = false, is_grouped_ = false, has_everything_ = false;
  std::optional<std::size_t> arrangement_;  // its number among the stages
};

}  // namespace banyan::search
