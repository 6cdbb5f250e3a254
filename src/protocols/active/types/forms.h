// What the rules of several types share (TypeRules in edit.h).
//
// Threads   See commands::Call.
#pragma once

#include "protocols/active/data.h"
#include "protocols/active/site_rules.h"
#include "resp/request_writer.h"

namespace banyan::active {

using commands::Call;
using Words = std::vector<std::string>;

inline Result<> run_handler(Call& call) { return call.spec.run(call); }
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
void log_emptying(Call& call);  // log_if_gone() for the key that the handler has logged
Result<> add_members(Call& call, const Rules&);
Result<> add_real(Call& call, const Rules&);  // logs the increment instead of the sum
void read_names(Edit& edit, Rest rest, const Write&);

}  // namespace banyan::active
