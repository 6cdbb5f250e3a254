// The routes that return counts, search results and elements as CSV.
#include <fmt/format.h>

#include <algorithm>
#include <memory>

#include "programs/dashboard/api_data.h"
#include "programs/dashboard/core/csv.h"
#include "programs/dashboard/core/key_reader.h"

namespace banyan::dashboard {
namespace {

using http::Status;

constexpr std::size_t kExportBytesMax = std::size_t{16} << 20U;
constexpr std::int64_t kExportPageElements = 1000;
constexpr const char* kTooMuch = "an export is limited to 16 MB";

void send_table(const Call& call, std::string table) {
  call.answer({.body = std::move(table),
               .type = "text/csv; charset=utf-8",
               .headers = "Content-Disposition: attachment\r\n"});
}

void export_tree(const Call& call) {
  const std::optional<Homes> homes = homes_for(call);
  if (!homes) return;
  const Census::Count& count = call.context.census.count_of(homes->database);
  const KeyWalks::Walk* walk = count.walk.get();
  if (walk == nullptr || walk->is_running() || !walk->error.empty() || !walk->memory_error.empty())
    return call.refuse(Status::conflict, "there is no complete count of the keys");
  if (!call.record("export", {{"of", "prefixes"}, {"db", homes->database}})) return;
  std::string table = "prefix,keys,bytes\r\n";
  std::vector<std::pair<std::string, const KeyTree::Branch*>> left = {{"", count.tree.find("")}};
  while (!left.empty()) {
    const auto [prefix, branch] = std::move(left.back());
    left.pop_back();
    table += fmt::format("{},{},{}\r\n", csv_cell(prefix), branch->keys,
                         walk->scope.weighs ? std::to_string(branch->bytes) : "");
    if (table.size() > kExportBytesMax) return call.refuse(Status::conflict, kTooMuch);
    for (auto child = branch->children.rbegin(); child != branch->children.rend(); ++child)
      left.emplace_back(prefix + child->first, &child->second);
  }
  send_table(call, std::move(table));
}

void export_found(const Call& call) {
  const Search* search = search_for(call);
  if (search == nullptr) return;
  const KeyWalks::Scope& scope = search->walk->scope;
  if (!call.record(
          "export",
          {{"of", "search"}, {"pattern", json::bytes(scope.pattern)}, {"db", scope.database}}))
    return;
  std::string table = "key\r\n";
  for (const std::string& name : search->names) table += csv_cell(name) + "\r\n";
  send_table(call, std::move(table));
}

// An entry of a stream has a line for each field.
Result<> append_page(std::string& table, const Page& page) {
  constexpr const char* kTooLong = "a value is too long to be exported here";
  if (page.type == "none") return fail("there is no such key");
  if (page.needs_confirmation) return fail(kTooLong);
  const bool may_be_empty = page.type == "string" || page.type == "stream";
  if (table.empty() && page.elements.empty() && page.next.empty() && !may_be_empty)
    return fail(fmt::format("this value of the type {} has no elements to export", page.type));
  if (table.empty()) table = page.type == "stream" ? "id,field,value\r\n" : "name,value\r\n";
  for (const Element& element : page.elements) {
    const std::string name = csv_cell(element.name);
    const std::vector<std::string>& fields = element.fields;
    for (std::size_t i = 0; i + 1 < fields.size(); i += 2)
      table += fmt::format("{},{},{}\r\n", name, csv_cell(fields[i]), csv_cell(fields[i + 1]));
    if (!fields.empty()) continue;
    const bool may_be_long = page.type == "string" || page.type == kDocumentType;
    if (element.length > std::min<std::int64_t>(std::ssize(element.value),
                                                may_be_long ? kStringBytesMax : kShownBytesMax))
      return fail(kTooLong);
    table += fmt::format("{},{}\r\n", name, csv_cell(element.value));
  }
  if (table.size() > kExportBytesMax) return fail(kTooMuch);
  return {};
}

void export_pages(const Call& call, const PageRequest& request,
                  const std::shared_ptr<std::string>& table) {
  read_page(call.context.caller, request, [call, request, table](const Result<Page>& page) {
    if (!page) return refuse_for_server(call, page.error());
    if (const Result<> appended = append_page(*table, *page); !appended)
      return call.refuse(Status::conflict, appended.error().describe());
    if (page->next.empty()) return send_table(call, std::move(*table));
    PageRequest next = request;
    next.from = page->next;
    export_pages(call, next, table);
  });
}

void export_key(const Call& call) {
  const std::optional<Home> home = home_for(call);
  const std::string key = call.text("key");
  if (home && call.record("export", {{"key", json::bytes(key)}, {"db", home->server.database}}))
    export_pages(call,
                 {.home = *home,
                  .key = key,
                  .is_careful = is_careful(call),
                  .elements_max = kExportPageElements},
                 std::make_shared<std::string>());
}

constexpr Field kExportedTree[] = {kDatabaseField};
constexpr Field kExportedSearch[] = {kSearchField};
constexpr Field kExportedKey[] = {kKeyField, kKeyGroupField, kDatabaseField, kCarefulField};

constexpr Route kExportRoutes[] = {
    {"POST", "/api/export/tree", Role::read, "Returns all prefixes of the last count as CSV.",
     kExportedTree, export_tree},
    {"POST", "/api/export/found", Role::read, "Returns the results of a search as CSV.",
     kExportedSearch, export_found},
    {"POST", "/api/export/key", Role::read, "Returns all elements of a key as CSV.", kExportedKey,
     export_key},
};

}  // namespace

std::span<const Route> export_routes() { return kExportRoutes; }

}  // namespace banyan::dashboard
