// What the steps need to know of a group, a single server and a cluster, and what these modes
// share.
//
// Vocabulary   Members are *settled* if each wanted one is up, has its role, is in step and is
//              known to the nodes that would promote it. A *ghost* is a server or a Sentinel that
//              the members still list although it is gone.
// Threads      None; pure functions.
#pragma once

#include <fmt/format.h>

#include "deploy/step.h"

namespace banyan::deploy {

using NextStep = std::optional<Step>;

struct Mode {
  // Gives the members their roles. Returns nothing if they are settled.
  NextStep (*join)(const View& view);
  // For settled members: changes voters, moves slots, removes leavers and forgets ghosts.
  NextStep (*reshape)(const View& view);
  // For settled members: moves the role of this primary to a replica, if it has one.
  NextStep (*hand_over)(const View& view, const Seen& primary);
  // The last steps, which are worth taking only when nothing else is left.
  NextStep (*finish)(const View& view);
  bool (*has_joined)(const View& view, const Seen& member);
};
Mode group_mode();
Mode single_mode();
Mode cluster_mode();

// Returns the members for which `holds` is true.
template <class Predicate>
std::vector<const Seen*> members_where(const View& view, Predicate holds) {
  std::vector<const Seen*> found;
  for (const Seen& member : view.members)
    if (std::invoke(holds, member)) found.push_back(&member);
  return found;
}

template <class Predicate>
const Seen* first_where(const View& view, Predicate holds) {
  const std::vector<const Seen*> found = members_where(view, holds);
  return found.empty() ? nullptr : found.front();
}

template <class... Arguments>
Step make_step(Step::Kind kind, fmt::format_string<Arguments...> text, Arguments&&... arguments) {
  return {.kind = kind, .text = fmt::format(text, std::forward<Arguments>(arguments)...)};
}

inline Step sending(std::string text, std::vector<Wire::Call> calls) {
  return {.kind = Step::Kind::send, .text = std::move(text), .calls = std::move(calls)};
}

Step removal_of(const Seen& member);
NextStep wait_for_absent(const View& view);
// Returns nothing if the replica has the data of the primary, and follows it closely.
NextStep wait_for_copy(const Seen& replica, const Seen& primary);
// A primary whose disk has failed is not waited for, because its remedy is to be replaced.
NextStep wait_for_writes(const Seen& primary);
bool has_failed_disk(const Seen& member);

}  // namespace banyan::deploy
