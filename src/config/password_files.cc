#include "config/password_files.h"

#include <fmt/core.h>

#include <array>

#include "base/password_file.h"
#include "config/include_paths.h"

namespace banyan::config {
namespace {

struct PasswordSetting {
  Bytes name;
  std::string &password, &file;

  Result<std::string> read(Files& files) const {
    TRY_IN(std::string read, read_password(files, file), fmt::format("{}-file", name));
    return read;
  }
};

std::array<PasswordSetting, 2> password_settings(Settings& settings) {
  return {{{"requirepass", settings.security.password, settings.security.password_file},
           {"masterauth", settings.replication.primary_password,
            settings.replication.primary_password_file}}};
}

}  // namespace

Result<> load_password_files(Files& files, const std::string& directory, Settings& settings) {
  for (const PasswordSetting& each : password_settings(settings)) {
    if (each.file.empty()) continue;
    if (!each.password.empty())
      return fail(fmt::format("Both {0} and {0}-file are set. Remove one of them", each.name));
    each.file = absolute_path(directory, each.file);
    TRY(each.password, each.read(files));
  }
  return {};
}

Result<std::vector<std::pair<std::string, std::string>>> changed_passwords(Files& files,
                                                                           Settings settings) {
  std::vector<std::pair<std::string, std::string>> changes;
  for (const PasswordSetting& each : password_settings(settings)) {
    if (each.file.empty()) continue;
    TRY(std::string password, each.read(files));
    if (password != each.password) changes.emplace_back(each.name, std::move(password));
  }
  return changes;
}

Settings without_passwords_of_files(Settings settings) {
  for (const PasswordSetting& each : password_settings(settings))
    if (!each.file.empty()) each.password.clear();
  return settings;
}

std::string password_file_of(Bytes name, Settings settings) {
  for (const PasswordSetting& each : password_settings(settings))
    if (each.name == name) return each.file;
  return "";
}

}  // namespace banyan::config
