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

Result<> list_from_catalog(Call& call) {
  if (needs_coordinator(call)) return coordinate(call);
  const search::Catalog& catalog = node_of(call).search().catalog_of(call.db.number());
  TRY_DO(search::check_listing(permit_of(call), catalog, call.words));
  return search::write_from_catalog(call.reply, catalog, call.words);
}

Result<> refuse_old_synonyms(Call&) {
  return search::fail_as_redis("No longer supported, use FT.SYNUPDATE");
}

// Version 0.4.0 refuses the argument, so a coordinator changes nothing that it could not merge.
Result<> read_catalog(Call& call) {
  if (call.size() > 2 || (call.size() == 2 && call.arg(1) != "2")) return fail(Errc::syntax);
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

constexpr Flag kOfSettings = Flag::admin | Flag::no_script | Flag::loading | Flag::stale;

constexpr CommandSpec kConfigSubcommands[] = {
    of_search({.name = "ft.config|get",
               .summary = "Returns one setting of search, or with * all of them.",
               .complexity = "O(N) in the settings.",
               .since = "8.0.0",
               .arity = exactly(3),
               .flags = kOfSettings,
               .syntax = "option",
               .run = get_search_settings}),
    of_search({.name = "ft.config|help",
               .summary = "Describes one setting of search, or all of them.",
               .complexity = "O(N) in the settings.",
               .since = "8.0.0",
               .arity = at_least(2),
               .flags = kOfSettings,
               .syntax = "[option]",
               .run = get_search_settings}),
    of_search({.name = "ft.config|set",
               .summary = "Changes a setting of search.",
               .complexity = "O(N) in the settings.",
               .since = "8.0.0",
               .arity = exactly(4),
               .flags = kOfSettings | Flag::ends_batch | Flag::main_worker,
               .syntax = "option value",
               .tips = "request_policy:all_nodes,response_policy:all_succeeded",
               .run = set_search_setting}),
};

constexpr CommandSpec kTable[] = {
    of_search({.name = "ft._catalog",
               .summary = "Returns the definitions of all indexes to a coordinator.",
               .complexity = "O(N) in the indexes.",
               .since = "8.0.0",
               .arity = at_least(1),
               .flags = Flag::readonly,
               .syntax = "[version]",
               .run = read_catalog}),
    of_search({.name = "ft._list",
               .summary = "Returns the names of all indexes.",
               .complexity = "O(N) in the indexes.",
               .since = "8.0.0",
               .arity = exactly(1),
               .flags = Flag::readonly,
               .run = list_from_catalog}),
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
    of_search({.name = "ft.add",
               .summary = "Stores a document as a hash.",
               .complexity = "O(N) in the fields.",
               .since = "8.0.0",
               .arity = at_least(4),
               .flags = Flag::write | Flag::deny_oom,
               .keys = {key_at(2, KeyFlag::rw | KeyFlag::access | KeyFlag::update)},
               .syntax =
                   "index key score:double [REPLACE] [PARTIAL] [NOCREATE] [LANGUAGE language] "
                   "[PAYLOAD payload] [IF condition] <fields: FIELDS <field value> ...>",
               .deprecated_since = "8.0.0",
               .replaced_by = "`HSET`",
               .run = add_document}),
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
               .run = list_from_catalog}),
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
    of_search({.name = "ft.config",
               .summary = "Contains the commands for the settings of search, by their old names.",
               .complexity = "That of the subcommand.",
               .since = "8.0.0",
               .arity = at_least(2),
               .subcommands = kConfigSubcommands}),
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
    of_search({.name = "ft.del",
               .summary = "Deletes the hash of a document.",
               .complexity = "O(N) in the fields.",
               .since = "8.0.0",
               .arity = at_least(3),
               .flags = Flag::write,
               .keys = {key_at(2, KeyFlag::rm | KeyFlag::erase)},
               .syntax = "index key [DD]",
               .deprecated_since = "8.0.0",
               .replaced_by = "`DEL`",
               .run = delete_document}),
    change_of_index({.name = "ft.dictadd",
                     .summary = "Adds words to a dictionary for FT.SPELLCHECK.",
                     .complexity = "O(N) in the words.",
                     .since = "8.0.0",
                     .arity = at_least(3),
                     .flags = Flag::deny_oom,
                     .syntax = "dictionary word [word ...]"}),
    change_of_index({.name = "ft.dictdel",
                     .summary = "Removes words from a dictionary.",
                     .complexity = "O(N) in the words.",
                     .since = "8.0.0",
                     .arity = at_least(3),
                     .syntax = "dictionary word [word ...]"}),
    of_search({.name = "ft.dictdump",
               .summary = "Returns the words of a dictionary.",
               .complexity = "O(N) in the words.",
               .since = "8.0.0",
               .arity = exactly(2),
               .flags = Flag::readonly,
               .syntax = "dictionary",
               .run = list_from_catalog}),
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
    query_of_index({.name = "ft.explain",
                    .summary = "Returns how a query is understood, as one text.",
                    .complexity = "O(N) in the parts of the query.",
                    .since = "8.0.0",
                    .arity = at_least(3),
                    .syntax = "index query [option [option ...]]",
                    .run = run_query}),
    query_of_index({.name = "ft.explaincli",
                    .summary = "Returns how a query is understood, line by line.",
                    .complexity = "O(N) in the parts of the query.",
                    .since = "8.0.0",
                    .arity = at_least(3),
                    .syntax = "index query [option [option ...]]",
                    .run = run_query}),
    of_search({.name = "ft.get",
               .summary = "Returns the fields of a document.",
               .complexity = "O(N) in the fields.",
               .since = "8.0.0",
               .arity = exactly(3),
               .flags = Flag::readonly,
               .keys = {key_at(2, KeyFlag::ro | KeyFlag::access)},
               .syntax = "index key",
               .deprecated_since = "8.0.0",
               .replaced_by = "`HGETALL`",
               .run = get_documents}),
    query_of_index(
        {.name = "ft.hybrid",
         .summary = "Combines the best matches of a text query with the nearest vectors.",
         .complexity = "That of its two queries.",
         .since = "8.4.0",
         .arity = at_least(2),
         .syntax = "index SEARCH query VSIM field vector [clause [clause ...]]",
         .run = run_query}),
    query_of_index({.name = "ft.info",
                    .summary = "Returns the definition, the size and the progress of an index.",
                    .complexity = "O(N) in the fields.",
                    .since = "8.0.0",
                    .arity = exactly(2),
                    .syntax = "index",
                    .run = run_index_info}),
    of_search({.name = "ft.mget",
               .summary = "Returns the fields of several documents.",
               .complexity = "O(N) in the fields.",
               .since = "8.0.0",
               .arity = at_least(3),
               .flags = Flag::readonly,
               .keys = {keys_from(2, KeyFlag::ro | KeyFlag::access)},
               .syntax = "index key [key ...]",
               .deprecated_since = "8.0.0",
               .replaced_by = "`HGETALL`",
               .run = get_documents}),
    query_of_index(
        {.name = "ft.profile",
         .summary = "Runs a query, and returns its reply together with its times.",
         .complexity = "That of the query.",
         .since = "8.0.0",
         .arity = at_least(5),
         .syntax = "index <command: SEARCH | AGGREGATE | HYBRID> [LIMITED] QUERY arg [arg ...]",
         .run = run_query}),
    of_search(
        {.name = "ft.safeadd",
         .summary = "Does the same as FT.ADD.",
         .complexity = "O(N) in the fields.",
         .since = "8.0.0",
         .arity = at_least(4),
         .flags = Flag::write | Flag::deny_oom,
         .keys = {key_at(2, KeyFlag::rw | KeyFlag::access | KeyFlag::update)},
         .syntax = "index key score:double [REPLACE] [PARTIAL] [NOCREATE] [LANGUAGE language] "
                   "[PAYLOAD payload] [IF condition] <fields: FIELDS <field value> ...>",
         .deprecated_since = "8.0.0",
         .replaced_by = "`HSET`",
         .run = add_document}),
    query_of_index({.name = "ft.search",
                    .summary = "Returns the best documents that match a query, and their total.",
                    .complexity = "O(N) in the documents of the rarest part of the query.",
                    .since = "8.0.0",
                    .arity = at_least(3),
                    .syntax = "index query [option [option ...]]",
                    .run = run_query}),
    query_of_index(
        {.name = "ft.spellcheck",
         .summary = "Proposes corrections for the words of a query that no document has.",
         .complexity = "O(N) in the words of the index.",
         .since = "8.0.0",
         .arity = at_least(3),
         .syntax = "index query [option [option ...]]",
         .run = run_query}),
    of_search({.name = "ft.synadd",
               .summary = "Returns an error, as in Redis.",
               .complexity = "O(1)",
               .since = "8.0.0",
               .arity = at_least(1),
               .flags = Flag::readonly,
               .deprecated_since = "8.0.0",
               .replaced_by = "`FT.SYNUPDATE`",
               .run = refuse_old_synonyms}),
    of_search({.name = "ft.syndump",
               .summary = "Returns the words that have synonyms, each with its groups.",
               .complexity = "O(N) in the synonyms.",
               .since = "8.0.0",
               .arity = exactly(2),
               .flags = Flag::readonly,
               .syntax = "index",
               .run = list_from_catalog}),
    change_of_index({.name = "ft.synupdate",
                     .summary = "Adds words to a group of synonyms.",
                     .complexity = "O(N) in the words.",
                     .since = "8.0.0",
                     .arity = at_least(4),
                     .flags = Flag::deny_oom,
                     .syntax = "index group [SKIPINITIALSCAN] word [word ...]"}),
    query_of_index({.name = "ft.tagvals",
                    .summary = "Returns the different values of a TAG field.",
                    .complexity = "O(N) in the values.",
                    .since = "8.0.0",
                    .arity = exactly(3),
                    .syntax = "index field",
                    .run = run_query}),
};
static_assert(valid(kTable) && valid(kCursorSubcommands) && valid(kConfigSubcommands));

}  // namespace

Family search_commands() { return kTable; }

}  // namespace banyan::node
