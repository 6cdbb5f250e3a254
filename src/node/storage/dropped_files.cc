#include "node/storage/dropped_files.h"

#include <fmt/core.h>

#include <algorithm>
#include <ranges>

namespace banyan::node {

namespace {
constexpr Bytes kDroppedPrefix = "dropped-writes-";
}  // namespace

std::vector<std::string> DroppedFiles::list() const {
  std::vector<std::string> names = files.list(directory).value_or(std::vector<std::string>());
  std::erase_if(names, [](const std::string& name) {
    return !name.starts_with(kDroppedPrefix) ||
           !(name.ends_with(".resp") || name.ends_with(".rdb"));
  });
  return names;
}

std::string DroppedFiles::name_for(const std::string& ending, UnixMs now) const {
  for (const std::string& name : list())
    if (name.ends_with('-' + ending)) return name;
  return new_name(ending, now);
}

std::string DroppedFiles::new_name(const std::string& ending, UnixMs now) {
  return fmt::format("{}{}-{}", kDroppedPrefix, now / 1000, ending);
}

std::vector<std::string> DroppedFiles::make_room(const std::string& newest,
                                                 std::uint64_t bytes_max) const {
  const auto size_of = [this](const std::string& name) -> std::uint64_t {
    const auto file = files.open_read(path_of(name));
    return file ? (*file)->size().value_or(0) : 0;
  };
  std::vector<std::string> names = list(), removed;
  std::erase(names, newest);
  std::uint64_t bytes = size_of(newest);
  std::size_t count = 1;
  for (const std::string& name : std::views::reverse(names)) {
    bytes += size_of(name);
    if ((++count > kFilesMax || bytes > bytes_max) && files.remove(path_of(name)))
      removed.push_back(name);
  }
  return removed;
}

}  // namespace banyan::node
