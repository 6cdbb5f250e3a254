// TypeRules: how sites merge one type of value. Each file of types/ has the rules of its types, and
// type_rules.cc has what they share, and the commands for keys of any type.
//
// Vocabulary   The *form* of a command runs it for a client, and logs its effect so that it can be
//              merged. The *reader* fills in the Edit of a logged write.
// Threads      See commands::Call.
#pragma once

#include "data/vector_sets/form.h"
#include "protocols/active/data.h"
#include "protocols/active/site_rules.h"
#include "resp/request_writer.h"

namespace banyan::active {

using commands::Call;
using Action = Edit::Action;
using Words = std::vector<std::string>;
using Rest = std::span<const Bytes>;  // the words after the key

struct Rule {
  Bytes names;                   // of the commands, separated by spaces
  Rules::Form form = nullptr;    // null if they are logged as on any primary
  Action action = Action::none;  // none if the log has only other commands in their place
  std::size_t words_min = 3;
  void (*reader)(Edit&, Rest, const Write&) = nullptr;  // the Edit has one cell without a name
  Change change = Change::other;
};

struct TypeRules {
  Type type;
  std::span<const Rule> commands;
  // The commands of edit.h, without their key. "name" and "value" stand for those of the cell.
  Bytes put{}, remove = "DEL", add{}, add_real{};
  std::string (*repair)(const store::Entry& entry, Bytes cell) = nullptr;
  Command (*special_put)(Bytes key, Bytes value) = nullptr;  // for a type without `put`
};
extern const TypeRules kStringRules, kHashRules, kSetRules, kSortedSetRules, kListRules,
    kStreamRules, kFilterRules, kDocumentRules, kVectorSetRules;

struct FoundRule {
  const Rule* rule = nullptr;
  Type type = Type::string;
};
FoundRule find_rule(Bytes command);  // the name must be in lower case

inline Result<> run_handler(Call& call) { return call.spec.run(call); }
bool has_word(const Call& call, std::size_t from, Bytes word);
// Runs the handler, and returns true if it has changed any data.
Result<bool> changes(Call& call);
void log(Call& call, const Words& words);
void log_instead(Call& call, const Words& words);  // discards what the handler has logged
// The commands that the handler wants to be logged, and the last of them.
std::vector<Words> all_logged(const Call& call);
Words logged(const Call& call);
// Logs a DEL if the key has become empty. Other sites may have further elements, but those that
// this site had are gone, together with the deadline.
void log_if_gone(Call& call, Bytes key);
void log_whole(Call& call, unsigned database, const store::Key& key);

// The forms and the reader that several types use.
template <void (*kLog)(Call&)>
Result<> if_changed(Call& call, const Rules&) {
  TRY(const bool has_changed, changes(call));
  if (has_changed) kLog(call);
  return {};
}
Result<> shrink(Call& call, const Rules&);
Result<> add_members(Call& call, const Rules&);
Result<> add_real(Call& call, const Rules&);       // logs the increment instead of the sum
Result<> write_whole(Call& call, const Rules&);    // logs the resulting values of the keys
Result<> write_at_home(Call& call, const Rules&);  // for all write commands without a rule
void read_names(Edit& edit, Rest rest, const Write&);

// For vector sets: the form in the value of a cell, and a put that returns the removals it has
// cost.
vector_sets::Form form_in(Bytes value);
std::string put_element(unsigned database, Bytes key, const Edit::Cell& cell, Block& out);

}  // namespace banyan::active
