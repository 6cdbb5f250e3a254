// The table of the search commands. Those whose names begin with FT._ are sent by coordinators,
// except FT._LIST.
#include "dispatch/handlers.h"
#include "node/families.h"
#include "node/search/commands/handlers.h"
#include "node/search/search_driver.h"
#include "search/requests/replies.h"

namespace banyan::node {

using namespace commands;

namespace {

Result<> list_indexes(Call& call) {
  if (needs_coordinator(call)) return coordinate(call);
  search::write_names(call.reply, node_of(call).search().catalog_of(call.db.number()));
  return {};
}

Result<> list_aliases(Call& call) {
  if (needs_coordinator(call)) return coordinate(call);
  return search::write_aliases(call.reply, node_of(call).search().catalog_of(call.db.number()),
                               call.arg(1));
}

Result<> read_catalog(Call& call) {
  call.reply.bulk(node_of(call).search().catalog_of(call.db.number()).encode());
  return {};
}

Result<> use_cursor(Call& call) {
  return node_of(call).search().cursors().run(
      call.reply, call.words, user_name_of(call),
      dispatch::dispatcher_of(call).host().host_loop().now());
}

constexpr CommandSpec of_search(CommandSpec spec) {
  spec.group = Group::search;
  return spec;
}

constexpr CommandSpec query_of_index(CommandSpec spec) {
  spec.flags = Flag::readonly | Flag::shares_keys;
  spec.reads_any_key = always;
  return of_search(spec);
}

constexpr CommandSpec change_of_index(CommandSpec spec) {
  spec.flags = spec.flags | Flag::write | Flag::exclusive;
  if (spec.run == nullptr) spec.run = change_definitions;
  return of_search(spec);
}

constexpr CommandSpec kCursorSubcommands[] = {
    of_search({.name = "ft.cursor|del",
               .summary = "Closes a cursor of FT.AGGREGATE.",
               .complexity = "O(N) in the rows that are left.",
               .since = "8.0.0",
               .arity = exactly(4),
               .flags = Flag::readonly,
               .syntax = "index cursor",
               .run = use_cursor}),
    of_search({.name = "ft.cursor|read",
               .summary = "Returns the next rows of a cursor of FT.AGGREGATE.",
               .complexity = "O(N) in the rows returned.",
               .since = "8.0.0",
               .arity = at_least(4),
               .flags = Flag::readonly,
               .syntax = "index cursor [COUNT count]",
               .run = use_cursor}),
};

constexpr CommandSpec kTable[] = {
    of_search({.name = "ft._catalog",
               .summary = "Returns the definitions of all indexes to a coordinator.",
               .complexity = "O(N) in the indexes.",
               .since = "8.0.0",
               .arity = exactly(1),
               .flags = Flag::readonly,
               .run = read_catalog}),
    of_search({.name = "ft._list",
               .summary = "Returns the names of all indexes.",
               .complexity = "O(N) in the indexes.",
               .since = "8.0.0",
               .arity = exactly(1),
               .flags = Flag::readonly,
               .run = list_indexes}),
    change_of_index({.name = "ft._merge",
                     .summary = "Takes over the later definitions of another server.",
                     .complexity = "O(N) in the indexes.",
                     .since = "8.0.0",
                     .arity = at_least(2),
                     .syntax = "catalog [base [name [name ...]]]"}),
    query_of_index({.name = "ft._part",
                    .summary = "Answers a query for some slots, on behalf of a coordinator.",
                    .complexity = "That of the query.",
                    .since = "8.0.0",
                    .arity = at_least(4),
                    .syntax = "scope command index [arg [arg ...]]",
                    .run = run_query_part}),
    change_of_index({.name = "ft._purge",
                     .summary = "Deletes the keys of an index in some slots, for a coordinator.",
                     .complexity = "O(N) in the documents.",
                     .since = "8.0.0",
                     .arity = exactly(3),
                     .categories = Category::dangerous,
                     .syntax = "scope index",
                     .run = purge_part}),
    query_of_index({.name = "ft.aggregate",
                    .summary = "Groups, sorts and computes with the documents that match a query.",
                    .complexity = "O(N) in the matches, and O(N log N) to group or sort them.",
                    .since = "8.0.0",
                    .arity = at_least(3),
                    .syntax = "index query [step [step ...]]",
                    .run = run_query}),
    change_of_index({.name = "ft.aliasadd",
                     .summary = "Gives an index a further name.",
                     .complexity = "O(N) in the indexes.",
                     .since = "8.0.0",
                     .arity = exactly(3),
                     .syntax = "alias index"}),
    change_of_index({.name = "ft.aliasdel",
                     .summary = "Removes an alias.",
                     .complexity = "O(N) in the indexes.",
                     .since = "8.0.0",
                     .arity = exactly(2),
                     .syntax = "alias"}),
    of_search({.name = "ft.aliaslist",
               .summary = "Returns the aliases of an index.",
               .complexity = "O(N) in the indexes.",
               .since = "8.10.0",
               .arity = exactly(2),
               .flags = Flag::readonly,
               .syntax = "index",
               .run = list_aliases}),
    change_of_index({.name = "ft.aliasupdate",
                     .summary = "Points an alias to an index, whether or not the alias exists.",
                     .complexity = "O(N) in the indexes.",
                     .since = "8.0.0",
                     .arity = exactly(3),
                     .syntax = "alias index"}),
    change_of_index({.name = "ft.alter",
                     .summary = "Adds fields to an index.",
                     .complexity = "O(N) in the keys, in the background.",
                     .since = "8.0.0",
                     .arity = at_least(5),
                     .flags = Flag::deny_oom,
                     .syntax = "index SCHEMA ADD field type [option [option ...]]"}),
    change_of_index({.name = "ft.create",
                     .summary = "Creates an index of hashes or JSON documents.",
                     .complexity = "O(N) in the keys, in the background.",
                     .since = "8.0.0",
                     .arity = at_least(4),
                     .flags = Flag::deny_oom,
                     .syntax = "index [option [option ...]] SCHEMA field type [arg [arg ...]]"}),
    of_search({.name = "ft.cursor",
               .summary = "Contains the commands for the cursors of FT.AGGREGATE.",
               .complexity = "That of the subcommand.",
               .since = "8.0.0",
               .arity = at_least(2),
               .subcommands = kCursorSubcommands}),
    change_of_index({.name = "ft.drop",
                     .summary = "Deletes an index and, unless they are kept, its keys.",
                     .complexity = "O(N) in the deleted keys.",
                     .since = "8.0.0",
                     .arity = at_least(2),
                     .categories = Category::dangerous,
                     .syntax = "index [KEEPDOCS]",
                     .deprecated_since = "8.0.0",
                     .replaced_by = "`FT.DROPINDEX`"}),
    change_of_index({.name = "ft.dropindex",
                     .summary = "Deletes an index and, with DD, its keys.",
                     .complexity = "O(N) in the deleted keys.",
                     .since = "8.0.0",
                     .arity = at_least(2),
                     .categories = Category::dangerous,
                     .syntax = "index [DD]"}),
    query_of_index({.name = "ft.info",
                    .summary = "Returns the definition, the size and the progress of an index.",
                    .complexity = "O(N) in the fields.",
                    .since = "8.0.0",
                    .arity = exactly(2),
                    .syntax = "index",
                    .run = run_index_info}),
    query_of_index({.name = "ft.search",
                    .summary = "Returns the best documents that match a query, and their total.",
                    .complexity = "O(N) in the documents of the rarest part of the query.",
                    .since = "8.0.0",
                    .arity = at_least(3),
                    .syntax = "index query [option [option ...]]",
                    .run = run_query}),
};
static_assert(valid(kTable) && valid(kCursorSubcommands));

}  // namespace

Family search_commands() { return kTable; }

}  // namespace banyan::node
