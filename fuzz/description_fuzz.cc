// Property: a description that is accepted gives files that a server reads without an error, and
// puts the copies of a shard on different machines; one that is refused says why.
#include <cstdint>

#include "base/check.h"
#include "config/config_file.h"
#include "config/memory_files.h"
#include "deploy/configuration.h"
#include "deploy/reading.h"
#include "deploy/yaml/yaml.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace banyan;  // NOLINT: a program of one file
  const Result<deploy::Tree> tree = deploy::read_yaml({reinterpret_cast<const char*>(data), size});
  if (tree)
    if (const auto spec = deploy::read_description(*tree, deploy::Platform::kubernetes); !spec)
      CHECK(!spec.error().text().empty());
  const Result<deploy::Description> description =
      tree ? deploy::read_description(*tree, deploy::Platform::machines)
           : std::unexpected(tree.error());
  if (!description) {
    CHECK(!description.error().text().empty());
    return 0;
  }
  const std::vector<deploy::Member> members = deploy::place_members(*description);
  for (const deploy::Member& member : members)
    CHECK(std::ranges::count(members, member.address(), &deploy::Member::address) == 1);
  for (const deploy::Member* member : {&members.front(), &members.back()}) {
    config::MemoryFiles files;
    config::Settings settings;
    CHECK(config::ConfigReader(files, settings, member->is_sentinel)
              .read_text(deploy::described_file(*description, members, *member, {}), "described"));
  }
  return 0;
}
