// The replies of the commands that list names and words instead of documents.
#include <ranges>

#include "search/requests/replies.h"
#include "search/schema/changes.h"

namespace banyan::search {
namespace {

void write_words(resp::ReplyWriter& reply, const std::vector<Bytes>& words) {
  reply.set(words.size());
  for (const Bytes word : words) reply.bulk(word);
}

void write_synonyms(resp::ReplyWriter& reply, const Catalog& catalog, const std::string& index) {
  std::vector<std::pair<Bytes, std::vector<Bytes>>> groups_of_words;
  catalog.word_lists().visit_from({true, index}, [&](const WordLists::Item& item, auto) {
    if (groups_of_words.empty() || groups_of_words.back().first != item.word)
      groups_of_words.push_back({item.word, {}});
    return groups_of_words.back().second.emplace_back(item.group), true;
  });
  reply.map(groups_of_words.size());
  for (const auto& [word, groups] : groups_of_words) {
    reply.bulk(word);
    reply.array(groups.size());
    for (const Bytes group : groups) reply.bulk(group);
  }
}

struct Misspelling {
  std::string word;
  std::vector<std::pair<double, std::string>> proposals =
      {};  // each with its negated share of the documents
};

// A word that any shard knows is correct.
std::vector<Misspelling> collect_misspellings(Found found) {
  std::vector<Misspelling> all;
  std::map<std::string, std::size_t> numbers;
  double documents = 1;
  for (Row row; found.rows.size() != 0;) {
    found.rows.pop(row);
    const Value &word = cell(row, 0), &proposal = cell(row, 1);
    const double count = cell(row, 2).number;
    if (!word.has_content()) {
      documents = std::max(count, 1.0);
    } else if (!proposal.has_content() && count == 0) {
      numbers.emplace(word.text, all.size());
      all.push_back({word.text});
    } else if (const auto number = numbers.find(word.text); number != numbers.end()) {
      all[number->second].proposals.emplace_back(-count / documents, proposal.text);
    }
  }
  for (Misspelling& each : all) std::ranges::sort(each.proposals);
  return all;
}

void write_misspellings(resp::ReplyWriter& reply, const std::vector<Misspelling>& all) {
  const bool has_maps = reply.protocol() == resp::Protocol::resp3;
  has_maps ? (reply.map(1), reply.simple("results"), reply.map(all.size()))
           : reply.array(all.size());
  for (const auto& [word, proposals] : all) {
    if (!has_maps) reply.array(3), reply.simple("TERM");
    reply.bulk(word);
    reply.array(proposals.size());
    for (const auto& [share, proposal] : proposals)
      has_maps ? (reply.map(1), reply.bulk(proposal), reply.real(std::abs(share)))
               : (reply.array(2), reply.real(std::abs(share)), reply.bulk(proposal));
  }
}

}  // namespace

void write_listing(resp::ReplyWriter& reply, const Request& request, Found found) {
  if (request.command == Request::Command::spelling)
    return write_misspellings(reply, collect_misspellings(std::move(found)));
  Row row;
  if (request.command == Request::Command::tag_values) {
    reply.set(found.rows.size());
    while (found.rows.size() != 0) found.rows.pop(row), reply.bulk(cell(row, 0).text);
    return;
  }
  if (found.rows.size() != 0) found.rows.pop(row);
  const Bytes text = cell(row, 0).text;
  if (!request.has_lines) return reply.bulk(text);
  reply.array(static_cast<std::size_t>(std::ranges::distance(std::views::split(text, '\n'))));
  for (const auto line : std::views::split(text, '\n')) reply.bulk(Bytes(line.begin(), line.end()));
}

bool lists_catalog(Bytes command) {
  return std::ranges::any_of(
      std::array<Bytes, 5>{"FT._LIST", "FT.SYNADD", "FT.ALIASLIST", "FT.SYNDUMP", "FT.DICTDUMP"},
      [command](Bytes name) { return equals_ignoring_case(name, command); });
}

Result<> write_from_catalog(resp::ReplyWriter& reply, const Catalog& catalog,
                            std::span<const Bytes> words) {
  if (equals_ignoring_case(words[0], "FT.SYNADD"))
    return fail_as_redis("No longer supported, use FT.SYNUPDATE");
  std::vector<Bytes> names;
  if (equals_ignoring_case(words[0], "FT.SYNDUMP")) {
    const Catalog::Named* const index = catalog.find_index(words[1]);
    if (index == nullptr) return index_not_found(words[1]);
    return write_synonyms(reply, catalog, index->first), Result<>();
  }
  if (equals_ignoring_case(words[0], "FT.DICTDUMP")) {
    catalog.word_lists().visit_from(
        {false, std::string(words[1])},
        [&](const WordLists::Item& item, auto) { return names.emplace_back(item.word), true; });
    return write_words(reply, names), Result<>();
  }
  const Catalog::Entry* const index = words.size() > 1 ? catalog.find(words[1]) : nullptr;
  if (words.size() > 1 && (index == nullptr || index->definition == nullptr))
    return index_not_found(words[1]);
  for (const auto& [name, entry] : catalog.entries())
    if (words.size() > 1 ? entry.target == words[1] : entry.definition != nullptr)
      names.emplace_back(name);
  return write_words(reply, names), Result<>();
}

}  // namespace banyan::search
