#include "programs/deploy/sources.h"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>

#include "base/number.h"
#include "base/password_file.h"
#include "base/take_until.h"
#include "base/text_file.h"
#include "deploy/members.h"
#include "deploy/yaml/description_file.h"
#include "net/socket.h"

namespace banyan::deploy {
namespace {

std::vector<std::string> fixed_keys_of(const Description& description) {
  return {fmt::format("mode: {}\n", description.is_cluster ? "cluster" : "group"),
          fmt::format("durability: {}\n", description.has_quorum ? "quorum" : "async"),
          fmt::format("tls: {}\n", description.tls ? "on" : "off"),
          fmt::format("groupName: {}\n", description.group_name)};
}

// These keys cannot change. A server whose files had another value would fail at its next start, so
// such files must not be rendered.
Result<> check_fixed_keys(const Sources& sources) {
  for (const std::string& line : fixed_keys_of(sources.description))
    if (!sources.record.empty() && !sources.record.contains(line))
      return fail(fmt::format(
          "'{}' cannot be changed; {} has the value that the deployment was set up with",
          line.substr(0, line.find(':')), sources.record_path()));
  return {};
}

// A name that cannot be looked up from here has no addresses, and so matches no other.
std::set<std::string> addresses_of(const std::string& host) {
  std::set<std::string> found;
  for (const net::IpAddress& each :
       net::resolve(host, 0, AF_UNSPEC, true).value_or(std::vector<net::IpAddress>()))
    found.insert(each.to_address().host);
  return found;
}

// Files in which a machine has a second name would break its servers at their next start.
Result<> check_machine_names(const Sources& sources) {
  const std::vector<Machine>& machines = sources.description.machines;
  std::vector<std::string> names, former;
  for (const Machine& machine : machines) names.push_back(machine.host);
  for (Bytes lines = sources.record; !lines.empty();)
    if (Bytes line = take_until(lines, '\n'); take_until(line, ' ') == "machine:" &&
                                              std::ranges::count(names, line) == 0 &&
                                              !sources.description.is_cluster)
      former.emplace_back(line);
  std::map<std::string, std::string> owners;  // the described name of each address
  for (const std::vector<std::string>* list : {&names, &former})
    for (const std::string& name : *list)
      for (const std::string& address : addresses_of(name)) {
        const auto owner = owners.find(address);
        if (owner == owners.end() && list == &names) owners[address] = name;
        if (owner == owners.end()) continue;
        if (list == &names)
          return fail(fmt::format("machines: {} and {} are the same machine", owner->second, name));
        if (!sources.record.contains(fmt::format("machine: {}\n", owner->second)))
          return fail(renaming_refusal(name, owner->second));
      }
  return {};
}

// The record names machines by their places in the list, so that one can take the place of another.
// It applies only to a list with the same number of machines, in the same zones.
std::string zones_line_of(const Description& description) {
  std::string line = "zones:";
  for (const Machine& machine : description.machines)
    line += " " + (machine.zone.empty() ? "-" : machine.zone);
  return line + "\n";
}

std::string placement_lines_of(const Description& description) {
  const std::vector<Member> members = place_members(description);
  const std::vector<Machine>& machines = description.machines;
  std::string lines = zones_line_of(description);
  for (int shard = 0; shard < description.shards; ++shard) {
    lines += "shard:";
    for (const Member& member : members)
      if (!member.is_sentinel && member.shard == shard)
        lines += fmt::format(
            " {}", std::ranges::find(machines, member.host, &Machine::host) - machines.begin());
    lines += "\n";
  }
  return lines;
}

Result<> read_placement(Sources& sources) {
  Description& description = sources.description;
  const auto is_of_shard = [](const auto& line) { return Bytes(line).starts_with("shard:"); };
  if (const auto shards =
          std::ranges::count_if(std::views::split(sources.record, '\n'), is_of_shard))
    description.filled_shards = static_cast<int>(shards);
  if (!sources.record.contains("\n" + zones_line_of(description))) return {};
  for (Bytes rest = sources.record; !rest.empty();) {
    Bytes line = take_until(rest, '\n');
    if (take_until(line, ' ') != "shard:") continue;
    std::vector<std::size_t>& places = description.placement.emplace_back();
    while (!line.empty()) {
      const auto place = parse_unsigned(take_until(line, ' '));
      if (!place || *place >= description.machines.size() || std::ranges::count(places, *place) > 0)
        return fail(fmt::format("{} has a wrong line for shard {}", sources.record_path(),
                                description.placement.size() - 1));
      places.push_back(*place);
    }
  }
  return {};
}

// Files that were rendered before show that the deployment has passwords already.
Result<> check_first_rendering(Files& files, const CommandLine& told, const Sources& sources) {
  if (files.exists(fmt::format("{}/{}", sources.folder, kInternalUser))) return {};
  for (const Machine& machine : sources.description.machines)
    if (const std::string path = fmt::format("{}/{}/files/{}.password", told.out, machine.host,
                                             sources.description.name);
        files.exists(path))
      return fail(
          fmt::format("{0}/{1} is missing, but {2} was rendered with it. Bring the folder back, or "
                      "name it with "
                      "--passwords. To set up a new deployment with new passwords, delete {3}",
                      sources.folder, kInternalUser, path, told.out));
  return {};
}

// A dry run generates a missing file only in memory.
Result<std::vector<std::string>> read_or_generate(Files& files, const CommandLine& told,
                                                  const std::string& path, std::string generated) {
  if (files.exists(path)) return read_passwords(files, path);
  if (!told.is_dry) TRY_DO(write_whole_file(files, path, generated + "\n"));
  fmt::print("{} {}.\n", told.is_dry ? "Would generate" : "Generated", path);
  return std::vector{std::move(generated)};
}

Result<> read_users(Env& env, const CommandLine& told, Sources& sources) {
  constexpr std::size_t kPasswordDigits = 48;
  std::vector<std::string> users = {std::string(kInternalUser)};
  for (const User& user : sources.description.users) users.push_back(user.name);
  for (const std::string& user : users) {
    const std::string path = sources.folder + "/" + user;
    const bool is_in_use = user == kInternalUser
                               ? !sources.record.empty()
                               : sources.record.contains(fmt::format("user: {}\n", user));
    if (is_in_use && !env.files().exists(path))
      return fail(
          path +
          " is missing, but its password is in use. Write that password or a new one to the file");
    TRY(const std::vector<std::string> passwords,
        read_or_generate(env.files(), told, path, random_hex(env, kPasswordDigits)));
    sources.hashes[user] = hashes_of(passwords);
    if (user == kInternalUser) sources.internal_password = passwords.front();
  }
  return {};
}

}  // namespace

Result<Sources> read_sources(Env& env, const CommandLine& told) {
  constexpr std::size_t kNameDigits = 6;
  Files& files = env.files();
  TRY(Description read, read_description_file(files, told.files[0]));
  Sources sources{.description = std::move(read), .folder = told.passwords};
  Description& description = sources.description;
  for (int number = 0; Machine& machine : description.machines)
    if (++number; told.is_local && !machine.host.starts_with("127."))
      machine.host = fmt::format("127.0.1.{}", number);
  if (sources.folder.empty())
    sources.folder = fmt::format("{}/{}.passwords", directory_of(told.files[0]), description.name);
  if (told.action != CommandLine::Action::render && !files.exists(sources.folder))
    return fail(fmt::format(
        "the folder {} does not exist. Run render first, or name the folder with --passwords",
        sources.folder));
  if (told.action == CommandLine::Action::render)
    TRY_DO(check_first_rendering(files, told, sources));
  TRY_DO(files.make_directories(sources.folder));
  if (files.exists(sources.record_path())) {
    TRY(sources.record, read_text_file(files, sources.record_path()));
  }
  if (!description.is_cluster && description.group_name.empty()) {
    TRY(const std::vector<std::string> names,
        read_or_generate(files, told, sources.folder + "/_group-name",
                         description.name + "-" + random_hex(env, kNameDigits)));
    description.group_name = names.front();
  }
  TRY_DO(check_fixed_keys(sources));
  TRY_DO(check_machine_names(sources));
  TRY_DO(read_placement(sources));
  TRY_DO(read_users(env, told, sources));
  return sources;
}

int Sources::recorded_sentinel_port() const {
  for (Bytes lines = record; !lines.empty();)
    if (Bytes line = take_until(lines, '\n'); take_until(line, ' ') == "sentinelPort:")
      return static_cast<std::uint16_t>(parse_int(line).value_or(0));
  return 0;
}

Result<> write_record(Files& files, const Sources& sources) {
  std::string record;
  for (const std::string& line : fixed_keys_of(sources.description)) record += line;
  for (const User& user : sources.description.users) record += fmt::format("user: {}\n", user.name);
  for (const Machine& machine : sources.description.machines)
    record += fmt::format("machine: {}\n", machine.host);
  record += placement_lines_of(sources.description);
  if (!sources.description.is_cluster)
    record += fmt::format("sentinelPort: {}\n", sources.description.sentinel_port);
  if (record == sources.record) return {};
  return write_whole_file(files, sources.record_path(), record);
}

}  // namespace banyan::deploy
