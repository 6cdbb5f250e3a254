#include "programs/deploy/render.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sys/stat.h>

#include "base/text_file.h"
#include "config/include_paths.h"
#include "config/words.h"
#include "deploy/configuration.h"
#include "programs/deploy/services.h"

namespace banyan::deploy {
namespace {

// The package has the script, so that a fix of it needs no new rendering.
constexpr Bytes kInstall =
    "#!/bin/sh\n"
    "# Run this as root on {}. It installs the files beside it, and starts their services.\n"
    "exec /usr/lib/banyan/install-deployment {} \"$(dirname \"$0\")\"\n";

class MachineFolder {
 public:
  MachineFolder(const Sources& sources, std::string folder, bool is_local)
      : sources_(sources),
        description_(sources.description),
        folder_(std::move(folder)),
        layout_{is_local ? folder_ : ""},
        password_name_(description_.name + ".password") {}

  void add(const std::vector<Member>& members, const Member& member) {
    const Service service = service_of(member);
    const Paths paths = layout_.paths_of(description_, member);
    files_[service.stem() + ".described"] = described_file(description_, members, member, paths);
    files_[service.stem() + ".acl"] =
        acl_file_of(accounts_of(description_, sources_.hashes, member.is_sentinel));
    units_.push_back(service.unit());
  }

  void add(const Service& service) {
    std::string& text = files_[service.stem() + ".conf"] = heading_of(description_);
    for (std::vector<std::string> words : layout_.options_of(description_, service)) {
      for (std::string& word : words) word = config::quote_if_needed(word);
      text += fmt::format("{}\n", fmt::join(words, " "));
    }
    units_.push_back(service.unit());
  }

  Result<> write(Files& files, const std::string& host) {
    files_[password_name_] = sources_.internal_password + "\n";
    const std::string inner = folder_ + "/files";
    TRY_DO(files.make_directories(inner));
    TRY(const std::vector<std::string> present, files.list(inner));
    for (const std::string& name : present)
      if (!files_.contains(name)) TRY_DO(files.remove(inner + "/" + name));
    for (const auto& [name, text] : files_)
      TRY_DO(write_whole_file(files, inner + "/" + name, text));
    std::string list;
    for (const std::string& unit : units_) list += unit + "\n";
    TRY_DO(write_whole_file(files, folder_ + "/units", list));
    const std::string script = folder_ + "/install";
    TRY_DO(write_whole_file(files, script,
                            fmt::format(fmt::runtime(kInstall), host, description_.name)));
    if (::chmod(script.c_str(), S_IRWXU) != 0) return fail(script + " cannot be made executable");
    fmt::print("{}: {}\n", host,
               units_.empty() ? "nothing" : fmt::format("{}", fmt::join(units_, " ")));
    return {};
  }

 private:
  const Sources& sources_;
  const Description& description_;
  const std::string folder_;
  const Layout layout_;
  const std::string password_name_;
  std::map<std::string, std::string> files_;  // by name
  std::vector<std::string> units_;
};

}  // namespace

Result<> render(Files& files, const Sources& sources, const CommandLine& told) {
  const Description& description = sources.description;
  TRY(const std::string here, files.working_directory());
  const std::vector<Member> members = place_members(description);
  for (const Machine& machine : description.machines) {
    MachineFolder folder(sources, config::absolute_path(here, told.out + "/" + machine.host),
                         told.is_local);
    for (const Member& member : members)
      if (member.host == machine.host) folder.add(members, member);
    for (const Service& service : other_services(description))
      if (service.host == machine.host) folder.add(service);
    TRY_DO(folder.write(files, machine.host));
  }
  if (!told.is_local)
    fmt::print(
        "Copy each folder of {} to its machine, and run its script `install` there as root.\n"
        "Then run: banyan deploy apply {}\n",
        told.out, told.files[0]);
  return {};
}

}  // namespace banyan::deploy
