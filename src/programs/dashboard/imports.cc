#include "programs/dashboard/imports.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "json/reader.h"
#include "operations/answers.h"
#include "programs/dashboard/core/operations.h"
#include "proxy_settings/nutcracker_file.h"
#include "topology/placement.h"

namespace banyan::dashboard {
namespace {

using json::member;
using resp::Value;

// The contents of a dump. Records are recognised by their members, wherever they occur, because
// their names depend on how Codis's store was dumped.
struct CodisDump {
  std::map<std::int64_t, std::vector<Address>> groups;  // the primary first
  std::map<std::int64_t, std::int64_t> slots;           // the group of each slot
  std::vector<Address> sentinels;
  std::string product, trouble;

  void read(const Value& value) {
    for (const Value& each : value.items) read(each);
    if (value.kind != Value::Kind::map) return;
    const Value &id = member(value, "id"), &servers = member(value, "servers");
    if (const std::string& name = member(value, "product_name").text; !name.empty()) product = name;
    if (const Value& group = member(value, "group_id"); !group.is_null()) {
      slots[id.integer] = group.integer;
      if (!member(member(value, "action"), "state").text.empty())
        trouble = fmt::format("slot {} is being migrated; let Codis finish the migration first",
                              id.integer);
    } else if (!servers.is_null()) {
      for (const Value& server : servers.items) {
        const std::string& text = server.text.empty() ? member(server, "server").text : server.text;
        const std::optional<Address> address = parse_address(text);
        if (!address) trouble = text + " is not a valid address";
        if (address) (id.is_null() ? sentinels : groups[id.integer]).push_back(*address);
      }
    }
  }
};

Result<Import> read_codis(Bytes text) {
  TRY(const Value document, json::read(text));
  CodisDump dump;
  dump.read(document);
  if (!dump.trouble.empty()) return fail(dump.trouble);
  if (dump.slots.size() != kCodisSlots)
    return fail(fmt::format(
        "the file has {} slots instead of 1024; check that it is a dump of Codis's configuration",
        dump.slots.size()));
  Import import;
  import.servers.slots = kCodisSlots;
  const bool has_sentinels = !dump.sentinels.empty() && !dump.product.empty();
  std::vector<std::int64_t> numbers;
  for (const auto& [number, servers] : dump.groups) {
    numbers.push_back(number);
    import.servers.origins.push_back(
        has_sentinels ? client::Origin{.servers = dump.sentinels,
                                       .sentinel_group = fmt::format("{}-{}", dump.product, number)}
                      : client::Origin{.servers = servers});
  }
  for (const auto& [slot, group] : dump.slots) {
    const auto found = std::ranges::find(numbers, group);
    if (found == numbers.end()) return fail(fmt::format("slot {} has no group", slot));
    import.owners.push_back(static_cast<std::uint32_t>(found - numbers.begin()));
  }
  return import;
}

Result<Import> read_twemproxy(Bytes text) {
  TRY(proxy::Settings settings, proxy::read_nutcracker_file(text));
  Import import;
  for (proxy::Pool& pool : settings.pools) {
    client::Deployment& servers = pool.servers;
    if (servers.is_cluster)
      return fail("pool " + pool.name + " is a cluster; give its URL instead of --import");
    if (import.servers.origins.empty()) import.servers.login = servers.login;
    if (import.servers.login.password != servers.login.password)
      return fail("the pools have different passwords; start one dashboard for each pool");
    for (client::Origin& origin : servers.origins)
      if (!origin.servers[0].host.empty()) import.servers.origins.push_back(std::move(origin));
  }
  if (import.servers.origins.empty())
    return fail("the file names no server with a host and a port");
  return import;
}

}  // namespace

Result<Import> read_import(Bytes name, Bytes text) {
  const bool is_yaml = name.ends_with(".yml") || name.ends_with(".yaml");
  return is_yaml ? read_twemproxy(text) : read_codis(text);
}

}  // namespace banyan::dashboard
