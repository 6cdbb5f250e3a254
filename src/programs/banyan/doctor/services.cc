#include "programs/banyan/doctor/services.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/number.h"
#include "operations/judge.h"
#include "options/options_file.h"

namespace banyan::doctor {
namespace {

Bytes base_name_of(Bytes path) { return path.substr(path.rfind('/') + 1); }

// Returns "backup@shop" for /etc/banyan/backup@shop.conf.
Bytes stem_of(Bytes path) {
  const Bytes name = base_name_of(path);
  return name.substr(0, name.rfind('.'));
}

Bytes kind_of(Bytes path) { return stem_of(path).substr(0, stem_of(path).find('@')); }

// `banyan backup FILE` replaces itself with banyan-backup, so that name suffices.
bool has_process(Files& files, const Service& service) {
  const std::vector<std::string> entries = files.list("/proc").value_or(std::vector<std::string>());
  return std::ranges::any_of(entries, [&](const std::string& id) {
    if (!parse_unsigned(id)) return false;
    const std::string command = read_whole_file(files, "/proc/" + id + "/cmdline").value_or("");
    Bytes words = command;
    if (base_name_of(take_until(words, '\0')) != "banyan-" + service.kind) return false;
    while (!words.empty())
      if (const Bytes word = take_until(words, '\0');
          word == service.file || ((!word.starts_with('/') || !service.file.starts_with('/')) &&
                                   base_name_of(word) == base_name_of(service.file)))
        return true;
    return false;
  });
}

void read_options(Files& files, const std::vector<std::string>& words, Service& service) {
  constexpr Bytes kNeededFiles[] = {"key-file",    "cert-file",  "password-file",
                                    "credentials", "users-file", "acl-file"};
  for (std::size_t i = 0; i + 1 < words.size(); ++i) {
    const std::string &name = words[i], &value = words[i + 1];
    if (name == "--source" || name == "--servers") service.source = value;
    if (name == "--listen" && service.kind == "proxy" && i + 2 < words.size())
      service.listeners.emplace_back(value, words[i + 2]);
    if (name == "--tls-ca-cert-file") service.tls.ca_certificate_file = value;
    if (name == "--tls-cert-file") service.tls.certificate_file = value;
    if (name == "--tls-key-file") service.tls.key_file = value;
    if (std::ranges::any_of(kNeededFiles, [&](Bytes end) { return name.ends_with(end); }) &&
        name.starts_with("--") && value.starts_with('/') && !files.exists(value))
      service.obstacle = fmt::format("Its {} {} does not exist.", name.substr(2), value);
  }
}

}  // namespace

operations::Finding Service::failure() const {
  const bool is_unit = directory_of(file) == "/etc/banyan";
  operations::Remedy remedy = {obstacle.empty() ? "Start it. If it fails, its log says why."
                                                : "Correct that, and start it."};
  if (is_unit) remedy.lines = {"systemctl restart " + unit, "journalctl -n 30 -u " + unit};
  if (!is_unit) remedy.lines = {fmt::format("banyan {} {}", kind, file)};
  const bool is_backup = kind == "backup";
  return {operations::Level::warn,
          is_backup ? operations::Code::backup_down : operations::Code::service_down,
          unit,
          fmt::format("The service {} does not run{}.", unit,
                      is_backup ? ", so no backups are taken" : ""),
          obstacle,
          std::move(remedy),
          {is_backup ? operations::kBackupProgram : unit}};
}

bool is_file_of_service(const std::string& path) {
  constexpr Bytes kKinds[] = {"proxy", "relay", "dashboard", "backup"};
  return path.ends_with(".conf") && std::ranges::count(kKinds, kind_of(path)) > 0;
}

bool is_in_use(Files& files, const std::string& path) {
  const Bytes stem = stem_of(path);
  return stem.contains('@') ||
         files.exists(fmt::format("/etc/systemd/system/multi-user.target.wants/{}{}.service",
                                  stem == "banyan" ? "" : "banyan-", stem)) ||
         read_whole_file(files, path).value_or("") !=
             read_whole_file(files, fmt::format("/usr/share/banyan/{}.conf", stem)).value_or("") ||
         (is_file_of_service(path) && inspect_service(files, path).is_running);
}

Service inspect_service(Files& files, const std::string& path) {
  Service service{.kind = std::string(kind_of(path)),
                  .unit = fmt::format("banyan-{}", stem_of(path)),
                  .file = path};
  service.is_running = has_process(files, service);
  const Result<std::vector<std::string>> words = options::with_options_file(files, {path});
  if (words) read_options(files, *words, service);
  if (!words) service.obstacle = words.error().describe() + ".";
  return service;
}

}  // namespace banyan::doctor
