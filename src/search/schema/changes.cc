#include "search/schema/changes.h"

#include <fmt/core.h>

#include "resp/index_writes.h"

namespace banyan::search {
namespace {

class ChangePlanner {
 public:
  ChangePlanner(const Catalog& catalog, std::span<const Bytes> words, UnixMs now, bool is_replayed)
      : catalog_(catalog),
        command_(resp::index_command_of(words)),
        arguments_(words.subspan(1)),
        now_(now),
        is_replayed_(is_replayed) {}

  Result<Change> plan() {
    TRY(name_, arguments_.text());
    TRY_DO(dispatch());
    return std::move(change_);
  }

  std::size_t unread_items = 0;

 private:
  Result<> dispatch() {
    if (command_ == "ft._merge") return merge();
    if (command_ == "ft.create") return create();
    if (command_ == "ft.aliasdel") return delete_alias();
    if (command_ == "ft.aliasadd" || command_ == "ft.aliasupdate") return point_alias();
    if (command_.starts_with("ft.dict")) return list_words({.list = std::string(name_)});
    const Catalog::Named* const index = catalog_.find_index(name_);
    if (command_ == "ft.synupdate")
      return index != nullptr ? add_synonyms(index->first) : conflict(index_not_found(name_));
    if (index == nullptr) return conflict(unknown_index());
    return command_ == "ft.alter" ? alter(*index) : drop(*index);
  }

  Result<> conflict(std::unexpected<Error> error) const {
    return is_replayed_ ? Result<>() : std::move(error);
  }
  const Catalog::Entry& present() const {
    static const Catalog::Entry none;
    const Catalog::Entry* const found = catalog_.find(name_);
    return found != nullptr ? *found : none;
  }
  Result<> check_room() const {
    const auto is_used = [](const Catalog::Named& each) { return !each.second.is_dropped(); };
    if (is_replayed_ ||
        std::cmp_less(std::ranges::count_if(catalog_.entries(), is_used), kNamesMax))
      return {};
    return fail(fmt::format("a database may have at most {} indexes and aliases", kNamesMax));
  }

  // A repeated request finds its own entries, which are no conflict.
  Result<> merge() {
    TRY(const Catalog entries, Catalog::decode(name_));
    change_.entries = entries.later_than(catalog_);
    const Bytes encoded_base = arguments_.text().value_or("");
    if (encoded_base.empty()) return {};
    TRY(const Catalog base, Catalog::decode(encoded_base));
    const Catalog news = catalog_.without_word_lists().later_than(base);
    for (const auto& [name, entry] : entries.entries())
      if (const auto ours = news.entries().find(name);
          ours != news.entries().end() &&
          (ours->second.is_later_than(entry) || entry.is_later_than(ours->second)))
        return fail(Errc::custom, std::string(kChangedMeanwhile));
    return {};
  }

  Result<> create() {
    if (catalog_.find_index(name_) != nullptr)
      return conflict(fail_as_redis("Index already exists"));
    TRY_DO(check_room());
    TRY(Definition definition, parse_definition(arguments_));
    drop_aliases_of(name_);  // another site may have added them while the index was dropped here
    change_.entries.define(catalog_, name_, std::move(definition), now_);
    return {};
  }

  Result<> alter(const Catalog::Named& index) {
    (void)arguments_.take("SKIPINITIALSCAN");  // an index has each field of all its keys
    if (!arguments_.take("SCHEMA") || !arguments_.take("ADD"))
      return fail("FT.ALTER needs SCHEMA ADD, followed by fields");
    Definition definition = *index.second.definition;
    Definition added{.is_json = definition.is_json};
    TRY_DO(add_fields(added, arguments_));
    for (const Field& field : added.fields) {
      if (definition.find(field.name) != nullptr)
        return conflict(fail_as_redis(fmt::format("Duplicate field in schema - {}", field.name)));
      definition.fields.push_back(field);
    }
    if (definition.fields.size() > kFieldsMax)
      return fail(fmt::format("an index may have at most {} fields", kFieldsMax));
    change_.entries.alter(catalog_, index.first, definition, now_);
    return {};
  }

  // The older FT.DROP deletes the keys unless it is told not to. Libraries send an empty word in
  // the place of an option.
  Result<> drop(const Catalog::Named& index) {
    bool purges = command_ == "ft.drop";
    if (const auto option = arguments_.take_any({"DD", "KEEPDOCS", "_FORCEKEEPDOCS", ""}))
      purges = *option == "DD" || (purges && option->empty());
    if (!arguments_.is_at_end()) return arguments_.unknown();
    if (purges) change_.purged = index.first;
    change_.entries.drop(catalog_, index.first, now_);
    drop_aliases_of(index.first);
    return {};
  }

  void drop_aliases_of(Bytes index) {
    for (const auto& [name, entry] : catalog_.entries())
      if (entry.target == index) change_.entries.drop(catalog_, name, now_);
  }

  Result<> point_alias() {
    TRY(const Bytes target, arguments_.text());
    const Catalog::Named* const index = catalog_.find_index(target);
    if (index == nullptr || index->first != target)
      return conflict(fail_as_redis("Unknown index name (or name is an alias itself)"));
    if (present().definition != nullptr)
      return conflict(fail_as_redis("Alias conflicts with an existing index name"));
    if (catalog_.find_index(name_) != nullptr && command_ == "ft.aliasadd")
      return conflict(fail_as_redis("Alias already exists"));
    if (!present().target) TRY_DO(check_room());
    change_.entries.point(catalog_, name_, target, now_);
    return {};
  }

  Result<> delete_alias() {
    if (!present().target) return conflict(fail_as_redis("Alias does not exist"));
    change_.entries.drop(catalog_, name_, now_);
    return {};
  }

  // Queries look the synonyms up, so they apply to all keys at once, and there is no scan to skip.
  Result<> add_synonyms(const std::string& index) {
    TRY(const Bytes group, arguments_.text());
    (void)arguments_.take("SKIPINITIALSCAN");
    return list_words({.is_synonym = true, .list = index, .group = std::string(group)});
  }

  Result<> list_words(WordLists::Item item) {
    const bool adds = command_ != "ft.dictdel";
    if (adds && !is_replayed_ &&
        catalog_.word_lists().items().size() + unread_items + arguments_.rest().size() >
            kListedItemsMax)
      return fail(fmt::format("a database may have at most {} synonyms and words of dictionaries",
                              kListedItemsMax));
    std::int64_t count = 0;
    for (const Bytes word : arguments_.rest()) {
      item.word = item.is_synonym ? folded(word) : std::string(word);
      if (!word.empty() && change_.entries.list(catalog_, item, adds, now_)) ++count;
    }
    if (!item.is_synonym) change_.count = count;
    return {};
  }

  const Catalog& catalog_;
  const Bytes command_;
  Arguments arguments_;
  const UnixMs now_;
  const bool is_replayed_;
  Bytes name_;
  Change change_;
};

}  // namespace

Result<Change> plan_change(const Catalog& catalog, std::span<const Bytes> words, UnixMs now,
                           std::size_t unread_items) {
  ChangePlanner planner(catalog, words, now, false);
  planner.unread_items = unread_items;
  return planner.plan();
}

// The time is left out of the versions, so that all who replay the command get the same entries.
Result<Catalog> plan_replayed_change(const Catalog& catalog, std::span<const Bytes> words) {
  TRY(Change change, ChangePlanner(catalog, words, 0, true).plan());
  return std::move(change.entries);
}

Result<> Catalogs::replay(std::uint64_t database, std::span<const Bytes> words) {
  Catalog& catalog = by_database[database];
  TRY(const Catalog change, plan_replayed_change(catalog, words));
  catalog.merge(change);
  return {};
}

}  // namespace banyan::search
