#include "programs/backup/restoring/target_questions.h"

#include "base/amounts.h"
#include "base/number.h"
#include "resp/info_text.h"

namespace banyan::backup {
namespace {

std::string subject_text(Bytes kind, Bytes name) {
  return fmt::format("{} {}", kind, resp::quoted(name.substr(0, 100)));
}

// Most often all keys exist, or none does, and then a single command tells.
std::optional<Presence> find_all_at_once(Servers& servers, std::span<const changes::Key> keys) {
  if (keys.empty() || servers.deployment().has_slots()) return std::nullopt;
  std::vector<Bytes> words{"EXISTS"};
  for (const changes::Key& key : keys) {
    if (key.database != keys.front().database) return std::nullopt;
    words.emplace_back(key.key);
  }
  const Servers::Answer answer =
      servers.send_one({keys.front(), changes::Questions().add(words), true});
  const std::int64_t found = answer.error().empty() ? answer.replies->front().integer : -1;
  if (found != 0 && found != std::ssize(keys)) return std::nullopt;
  return Presence{.exists = found != 0, .server = answer.server};
}

std::string unmet_site_in(Bytes info) {
  if (resp::info_field(info, "active_confirmed") != "0") return "";
  for (const auto& [name, peer] : resp::info_fields(info))
    if (const Bytes state = resp::info_item(peer, "state");
        resp::info_index(name, "active_peer") && state != "online" && state != "indirect" &&
        state != "forgotten")
      return std::string(resp::info_item(peer, "name"));
  return "";
}

std::unexpected<Error> no_room(Bytes address, const PrimaryState& state, Bytes setting,
                               std::uint64_t room, std::uint64_t need) {
  return fail(fmt::format(
      "{0} has {1} left below its {2}, and the keys need about {3}, so it would {4}; raise its "
      "{2}, or select fewer keys with --key{5}",
      address, memory_text(room), setting, memory_text(need),
      state.evicts ? "evict keys" : "refuse writes with OOM",
      state.evicts ? ", or add --allow-eviction" : ""));
}

}  // namespace

Result<PrimaryStates> read_primaries(Servers& servers) {
  TRY(const Servers::Answers answers, servers.ask_each_primary({"INFO"}));
  PrimaryStates primaries;
  for (const Servers::Answer& answer : answers) {
    const Bytes info = answer.replies ? Bytes(answer.replies->front().text) : "";
    const auto number = [&](Bytes name) {
      return parse_unsigned(resp::info_field(info, name)).value_or(0);
    };
    PrimaryState& state = primaries[answer.server.to_string()];
    if (resp::info_field(info, "maxmemory").empty()) {
      // A proxy answers INFO itself, but passes this question on to a server.
      if (const Result<resp::Value> status = servers.ask({"ACTIVE", "STATUS"}))
        state.unmet_site = unmet_site_in(status->text);
      continue;
    }
    state = {.is_known = true,
             .run_id = std::string(resp::info_field(info, "run_id")),
             .is_replica = resp::info_field(info, "role") == "slave",
             .evicts = resp::info_field(info, "maxmemory_policy") != "noeviction",
             .evicted_keys = number("evicted_keys"),
             .unmet_site = unmet_site_in(info)};
    state.has_disk = resp::info_field(info, "data_disk_status") == "ok";
    if (number("maxmemory") == 0) continue;
    const auto left = [](std::uint64_t all, std::uint64_t used) {
      return all - std::min(all, used);
    };
    const std::uint64_t limit = number("maxmemory") + number("mem_not_counted_for_evict");
    state.room = state.memory_room = left(limit, number("used_memory"));
    if (!state.has_disk) continue;
    *state.room += left(number("data_disk_capacity"), number("data_disk_value_bytes"));
    state.fixed_room = left(limit - number("maxmemory") / 10 + number("data_disk_movable_memory"),
                            number("used_memory"));
  }
  return primaries;
}

Result<> check_room(const PrimaryStates& primaries, const Needs& needs) {
  for (const auto& [address, state] : primaries)
    if (state.room && needs.contains(address) && needs.at(address) > *state.room)
      return no_room(address, state, state.has_disk ? "data-disk-size" : "maxmemory", *state.room,
                     needs.at(address));
  return {};
}

Result<> check_fixed_room(const PrimaryStates& primaries, const Needs& needs, const Needs& fixed) {
  for (const auto& [address, state] : primaries)
    if (state.has_disk && needs.contains(address) && needs.at(address) > state.memory_room &&
        fixed.contains(address) && fixed.at(address) > state.fixed_room)
      return no_room(address, state, "maxmemory", state.fixed_room, fixed.at(address));
  return {};
}

std::size_t read_argument_limit(Servers& servers) {
  constexpr std::size_t kDefault = std::size_t{512} << 20, kRestOfBuffer = std::size_t{64} << 10;
  std::optional<std::size_t> limit;
  for (const Bytes setting : {"proto-max-bulk-len", "client-query-buffer-limit"})
    for (const Servers::Answer& answer :
         servers.ask_each_primary({"CONFIG", "GET", setting}).value_or(Servers::Answers()))
      if (answer.replies && answer.replies->front().items.size() == 2)
        if (const auto value = parse_unsigned(answer.replies->front().items[1].text);
            value && *value > kRestOfBuffer)
          limit = std::min(limit.value_or(SIZE_MAX), *value - kRestOfBuffer);
  return limit.value_or(kDefault);
}

Result<std::vector<Presence>> find_keys(Servers& servers, std::span<const changes::Key> keys) {
  if (const std::optional<Presence> of_all = find_all_at_once(servers, keys))
    return std::vector(keys.size(), *of_all);
  std::vector<Servers::Request> requests;
  for (const changes::Key& key : keys)
    requests.push_back({key, one_command({"EXISTS", key.key}), true});
  std::vector<Presence> found;
  for (const Servers::Answer& answer : servers.send(std::move(requests))) {
    const changes::Key& key = keys[found.size()];
    const std::string error = answer.error();
    if (!error.empty() && !(answer.replies && changes::is_forbidden(answer.replies->front())))
      return refused(
          kKeySubject, key.key,
          key.database == 0 ? error : fmt::format("database {}: {}", key.database, error));
    found.push_back({answer.replies->front().integer > 0, error, answer.server});
  }
  return found;
}

void Tally::add(Bytes kind, Bytes name) {
  constexpr std::uint64_t kExamplesMax = 3;
  if (++count <= kExamplesMax) examples += (count == 1 ? "" : ", ") + subject_text(kind, name);
}

std::unexpected<Error> refused(Bytes kind, Bytes name, Bytes why) {
  return fail(fmt::format("the target refuses {}: {}", subject_text(kind, name), why));
}

}  // namespace banyan::backup
